using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RpcNet.Messages;

/// <summary>
/// Finds the sets and dictionaries in a text before System.Text.Json reads it, and passes them to <see cref="JsonKeys"/>. An instance
/// stands for one place in a message, with all the types that the value there can have. It can be used concurrently.
/// </summary>
/// <remarks>Converters for the collections would turn off references, populating and number handling.</remarks>
internal sealed class JsonKeyCheck
{
    private readonly Dictionary<string, JsonKeyCheck> _members = new(StringComparer.OrdinalIgnoreCase);
    private JsonKeyCheck? _elements;
    private JsonKeys[] _keys = [];

    /// <summary>False if the message has no collection that needs a check.</summary>
    public bool IsNeeded { get; private set; }

    public static JsonKeyCheck Create(JsonTypeInfo type)
    {
        // Only then do the options return one instance for each type. The first read would lock them too.
        type.Options.MakeReadOnly();
        var builder = new Builder(type.Options);
        var root = builder.Build(type.Kind == JsonTypeInfoKind.None ? [] : [type.Type]) ?? new JsonKeyCheck();
        root.IsNeeded = builder.AddKeys();
        return root;
    }

    /// <summary>Returns the text to read, in which the entries of each large SortedList are in order.</summary>
    /// <exception cref="InvalidDataException">Too many keys collide.</exception>
    public ReadOnlySpan<byte> Prepare(ReadOnlySpan<byte> text)
    {
        if (!IsNeeded || text.Length <= KeyLimits.HarmlessBytes)
        {
            return text;
        }

        using var exemption = new AllocationLimit.Exemption();
        var json = new Utf8JsonReader(text);
        var scan = new JsonScan(text);
        json.Read();
        Visit(this, ref json, ref scan);
        return scan.Text;
    }

    private static void Visit(JsonKeyCheck? place, ref Utf8JsonReader json, ref JsonScan scan)
    {
        if (place is null || json.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            json.Skip();
            return;
        }

        var state = json.CurrentState;
        var isObject = json.TokenType == JsonTokenType.StartObject;
        var start = json.TokenStartIndex;
        var first = scan.Entries.Count;
        while (json.Read() && json.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray))
        {
            var entry = (int)json.TokenStartIndex;
            Visit(isObject ? place.ReadName(ref json) : place._elements, ref json, ref scan);
            if (place._keys.Length > 0)
            {
                scan.Entries.Add(entry..(int)json.BytesConsumed);
            }
        }

        var count = scan.Entries.Count - first;
        if (count > KeyLimits.HarmlessCount && json.BytesConsumed - start > KeyLimits.HarmlessBytes)
        {
            foreach (var keys in place._keys)
            {
                keys.Prepare(ref scan, first, state, isObject);
            }
        }

        scan.Entries.RemoveRange(first, count);
    }

    /// <summary>Moves the reader to a property's value, and returns its place.</summary>
    private JsonKeyCheck? ReadName(ref Utf8JsonReader json)
    {
        var place = _elements;
        if (_members.Count > 0)
        {
            // System.Text.Json ignores unknown names that aren't UTF-8, but CopyString would throw.
            const int MaxOnStack = 64;
            var buffer = json.ValueSpan.Length <= MaxOnStack ? stackalloc char[MaxOnStack] : new char[json.ValueSpan.Length];
            var length = json.ValueIsEscaped ? json.CopyString(buffer) : Encoding.UTF8.GetChars(json.ValueSpan, buffer);
            if (_members.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(buffer[..length], out var member))
            {
                place = member;
            }
        }

        json.Read();
        return place;
    }

    private sealed class Builder(JsonSerializerOptions options)
    {
        private readonly Dictionary<HashSet<JsonTypeInfo>, JsonKeyCheck> _places = new(HashSet<JsonTypeInfo>.CreateSetComparer());

        public JsonKeyCheck? Build(IEnumerable<Type> declared)
        {
            HashSet<JsonTypeInfo> types = [];
            foreach (var type in declared)
            {
                AddWithDerived(type, types);
            }

            if (_places.TryGetValue(types, out var place) || types.Count == 0)
            {
                return place;
            }

            place = new JsonKeyCheck();
            _places.Add(types, place);
            place._elements = Build(types.Select(static t => t.ElementType).OfType<Type>());
            var values = types.Where(static t => t.Kind == JsonTypeInfoKind.Dictionary).Select(static t => t.ElementType!);
            var byName = types.SelectMany(ListMembers).GroupBy(static m => m.Name, static m => m.Type, place._members.Comparer);
            foreach (var namesakes in byName)
            {
                if (Build(namesakes.Concat(values)) is { } member)
                {
                    place._members.Add(namesakes.Key, member);
                }
            }

            return place;
        }

        /// <summary>Returns whether any place has keys to check.</summary>
        public bool AddKeys()
        {
            // References depend on the order of the text.
            var maySort = (options.ReferenceHandler ?? ReferenceHandler.IgnoreCycles) == ReferenceHandler.IgnoreCycles
                && !_places.Keys.Any(IsAmbiguous);
            foreach (var (types, place) in _places)
            {
                place._keys = [.. types.Select(t => JsonKeys.Create(t, maySort && types.Count == 1)).OfType<JsonKeys>()];
            }

            return _places.Values.Any(static place => place._keys.Length > 0);
        }

        /// <summary>Whether a name can mean members that are read in different ways. One of them may depend on the order.</summary>
        private bool IsAmbiguous(HashSet<JsonTypeInfo> types)
        {
            var members = types.SelectMany(static t => t.Properties, (t, p) => (Info: p, Type: IsCreated(t, p) ? p.PropertyType : null));
            var byName = members.GroupBy(static m => m.Info.Name, static m => m.Type, StringComparer.OrdinalIgnoreCase);
            return byName.Any(static namesakes => namesakes.Distinct().Count() > 1)
                || (types.Count > 1 && members.Any(static m => m.Info.IsExtensionData));
        }

        private IEnumerable<(string Name, Type Type)> ListMembers(JsonTypeInfo type)
        {
            if (type.Kind == JsonTypeInfoKind.Enumerable)
            {
                // With an id or a discriminator, an object wraps the array.
                return [("$values", type.Type)];
            }

            return type.Properties.Where(p => IsCreated(type, p)).Select(static p => (p.Name, p.PropertyType));
        }

        /// <summary>Whether System.Text.Json creates the member's value. Otherwise, a collection can have any comparer.</summary>
        private bool IsCreated(JsonTypeInfo owner, JsonPropertyInfo member)
        {
            var handling = member.ObjectCreationHandling
                ?? owner.PreferredPropertyObjectCreationHandling
                ?? options.PreferredObjectCreationHandling;
            var isAssigned = member.Set is not null || member is { Get: not null, AssociatedParameter: not null };
            return isAssigned && member.CustomConverter is null && handling == JsonObjectCreationHandling.Replace;
        }

        private void AddWithDerived(Type type, HashSet<JsonTypeInfo> types)
        {
            if (!options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var info) || info.Kind == JsonTypeInfoKind.None)
            {
                return;
            }

            if (types.Add(info))
            {
                var derived = info.PolymorphismOptions?.DerivedTypes.Select(static d => d.DerivedType) ?? [];
                foreach (var other in derived.Concat(info.UnionCases.Select(static c => c.CaseType)))
                {
                    AddWithDerived(other, types);
                }
            }
        }
    }
}
