using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RpcNet.Messages;

/// <summary>Sorts or refuses the keys for one type of collection that System.Text.Json creates. It can be used concurrently.</summary>
/// <param name="key">The type of a dictionary's keys, or of a set's items.</param>
/// <param name="names">Null for a set.</param>
/// <param name="sorts">Whether the collection is a SortedList, and not a hash table.</param>
internal sealed class JsonKeys(JsonTypeInfo key, JsonKeys.INameReader? names, bool sorts)
{
    /// <summary>A dictionary can have "$id" and "$type" beside its keys.</summary>
    private const int MaxMetadata = 2;

    private const JsonNumberHandling AnyNumbers =
        JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals;

    internal interface INameReader : IComparer<object?>
    {
        object? Read(ref Utf8JsonReader json, JsonTypeInfo key);
    }

    /// <summary>An attribute on the member can allow more numbers than the options do.</summary>
    private JsonTypeInfo Item => field ??= new JsonSerializerOptions(key.Options) { NumberHandling = AnyNumbers }.GetTypeInfo(key.Type);

    /// <summary>A ConcurrentDictionary grows through other sizes than a Dictionary.</summary>
    private bool IsConcurrent { get; init; }

    /// <summary>Returns null for a type that needs no check, or whose keys RpcNet can't judge.</summary>
    public static JsonKeys? Create(JsonTypeInfo collection, bool maySort)
    {
        if ((collection.KeyType ?? collection.ElementType) is not { } type || !collection.Options.TryGetTypeInfo(type, out var key))
        {
            return null;
        }

        var sorts = maySort && DefinitionOf(collection.Type) == typeof(SortedList<,>);
        if (!sorts && !MayCollide(collection, type))
        {
            return null;
        }

        if (collection.Kind != JsonTypeInfoKind.Dictionary)
        {
            return new JsonKeys(key, names: null, sorts);
        }

        var isConcurrent = DefinitionOf(collection.Type) == typeof(ConcurrentDictionary<,>);
        return CreateNameReader(key.Converter) is { } names ? new JsonKeys(key, names, sorts) { IsConcurrent = isConcurrent } : null;
    }

    /// <param name="first">The index of the collection's first entry in the scan.</param>
    /// <param name="state">The reader's state before that entry.</param>
    /// <exception cref="InvalidDataException">Too many keys collide.</exception>
    public void Prepare(ref JsonScan scan, int first, JsonReaderState state, bool isObject)
    {
        if (isObject != (names is not null))
        {
            return;
        }

        if (sorts)
        {
            Sort(ref scan, first, state);
        }
        else
        {
            CheckCollisions(scan, first, state);
        }
    }

    private static Type? DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : null;

    private static bool IsAnyOf(Type type, params Type[] definitions) => definitions.Contains(DefinitionOf(type));

    private static bool MayCollide(JsonTypeInfo collection, Type key)
    {
        var type = collection.Type;
        var isHashed = collection.Kind == JsonTypeInfoKind.Dictionary
            ? !IsAnyOf(type, typeof(SortedDictionary<,>), typeof(SortedList<,>), typeof(ImmutableSortedDictionary<,>))
            : IsAnyOf(type, typeof(HashSet<>), typeof(ISet<>), typeof(IReadOnlySet<>))
                || IsAnyOf(type, typeof(ImmutableHashSet<>), typeof(IImmutableSet<>));
        var hasDefaultComparer = type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;
        return isHashed && hasDefaultComparer && key != typeof(string) && !HashesFirstField(key);
    }

    /// <summary>A struct without its own GetHashCode often hashes only its first field, so ordinary keys collide.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Trimming keeps the overrides of GetHashCode.")]
    private static bool HashesFirstField(Type key) => key.GetMethod(nameof(GetHashCode), [])?.DeclaringType == typeof(ValueType);

    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Native AOT takes only the listed types.")]
    private static INameReader? CreateNameReader(JsonConverter converter) => converter switch
    {
        JsonConverter<string> => new NameReader<string>(),
        JsonConverter<int> => new NameReader<int>(),
        JsonConverter<long> => new NameReader<long>(),
        JsonConverter<Guid> => new NameReader<Guid>(),
        _ when !RuntimeFeature.IsDynamicCodeSupported => null,
        _ => (INameReader?)Activator.CreateInstance(typeof(NameReader<>).MakeGenericType(converter.Type!)),
    };

    private void Sort(ref JsonScan scan, int first, JsonReaderState state)
    {
        List<(object? Key, Range Entry)> keys = [];
        foreach (var entry in scan.Entries.Skip(first))
        {
            if (!TryReadKey(scan.Text[entry], state, out var value))
            {
                break;
            }

            keys.Add((value, entry));
        }

        var isSorted = keys.Zip(keys.Skip(1)).All(pair => names!.Compare(pair.First.Key, pair.Second.Key) <= 0);
        if (!isSorted)
        {
            // The sort is stable, so the same duplicate wins.
            scan.Reorder(keys[0].Entry.Start..keys[^1].Entry.End, keys.OrderBy(static k => k.Key, names).Select(static k => k.Entry));
        }
    }

    private void CheckCollisions(in JsonScan scan, int first, JsonReaderState state)
    {
        var counter = new CollisionCounter<object?>();
        var unreadable = 0;
        for (var i = first; i < scan.Entries.Count && unreadable <= MaxMetadata; i++)
        {
            var text = scan.Text[scan.Entries[i]];
            if (names is null && text.Length > KeyLimits.HarmlessBytes)
            {
                // Large items are few, and the sets within them would be read again on each level.
                continue;
            }

            if (!TryReadKey(text, state, out var value))
            {
                unreadable++;
                continue;
            }

            if (i == first && HashesByReference(value))
            {
                return;
            }

            counter.Add(value);
        }

        counter.Check(IsConcurrent ? KeyLimits.TableSizes : KeyLimits.GrownSizes);
    }

    /// <summary>Whether all items hash by reference, which a sender can't influence.</summary>
    private bool HashesByReference(object? item) => key is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && item?.GetHashCode() == RuntimeHelpers.GetHashCode(item);

    private bool TryReadKey(ReadOnlySpan<byte> entry, JsonReaderState state, out object? value)
    {
        try
        {
            if (names is null)
            {
                value = JsonSerializer.Deserialize(entry, Item);
                return true;
            }

            var json = new Utf8JsonReader(entry, isFinalBlock: false, state);
            json.Read();
            value = names.Read(ref json, key);
            return true;
        }
        catch (Exception e) when (e is not (OutOfMemoryException or ExpansionException))
        {
            // System.Text.Json will stop at the same key, and name its path.
            value = null;
            return false;
        }
    }

    private sealed class NameReader<T> : INameReader
    {
        public object? Read(ref Utf8JsonReader json, JsonTypeInfo key) =>
            ((JsonConverter<T>)key.Converter).ReadAsPropertyName(ref json, key.Type, key.Options);

        public int Compare(object? x, object? y) => Comparer<T>.Default.Compare((T?)x, (T?)y);
    }
}
