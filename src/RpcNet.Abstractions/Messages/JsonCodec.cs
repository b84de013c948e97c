using System.Text.Json;
using System.Text.Json.Nodes;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>JsonElement, JsonDocument, JsonNode and its derived types.</summary>
internal sealed class JsonCodec<T> : MessageCodec<T>
{
    /// <summary>The size of a token in a document's index.</summary>
    private const long BytesPerToken = 12;

    /// <summary>The index doubles while it grows, and is copied at the end.</summary>
    private const long IndexCopies = 3;

    /// <summary>A document or node, and the headers of its arrays.</summary>
    private const long FixedBytes = 512;

    public static JsonCodec<T> Instance { get; } = new();

    private static ReadOnlySpan<byte> Undefined => [MessagePackCode.Ext8, 0, (byte)JsonFormat.TextType];

    public override void Write(ref MessageWriter writer, T value)
    {
        switch (value)
        {
            case JsonElement element:
                WriteRoot(ref writer, element);
                break;
            case JsonDocument document:
                WriteRoot(ref writer, document.RootElement);
                break;
            case JsonNode node:
                using (var document = JsonDocument.Parse(node.ToJsonString()))
                {
                    WriteRoot(ref writer, document.RootElement);
                }

                break;
            default:
                writer.WriteNil();
                break;
        }
    }

    public override T Read(ref MessageReader reader)
    {
        if (reader.Ahead.StartsWith(Undefined) || (reader.NextCode == MessagePackCode.Nil && typeof(T) != typeof(JsonElement)))
        {
            reader.Skip();
            return default!;
        }

        var text = JsonFormat.ReadText(ref reader);
        if (!AllocationLimit.IsSet)
        {
            return Parse(text);
        }

        var indexBytes = CountTokens(text) * BytesPerToken;
        AllocationLimit.Check(planned: IndexCopies * indexBytes);

        // The parser rents its buffers. Whether the pool happens to have them must not decide whether the message arrives.
        using var exemption = new AllocationLimit.Exemption(keptBytes: FixedBytes + text.Length + indexBytes);
        return Parse(text);
    }

    private protected override ITypeShape<T> CreateShape() => CodecConverter<T>.ShapeOf(this);

    private static T Parse(ReadOnlySpan<byte> text)
    {
        object? value = typeof(T) == typeof(JsonElement) ? JsonElement.Parse(text)
            : typeof(T) == typeof(JsonDocument) ? JsonDocument.Parse(text.ToArray())
            : JsonNode.Parse(text, documentOptions: new() { AllowDuplicateProperties = false });
        return value is null or T ? (T)value! : throw new InvalidDataException($"The JSON isn't a {typeof(T).Name}");
    }

    private static int CountTokens(ReadOnlySpan<byte> text)
    {
        var json = new Utf8JsonReader(text);
        var count = 0;
        while (json.Read())
        {
            count++;
        }

        return count;
    }

    /// <summary>Nil is taken: it means that a nullable member has no JSON at all.</summary>
    private static void WriteRoot(ref MessageWriter writer, JsonElement json)
    {
        if (json.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null)
        {
            writer.WriteExtension(JsonFormat.TextType, json.ValueKind == JsonValueKind.Null ? "null"u8 : []);
        }
        else
        {
            JsonFormat.Write(ref writer, json);
        }
    }
}
