using System.Buffers;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.Descriptions.Internal;

/// <summary>A part of a description, as the form of its values. A payload that doesn't keep to it is shown as it is. Immutable.</summary>
/// <remarks>The description comes from a peer and can say anything.</remarks>
internal sealed class Schema : JsonForm
{
    /// <summary>Unions can contain each other, so their cases can multiply.</summary>
    private const int MaxNestedUnions = 64;

    private const int MaxReferences = 16;

    private readonly JsonElement _json;
    private readonly Definitions _definitions;
    private readonly Schema? _choice;
    private readonly string? _reference;
    private readonly JsonForm? _form;
    private readonly bool _isElement;

    /// <exception cref="FormatException">The description is wrong.</exception>
    public Schema(JsonElement json, Definitions definitions, bool isElement = false)
    {
        _json = json.ValueKind == JsonValueKind.Object ? json : throw new FormatException("a schema must be an object");
        _definitions = definitions;
        _isElement = isElement;
        var types = Find("type") is { ValueKind: JsonValueKind.Array } ? List("type")! : Find("type") is { } only ? [only] : [];
        Kind = types.Select(static t => t.GetString()).FirstOrDefault(static t => t != "null");
        _choice = List("anyOf")?.Select(c => new Schema(c, definitions)).First(static c => !c.IsOnlyNull);
        var path = Find(Keywords.Reference)?.GetString() ?? "";
        _reference = path.StartsWith(Keywords.ReferencePrefix, StringComparison.Ordinal) ? path[Keywords.ReferencePrefix.Length..] : null;
        Wire = Find(Keywords.Type)?.GetString();
        Example = List(Keywords.Examples)?.FirstOrDefault();
        Members = Find("properties") is { } properties ? new SchemaMembers(properties, json, definitions) : null;
        Cases = List("oneOf")?.ConvertAll(ReadCase);
        IsAny = Kind is null && _reference is null && _choice is null && Cases is null;
        AllowsNull = IsAny || _choice is not null || types.Exists(static t => t.ValueEquals("null"));
        _form = Cases is null ? Build() : null;
        definitions.All.Add(this);
    }

    /// <summary>The type, without null: "object", "string" and so on; null for any value.</summary>
    public string? Kind { get; }

    public bool AllowsNull { get; }

    public bool IsAny { get; }

    /// <summary>How MessagePack has it, if JSON has another form.</summary>
    public string? Wire { get; }

    /// <summary>The server's own example; undefined if examples should leave the value out.</summary>
    public JsonElement? Example { get; }

    /// <summary>The properties of an object or the arguments of a call.</summary>
    public SchemaMembers? Members { get; }

    /// <summary>The derived types of a union. The base type has no name, and a tag is a long, a string or null.</summary>
    public List<(string? Name, object? Tag, Schema Schema)>? Cases { get; }

    /// <summary>The name of the definition that the value has if it isn't null.</summary>
    public string? DefinitionName => _reference ?? _choice?._reference;

    /// <summary>The schema of values that aren't null, without references.</summary>
    public Schema Resolved => field ??= Follow(MaxReferences);

    /// <remarks>That of a union needs all definitions, so it's built later.</remarks>
    public override JsonForm NotNull => field ??= Resolved._form
        ?? new UnionForm(Keywords.Discriminator) { Cases = [.. Resolved.ListCases(name: null, prefix: [], seen: [])] };

    public override string Expected => NotNull.Expected;

    private bool IsOnlyNull => Find("type") is { ValueKind: JsonValueKind.String } type && type.ValueEquals("null");

    /// <summary>Returns a keyword's value; null without the keyword.</summary>
    public JsonElement? Find(string keyword) => _json.TryGetProperty(keyword, out var value) ? value : null;

    /// <summary>Converts a whole payload.</summary>
    /// <exception cref="RpcSerializationException">The payload isn't such a value, or its JSON is too large.</exception>
    public JsonElement ToJson(ReadOnlyMemory<byte> payload, long? maxBytes = null, JsonWriterOptions? options = null)
    {
        var json = new ArrayBufferWriter<byte>(256);
        Write(payload, new BoundedWriter(json, maxBytes ?? Math.Clamp(16L * payload.Length, 64 << 20, 1 << 30)), JsonDialect.Tool, options);
        return JsonElement.Parse(json.WrittenSpan);
    }

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        // Elements can be null whatever the schema says, because .NET doesn't know their annotations at run time.
        var takesNull = AllowsNull || (_isElement && Resolved.Kind is not ("integer" or "number" or "boolean"));
        var isUndescribed = json.TokenType == JsonTokenType.Null
            ? takesNull
            : json.TokenType == JsonTokenType.PropertyName && !NotNull.IsText;
        (isUndescribed ? WireForm.Instance : NotNull).Read(ref json, payload);
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var fits = NotNull switch
        {
            EnumForm => payload.NextType == MessagePackType.Integer,
            ObjectForm { Protobuf: not null } when payload.NextType == MessagePackType.Binary => true,
            ObjectForm => payload.NextType is MessagePackType.Map or MessagePackType.Array,
            ListForm => payload.NextType == MessagePackType.Array,
            ScalarForm scalar => Resolved.Wire is not null && scalar != ScalarForms.Text,
            var other => other != WireForm.Map,
        };
        (fits ? NotNull : WireForm.Instance).WriteValue(ref payload, json, dialect);
    }

    private List<JsonElement>? List(string keyword) => Find(keyword)?.EnumerateArray().ToList();

    private Schema? Nested(string keyword, bool isElement) => Find(keyword) is { } json ? new(json, _definitions, isElement) : null;

    private JsonForm Build() => Kind switch
    {
        _ when Wire == Keywords.Json => AnyForm.WithNil,
        _ when Wire == Keywords.Untyped => UntypedForm.Instance,
        null => WireForm.Instance,
        "object" when Find("additionalProperties") is { ValueKind: JsonValueKind.Object } values =>
            new DictionaryForm(Nested("propertyNames", isElement: false) ?? (JsonForm)WireForm.Instance)
            {
                Values = new Schema(values, _definitions, isElement: true),
            },
        "object" => Members?.Form ?? WireForm.Map,
        "array" => new ListForm
        {
            Items = Nested("items", isElement: true) ?? new(JsonElement.Parse("{}"), _definitions),
            Places = List("prefixItems")?.Select(JsonForm (p) => new Schema(p, _definitions)).ToArray(),
        },
        _ when Find(Keywords.Enum) is { } names =>
            new EnumForm(names.EnumerateObject().Select(static n => (n.Name, (Int128)n.Value.GetDecimal())), isFlags: Find("enum") is null),
        _ when ScalarForms.Find(Wire) is { } scalar => scalar,
        "integer" when (Find("minimum")?.GetDecimal(), Find("maximum")?.GetDecimal()) is ({ } least, { } most) =>
            new IntegerForm((Int128)least, (Int128)most),
        "integer" when Find("maximum")?.GetDecimal() > long.MaxValue => ScalarForms.Find("unsigned")!,
        "number" when Find("format")?.GetString() == "float" => ScalarForms.Single,
        _ => ScalarForms.Find(Kind) ?? ScalarForms.Text,
    };

    private (string? Name, object? Tag, Schema Schema) ReadCase(JsonElement json)
    {
        var schema = new Schema(json, _definitions);
        var name = schema.Members?.All.FirstOrDefault(static m => m.Name == Keywords.Discriminator)?.Schema.Find("const")?.GetString();
        var tag = schema.Find(Keywords.Tag) ?? throw new FormatException("a derived type has no tag");
        return (name, tag.ValueKind == JsonValueKind.Number ? tag.GetInt64() : tag.GetString(), schema);
    }

    /// <summary>A derived type can have derived types itself.</summary>
    private IEnumerable<UnionForm.Case> ListCases(string? name, byte[] prefix, HashSet<Schema> seen) =>
        seen.Count >= MaxNestedUnions || !seen.Add(this) ? [] : Cases!.SelectMany(derived => derived.Schema.Resolved switch
        {
            { Cases: not null } nested => nested.ListCases(derived.Name, UnionForm.Extend(prefix, derived.Tag), seen),
            var other => [new(derived.Name ?? name, UnionForm.Extend(prefix, derived.Tag), derived.Schema, other.Members?.Form)],
        });

    private Schema Follow(int steps) => steps == 0 ? throw new FormatException("references form a cycle")
        : _choice is not null ? _choice.Follow(steps - 1)
        : _reference is null ? this
        : _definitions.ByName.GetValueOrDefault(_reference)?.Follow(steps - 1)
            ?? throw new FormatException($"'{_reference}' isn't defined");

    /// <summary>The types that schemas refer to. Schemas can only be used once their definitions are complete.</summary>
    internal sealed class Definitions
    {
        public Dictionary<string, Schema> ByName { get; } = new(StringComparer.Ordinal);

        public List<Schema> All { get; } = [];

        /// <summary>Reads the definitions, and resolves the references of all schemas.</summary>
        /// <exception cref="FormatException">A reference leads nowhere.</exception>
        public void Complete(JsonElement definitions)
        {
            foreach (var definition in definitions.ValueKind == JsonValueKind.Object ? definitions.EnumerateObject() : default)
            {
                ByName[definition.Name] = new Schema(definition.Value, this);
            }

            All.ForEach(static schema => _ = schema.Resolved);
        }
    }
}
