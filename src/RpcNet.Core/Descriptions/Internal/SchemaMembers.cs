using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.Descriptions.Internal;

/// <summary>The properties of an object, or the arguments of a call, in their order on the wire. Immutable.</summary>
internal sealed class SchemaMembers
{
    /// <summary>An object that's an array on the wire is as long as its last key says, so a description can't choose any number.</summary>
    private const int MaxKey = 1023;

    public SchemaMembers(JsonElement properties, JsonElement schema, Schema.Definitions definitions)
    {
        var required = schema.TryGetProperty("required", out var names)
            ? names.EnumerateArray().Select(static n => n.GetString()).ToHashSet()
            : [];
        var isArguments = schema.TryGetProperty(Keywords.Type, out var wire) && wire.ValueEquals(Keywords.Arguments);
        HasDefaults = schema.TryGetProperty(Keywords.HasDefaults, out var hasDefaults) && hasDefaults.ValueKind == JsonValueKind.True;
        All = [.. properties.EnumerateObject().Select(Read).DistinctBy(static m => m.Name)];
        Form = new ObjectForm { Members = new MemberIndex([.. All]), IsArguments = isArguments, Places = FindPlaces() };
        var fields = All.Where(static m => m.Schema.Find(Keywords.Protobuf) is not null).ToList();
        if (fields.Count > 0 || All.Count == 0)
        {
            Form.Protobuf = [.. fields.Select(static m => ProtobufField.Parse(m.Name, m.Schema.Find(Keywords.Protobuf).ToString()!))];
        }

        SchemaMember Read(JsonProperty property)
        {
            var json = property.Value;
            long? key = json.TryGetProperty(Keywords.Key, out var index) ? index.GetInt32() : null;
            if (key is < 0 or > MaxKey)
            {
                throw new FormatException($"the key {key} of {property.Name} isn't from 0 to {MaxKey}");
            }

            var values = new Schema(json, definitions);
            var given = json.TryGetProperty(Keywords.Default, out var bytes) ? bytes.GetBytesFromBase64() : null;
            var isOnWire = isArguments || required.Contains(property.Name);

            // Null would replace a default that the parameter may have.
            var hidesDefault = isArguments && !HasDefaults;
            var substitute = (isArguments ? given : null)
                ?? (isOnWire && values.AllowsNull && !hidesDefault ? [MessagePackCode.Nil] : null);
            return new SchemaMember(property.Name, (object?)key ?? property.Name, values, hidesDefault)
            {
                Default = given,
                Substitute = substitute,
                IsRequired = isOnWire && substitute is null,
                Alias = json.TryGetProperty(Keywords.Alias, out var alias) ? alias.GetString() : null,
            };
        }
    }

    public IReadOnlyList<SchemaMember> All { get; }

    /// <summary>Whether arguments without a <see cref="SchemaMember.Default"/> are known to have none.</summary>
    public bool HasDefaults { get; }

    public ObjectForm Form { get; }

    /// <summary>
    /// The first argument can stand alone if no other is required, so a command keeps working when optional ones are added.
    /// </summary>
    public bool IsFirstArgument(JsonElement json)
    {
        if (All is not [var first, ..] || All.Skip(1).Any(static p => p.Default is null))
        {
            return false;
        }

        var takesObject = first.Schema.IsAny || first.Schema.Resolved.Kind == "object";
        var places = json.ValueKind == JsonValueKind.Object ? json.EnumerateObject().Select(p => Form.Members.Find(p.Name)).ToList() : null;
        return places switch
        {
            null => true,
            [] => takesObject && first.Default is null,
            _ when places.Contains(0) => false,
            _ when first.Default is not null && !places.Contains(-1) => false,
            _ => takesObject || first.Schema.Resolved.Cases is not null || All.Count == 1,
        };
    }

    private int[]? FindPlaces()
    {
        if (All.Count == 0 || All.Any(static m => m.Wire is not long))
        {
            return null;
        }

        int[] places = [.. Enumerable.Repeat(-1, (int)All.Max(static m => (long)m.Wire) + 1)];
        foreach (var (index, member) in All.Index().Reverse())
        {
            places[(long)member.Wire] = index;
        }

        return places;
    }
}

/// <summary>A property or an argument of a description.</summary>
/// <param name="HidesDefault">Whether it's an argument whose server doesn't say if it's optional.</param>
internal sealed record SchemaMember(string Name, object Wire, Schema Schema, bool HidesDefault) : JsonMember(Name, Wire, Schema)
{
    /// <summary>The MessagePack of an optional argument's default value.</summary>
    public byte[]? Default { get; init; }

    public override string Expected => !HidesDefault ? base.Expected
        : $"{(Schema.IsAny ? "a value" : base.Expected)}{(Schema.AllowsNull ? ", or null" : "")}. "
            + "The server doesn't say its default values, so give every argument";
}
