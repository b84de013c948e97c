using System.Text.Json;
using RpcNet.JsonForms;

namespace RpcNet.Descriptions.Internal;

/// <summary>A part of a description. It's read once, so that the work for each value of a message doesn't grow with the description. Immutable.</summary>
/// <remarks>The description comes from a peer and can say anything.</remarks>
internal sealed class Schema
{
    /// <summary>Nothing is said about the value.</summary>
    public static readonly Schema Any = new(JsonElement.Parse("{}"), new Definitions());

    private const string ReferencePrefix = Keywords.ReferencePrefix;

    private readonly Schema? _choice;
    private readonly JsonElement _tag;
    private Schema? _target;

    private Schema(JsonElement json, Definitions definitions)
    {
        Form = new SchemaForm(this);
        foreach (var (keyword, value) in json.EnumerateObject().Select(static k => (k.Name, k.Value)))
        {
            switch (keyword)
            {
                case "type" when value.ValueKind == JsonValueKind.Array:
                    var types = value.EnumerateArray().Select(static t => t.GetString()).ToList();
                    (Type, AllowsNull) = (types.Find(static t => t != "null"), types.Contains("null"));
                    break;
                case "type":
                    Type = value.GetString();
                    break;
                case "anyOf":
                    _choice = Read(value.EnumerateArray().First(static c => !(c.TryGetProperty("type", out var type) && type.ValueEquals("null"))), definitions);
                    AllowsNull = true;
                    break;
                case Keywords.Reference when value.GetString() is { } reference && reference.StartsWith(ReferencePrefix, StringComparison.Ordinal):
                    Reference = reference[ReferencePrefix.Length..];
                    break;
                case Keywords.Type:
                    Wire = value.GetString();
                    break;
                case "format":
                    Format = value.GetString();
                    break;
                case "minimum":
                    Minimum = value.GetDecimal();
                    break;
                case "maximum":
                    Maximum = value.GetDecimal();
                    break;
                case "items":
                    Items = Read(value, definitions);
                    break;
                case "prefixItems":
                    Places = [.. value.EnumerateArray().Select(p => Read(p, definitions))];
                    break;
                case "additionalProperties" when value.ValueKind == JsonValueKind.Object:
                    Values = Read(value, definitions);
                    break;
                case "propertyNames":
                    Keys = Read(value, definitions);
                    break;
                case "properties":
                    Members = new Members(value, json, definitions);
                    break;
                case "oneOf":
                    Cases = [.. value.EnumerateArray().Select(c => new Case(c, Read(c, definitions)))];
                    break;
                case Keywords.Enum:
                    var constants = value.EnumerateObject().Select(static c => (c.Name, (Int128)c.Value.GetDecimal()));
                    Names = new EnumForm(constants, isFlags: !json.TryGetProperty("enum", out _));
                    break;
                case Keywords.Examples:
                    Example = value.EnumerateArray().FirstOrDefault();
                    break;
                case Keywords.Chunks:
                    IsChunk = value.ValueKind == JsonValueKind.True;
                    break;
                case Keywords.Tag:
                    _tag = value;
                    break;
            }
        }

        IsAny = Type is null && Reference is null && _choice is null && Cases is null;
        AllowsNull |= IsAny;
        if (Reference is not null || _choice is not null)
        {
            definitions.Add(this);
        }

        Scalar = ScalarForms.Find(Wire) ?? Type switch
        {
            "integer" => ScalarForms.Find(Maximum > long.MaxValue ? "unsigned" : "integer"),
            "number" when Format == "float" => ScalarForms.Find("single"),
            "number" or "boolean" => ScalarForms.Find(Type),
            _ => null,
        };
    }

    /// <summary>Converts the values.</summary>
    public SchemaForm Form { get; }

    /// <summary>The type, without null: "object", "string" and so on; null for any value.</summary>
    public string? Type { get; }

    public bool AllowsNull { get; }

    public bool IsAny { get; }

    /// <summary>Whether the value is a part of a Stream.</summary>
    public bool IsChunk { get; }

    /// <summary>The name of the definition that this refers to.</summary>
    public string? Reference { get; }

    /// <summary>How MessagePack has it, if JSON has another form.</summary>
    public string? Wire { get; }

    public string? Format { get; }

    /// <summary>The server's own example; undefined if examples should leave the value out.</summary>
    public JsonElement? Example { get; }

    public decimal? Minimum { get; }

    public decimal? Maximum { get; }

    /// <summary>Converts the value, if it's a number, a boolean, or a text that MessagePack has in another form.</summary>
    public ScalarForm? Scalar { get; }

    /// <summary>The names of an enum.</summary>
    public EnumForm? Names { get; }

    /// <summary>The properties of an object or the arguments of a call.</summary>
    public Members? Members { get; }

    /// <summary>The values of a dictionary.</summary>
    public Schema? Values { get; }

    /// <summary>The keys of a dictionary, if they aren't texts.</summary>
    public Schema? Keys { get; }

    /// <summary>The elements of an array.</summary>
    public Schema? Items { get; }

    /// <summary>The elements of a tuple.</summary>
    public IReadOnlyList<Schema>? Places { get; }

    /// <summary>The derived types of a union.</summary>
    public IReadOnlyList<Case>? Cases { get; }

    /// <summary>The name of the definition that the value has if it isn't null.</summary>
    public string? DefinitionName => Reference ?? _choice?.Reference;

    /// <summary>The schema of values that aren't null, without references.</summary>
    public Schema Resolved => _target ?? this;

    /// <exception cref="FormatException">The description is wrong.</exception>
    public static Schema Read(JsonElement json, Definitions definitions) => json.ValueKind != JsonValueKind.Object
        ? throw new FormatException("a schema must be an object")
        : json.EnumerateObject().MoveNext() ? new Schema(json, definitions) : Any;

    /// <summary>A derived type.</summary>
    internal sealed class Case
    {
        public Case(JsonElement json, Schema schema)
        {
            Schema = schema;
            Name = json.TryGetProperty("properties", out var properties) && properties.TryGetProperty(Keywords.Discriminator, out var type)
                ? type.GetProperty("const").GetString()
                : null;
            Tag = schema._tag.ValueKind switch
            {
                JsonValueKind.Number => schema._tag.GetInt64(),
                JsonValueKind.String or JsonValueKind.Null => schema._tag.GetString(),
                _ => throw new FormatException("a derived type has no tag"),
            };
        }

        /// <summary>Its name in JSON; null for the base type.</summary>
        public string? Name { get; }

        /// <summary>What stands before the value on the wire: a long, a string or null.</summary>
        public object? Tag { get; }

        public Schema Schema { get; }
    }

    /// <summary>The types that schemas refer to. Only complete definitions can be used.</summary>
    internal sealed class Definitions
    {
        private readonly Dictionary<string, Schema> _byName = new(StringComparer.Ordinal);
        private readonly List<Schema> _references = [];

        public void Add(Schema reference) => _references.Add(reference);

        /// <summary>Reads the definitions, and resolves the references of all schemas.</summary>
        /// <exception cref="FormatException">A reference leads nowhere.</exception>
        public void Complete(JsonElement definitions)
        {
            foreach (var definition in definitions.ValueKind == JsonValueKind.Object ? definitions.EnumerateObject() : default)
            {
                _byName[definition.Name] = Read(definition.Value, this);
            }

            foreach (var reference in _references)
            {
                reference._target = Follow(reference);
            }
        }

        private Schema Follow(Schema schema)
        {
            for (var i = 0; i < 16; i++)
            {
                if (schema._choice is { } choice)
                {
                    schema = choice;
                }
                else if (schema.Reference is { } name)
                {
                    schema = _byName.GetValueOrDefault(name) ?? throw new FormatException($"'{name}' isn't defined");
                }
                else
                {
                    return schema;
                }
            }

            throw new FormatException("references form a cycle");
        }
    }
}
