using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>Any JSON, as a JsonElement travels: its numbers keep their digits.</summary>
/// <param name="nullValue">The MessagePack of JSON's null; null to refuse it.</param>
internal sealed class AnyForm(byte[]? nullValue) : JsonForm
{
    /// <summary>Nil would mean that a nullable member has no JSON at all.</summary>
    public static AnyForm OfElement { get; } = new([MessagePackCode.FixExt4, (byte)JsonFormat.TextType, .. "null"u8]);

    public static AnyForm WithNil { get; } = new([MessagePackCode.Nil]);

    public static AnyForm WithoutNull { get; } = new(nullValue: null);

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        if (json.TokenType == JsonTokenType.Null)
        {
            payload.Buffer.Write(nullValue ?? throw payload.Unexpected(json, "a value"));
            return;
        }

        var position = json.TokenStartIndex;
        var rules = payload.Dialect.ReaderOptions;
        var writer = new MessageWriter(payload.Buffer);
        try
        {
            using var document = JsonDocument.Parse(payload.TakeValue(ref json), new JsonDocumentOptions
            {
                AllowDuplicateProperties = false,
                AllowTrailingCommas = rules.AllowTrailingCommas,
                CommentHandling = rules.CommentHandling,
                MaxDepth = rules.MaxDepth,
            });
            JsonFormat.Write(ref writer, document.RootElement);
            writer.Flush();
        }
        catch (Exception e) when (e is InvalidOperationException or InvalidDataException)
        {
            throw payload.Error(position, e is InvalidDataException ? e.Message : payload.Dialect.NotUnicode);
        }
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect) =>
        JsonFormat.Read(ref payload, json);
}

/// <summary>A value that a description says nothing about. Its JSON is of the same kind as its MessagePack.</summary>
internal sealed class WireForm : JsonForm
{
    public static WireForm Instance { get; } = new();

    public static JsonForm Map { get; } = new DictionaryForm(Instance);

    public override bool IsText => true;

    private static JsonForm List { get; } = new ListForm();

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        switch (json.TokenType)
        {
            case JsonTokenType.Null:
                payload.Buffer.Write([MessagePackCode.Nil]);
                break;
            case JsonTokenType.Number when json.TryGetInt64(out var number):
                payload.WriteInteger(number);
                break;
            case JsonTokenType.Number when json.TryGetUInt64(out var number):
                payload.WriteInteger(number);
                break;
            case JsonTokenType.Number:
                var digits = payload.GetText(json);
                if (ScalarForms.Double.Parse(digits, payload) is { IsValid: false } refused)
                {
                    throw payload.Error(json.TokenStartIndex, $"{JsonDialect.Shorten(digits)} doesn't fit into 64 bits. {refused.Problem}");
                }

                break;
            default:
                var form = json.TokenType switch
                {
                    JsonTokenType.StartObject => Map,
                    JsonTokenType.StartArray => List,
                    _ => IsString(json) ? ScalarForms.Text : ScalarForms.Boolean,
                };
                form.Read(ref json, payload);
                break;
        }
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var form = payload.NextType switch
        {
            MessagePackType.Map => Map,
            MessagePackType.Array => List,
            MessagePackType.Integer => ScalarForms.Int32,
            MessagePackType.Float => payload.NextCode == MessagePackCode.Float32 ? ScalarForms.Single : ScalarForms.Double,
            MessagePackType.Boolean => ScalarForms.Boolean,
            MessagePackType.String => ScalarForms.Text,
            MessagePackType.Binary => ScalarForms.Bytes,
            _ => DateTimeFormat.IsNext(payload) ? DateTimeForm.Default : null,
        };
        if (form is not null)
        {
            form.WriteValue(ref payload, json, dialect);
            return;
        }

        var data = payload.ReadExtension(out var type);
        json.WriteStartObject();
        json.WriteNumber("extension", type);
        json.WriteBase64String("data", data);
        json.WriteEndObject();
    }

    public override void WriteKey(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        if (payload.NextType == MessagePackType.String)
        {
            json.WritePropertyName(payload.ReadUtf8());
        }
        else
        {
            base.WriteKey(ref payload, json, dialect);
        }
    }
}
