using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Converts between JSON and MessagePack. What MessagePack can't say exactly, such as 1.10, travels as text in an extension.</summary>
internal static class JsonFormat
{
    public const sbyte TextType = 20;

    private const int MaxKeptBytes = 16 << 10;

    /// <summary>The text is only parsed again, so it needs no escapes for HTML.</summary>
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>A message can have many small values, and a writer is larger than each of them.</summary>
    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Text, Utf8JsonWriter Json)? _kept;

    public static void Write(ref MessageWriter writer, JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                writer.Enter();
                writer.WriteHeader(isMap: true, json.GetPropertyCount());
                foreach (var property in json.EnumerateObject())
                {
                    writer.Write(property.Name);
                    Write(ref writer, property.Value);
                }

                writer.Leave();
                break;
            case JsonValueKind.Array:
                writer.Enter();
                writer.WriteHeader(isMap: false, json.GetArrayLength());
                foreach (var item in json.EnumerateArray())
                {
                    Write(ref writer, item);
                }

                writer.Leave();
                break;
            case JsonValueKind.Number:
                WriteNumber(ref writer, json);
                break;
            case JsonValueKind.True or JsonValueKind.False:
                writer.Write(json.GetBoolean());
                break;
            default:
                writer.Write(json.GetString());
                break;
        }
    }

    /// <summary>Returns the JSON of the next value. It's valid until this thread reads another one.</summary>
    public static ReadOnlySpan<byte> ReadText(ref MessageReader reader)
    {
        var text = _kept?.Text ?? new ArrayBufferWriter<byte>();
        var json = _kept?.Json ?? new Utf8JsonWriter(text, Options);
        _kept = null;
        text.ResetWrittenCount();
        json.Reset();
        Read(ref reader, json);
        json.Flush();
        _kept = text.Capacity <= MaxKeptBytes ? (text, json) : null;
        return text.WrittenSpan;
    }

    public static void Read(ref MessageReader reader, Utf8JsonWriter json)
    {
        switch (reader.NextType)
        {
            case MessagePackType.Map:
                reader.Enter();
                json.WriteStartObject();
                for (var left = reader.ReadHeader(isMap: true); left > 0; left--)
                {
                    json.WritePropertyName(reader.ReadUtf8());
                    Read(ref reader, json);
                }

                json.WriteEndObject();
                reader.Leave();
                break;
            case MessagePackType.Array:
                reader.Enter();
                json.WriteStartArray();
                for (var left = reader.ReadHeader(isMap: false); left > 0; left--)
                {
                    Read(ref reader, json);
                }

                json.WriteEndArray();
                reader.Leave();
                break;
            case MessagePackType.Integer:
                json.WriteNumberValue(reader.NextCode == MessagePackCode.UInt64 ? reader.ReadUInt64() : (decimal)reader.ReadInt64());
                break;
            case MessagePackType.Float:
                json.WriteNumberValue(reader.ReadDouble());
                break;
            case MessagePackType.Boolean:
                json.WriteBooleanValue(reader.ReadBoolean());
                break;
            case MessagePackType.Binary:
                json.WriteBase64StringValue(reader.ReadBinary());
                break;
            case MessagePackType.Extension:
                var text = reader.ReadExtension(out var type);
                json.WriteRawValue(type != TextType ? throw new InvalidDataException("Expected JSON, but found an extension") : text.IsEmpty ? "null"u8 : text);
                break;
            default:
                json.WriteStringValue(reader.ReadString());
                break;
        }
    }

    private static void WriteNumber(ref MessageWriter writer, JsonElement json)
    {
        var text = JsonMarshal.GetRawUtf8Value(json);
        Span<byte> shortest = stackalloc byte[32];
        if (json.TryGetInt64(out var integer) && !text.SequenceEqual("-0"u8))
        {
            writer.Write(integer);
        }
        else if (json.TryGetDouble(out var number) && number.TryFormat(shortest, out var length, provider: CultureInfo.InvariantCulture) && text.SequenceEqual(shortest[..length]))
        {
            writer.Write(number);
        }
        else
        {
            writer.WriteExtension(TextType, text);
        }
    }
}
