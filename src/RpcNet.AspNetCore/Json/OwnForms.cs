using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using RpcNet.Framing;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>Any JSON. It stands for itself, or for the MessagePack of the same form that a type's own converter writes.</summary>
/// <param name="isElement">Whether the type is JsonElement, for which null is a value.</param>
internal sealed class AnyForm(bool isElement) : JsonForm
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
    {
        var writer = new MessageWriter(payload);
        try
        {
            if (json.TokenType != JsonTokenType.Null)
            {
                using var document = JsonDocument.ParseValue(ref json);
                JsonFormat.Write(ref writer, JsonElement.Parse(System.Runtime.InteropServices.JsonMarshal.GetRawUtf8Value(document.RootElement), Strict));
            }
            else
            {
                writer.WriteExtension(JsonFormat.TextType, isElement ? "null"u8 : throw JsonInputException.Unexpected(json, "a value"));
            }
        }
        catch (InvalidOperationException)
        {
            throw JsonInputException.NotUnicode();
        }

        writer.Flush();
    }

    public override JsonObject Describe(SchemaSet schemas) => [];

    protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json) => JsonFormat.Read(ref payload, json);
}

/// <summary>A type that System.Text.Json converts: it has a [JsonConverter] or extension data, or RpcNet doesn't know its members.</summary>
/// <param name="converter">The converter that the member names; null for the type's own.</param>
internal sealed class LibraryForm<T>(JsonConverter? converter) : JsonForm
{
    private readonly JsonTypeInfo<T> _info = (JsonTypeInfo<T>)LibraryOptions.With(converter).GetTypeInfo(typeof(T));

    public override bool IsText => _info.Kind == JsonTypeInfoKind.None;

    public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
    {
        T? value;
        try
        {
            value = json.TokenType == JsonTokenType.PropertyName ? JsonSerializer.SerializeToElement(GetText(json)).Deserialize(_info) : JsonSerializer.Deserialize(ref json, _info);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or JsonInputException))
        {
            // A converter or constructor can throw any exception for invalid input.
            var refusal = JsonInputException.Refused(e, e.Message.Split(" Path: ")[0]);
            refusal.AddStep((e as JsonException)?.Path?.TrimStart('$') ?? "");
            throw refusal;
        }

        MessagePackRpcSerializer.Default.Serialize(payload, value ?? throw new JsonInputException("Expected a value, but found null."));
    }

    public override JsonObject Describe(SchemaSet schemas) => _info.GetJsonSchemaAsNode(LibraryOptions.Schemas) as JsonObject ?? [];

    protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
    {
        var rest = payload.Rest;
        JsonSerializer.Serialize(json, MessagePackRpcSerializer.Default.Deserialize<T>(ref rest), _info);
        payload.Advance(payload.Rest.Length - rest.Length);
    }
}

/// <summary>Makes System.Text.Json follow the rules of the other forms.</summary>
internal static class LibraryOptions
{
    private const string IgnoreMember = "MessagePack.IgnoreMemberAttribute";

    private static JsonSerializerOptions Instance { get; } = new(JsonSerializerDefaults.Web)
    {
        IncludeFields = true,
        AllowDuplicateProperties = false,
        RespectNullableAnnotations = true,
        Converters = { new JsonStringEnumConverter(), new WideConverter<long>(), new WideConverter<ulong>() },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { FollowMembers } },
    };

    /// <summary>The exporter's references would be wrong within a larger document.</summary>
    public static JsonSchemaExporterOptions Schemas { get; } = new()
    {
        TreatNullObliviousAsNonNullable = true,
        TransformSchemaNode = static (context, schema) =>
            (Nullable.GetUnderlyingType(context.TypeInfo.Type) ?? context.TypeInfo.Type) is var type && ScalarForms.Find(type) is { } scalar && type.IsValueType
                ? (type == context.TypeInfo.Type ? scalar : new NullableForm(scalar)).Describe(new SchemaSet())
                : schema is not JsonObject known || known.ContainsKey("$ref") ? new JsonObject() : schema,
    };

    public static JsonSerializerOptions With(JsonConverter? converter)
    {
        if (converter is null)
        {
            return Instance;
        }

        var options = new JsonSerializerOptions(Instance);
        options.Converters.Insert(0, converter);
        return options;
    }

    private static void FollowMembers(JsonTypeInfo type)
    {
        foreach (var property in type.Kind == JsonTypeInfoKind.Object ? type.Properties.ToList() : [])
        {
            if (property.AttributeProvider is MemberInfo member && member.CustomAttributes.Any(static a => a.AttributeType.FullName == IgnoreMember))
            {
                type.Properties.Remove(property);
            }
            else if (property is { Get: not null, Set: null, AttributeProvider: PropertyInfo { SetMethod: not null } settable })
            {
                property.Set = settable.SetValue;
            }
        }
    }

    private sealed class WideConverter<T> : JsonConverter<T>
        where T : IBinaryInteger<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType is JsonTokenType.String or JsonTokenType.Number && T.TryParse(reader.ValueSpan, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
                ? value
                : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString(null, CultureInfo.InvariantCulture));
    }
}
