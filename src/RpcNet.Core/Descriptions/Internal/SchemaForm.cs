using System.Buffers;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.Descriptions.Internal;

/// <summary>The form of the values that a peer's schema describes. A payload that doesn't keep to the schema is shown as it is.</summary>
/// <remarks>Forms are built when they're first used, so a description can't choose how deep that recurses.</remarks>
internal sealed class SchemaForm(Schema schema) : JsonForm
{
    /// <summary>Unions can contain each other, so their cases can multiply.</summary>
    private const int MaxNestedUnions = 64;

    private static readonly AnyForm AnyJson = new([MessagePackCode.Nil]);

    public override string Expected => Inner.Expected;

    private JsonForm Inner => field ??= schema.Resolved == schema ? Build() : schema.Resolved.Form.Inner;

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
        if (json.TokenType == JsonTokenType.Null && schema.AllowsNull)
        {
            payload.Buffer.Write([MessagePackCode.Nil]);
            return;
        }

        var form = json.TokenType == JsonTokenType.PropertyName && !Inner.IsText ? ScalarForms.Text : Inner;
        form.Read(ref json, payload);
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var fits = Inner switch
        {
            EnumForm => payload.NextType == MessagePackType.Integer,
            ObjectForm => payload.NextType is MessagePackType.Map or MessagePackType.Array,
            ListForm => payload.NextType == MessagePackType.Array,
            ScalarForm => schema.Resolved is { Wire: not null, Scalar: not null },
            _ => Inner != WireForm.Map,
        };
        (fits ? Inner : WireForm.Instance).WriteValue(ref payload, json, dialect);
    }

    /// <summary>Elements can be null whatever the schema says, because .NET doesn't know their annotations at run time.</summary>
    private static JsonForm OfElements(Schema elements) =>
        elements.Resolved.Type is "integer" or "number" or "boolean" ? elements.Form : new NullableForm(elements.Form);

    /// <summary>A derived type can have derived types itself.</summary>
    private static IEnumerable<UnionForm.Case> ListCases(Schema union, string? name, byte[] prefix, HashSet<Schema> seen) =>
        seen.Count >= MaxNestedUnions || !seen.Add(union) ? [] : union.Cases!.SelectMany(derived => derived.Schema.Resolved switch
        {
            { Cases: not null } nested => ListCases(nested, derived.Name, UnionForm.Extend(prefix, derived.Tag), seen),
            var other => [new(derived.Name ?? name, UnionForm.Extend(prefix, derived.Tag), other.Form, other.Members?.Form)],
        });

    private JsonForm Build() => schema switch
    {
        { Wire: Keywords.Json } => AnyJson,
        { IsAny: true } => WireForm.Instance,
        { Cases: not null } => new UnionForm(Keywords.Discriminator) { Cases = [.. ListCases(schema, name: null, prefix: [], seen: [])] },
        { Type: "object", Values: { } values } => new DictionaryForm(schema.Keys?.Form ?? Schema.Any.Form) { Values = OfElements(values) },
        { Type: "object" } => schema.Members?.Form ?? WireForm.Map,
        { Type: "array" } => new ListForm
        {
            Items = OfElements(schema.Items ?? Schema.Any),
            Places = schema.Places?.Select(static JsonForm (p) => p.Form).ToArray(),
        },
        { Type: "integer", Wire: null, Minimum: { } least, Maximum: { } most } => new IntegerForm((Int128)least, (Int128)most),
        _ => (JsonForm?)schema.Names ?? schema.Scalar ?? ScalarForms.Text,
    };
}

/// <summary>Arguments whose JSON is the first one alone. The others get their defaults.</summary>
internal sealed class FirstArgumentForm(ObjectForm arguments) : JsonForm
{
    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        var values = new Range[arguments.Members.All.Length];
        arguments.Members.All[0].Form!.Read(ref json, payload);
        values[0] = ..payload.Buffer.Count;
        arguments.Arrange(values, start: 0, position: 0, payload);
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect) => throw new NotSupportedException();
}
