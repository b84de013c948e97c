using System.Buffers;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using RpcNet.JsonForms;
using RpcNet.Serialization;

namespace RpcNet.Grpc.Methods;

/// <summary>Converts between a protobuf message and its JSON in MessagePack, which is what tools send and expect.</summary>
internal sealed class ProtoJson
{
    /// <summary>Protobuf's parser reads each number as a double, which holds integers up to this one.</summary>
    private const long MaxExact = 1L << 53;

    private readonly MessageDescriptor _message;
    private readonly JsonParser _parser;
    private readonly JsonFormatter _formatter;

    public ProtoJson(MessageDescriptor message)
    {
        var types = TypeRegistry.FromFiles(message.File);
        _message = message;
        _parser = new JsonParser(JsonParser.Settings.Default.WithTypeRegistry(types));
        _formatter = new JsonFormatter(JsonFormatter.Settings.Default.WithTypeRegistry(types).WithFormatDefaultValues(true));
    }

    public void Write(IBufferWriter<byte> output, IMessage value)
    {
        // The formatter builds the whole text. Asking for room first lets the output refuse a message that's far too large.
        output.GetSpan(value.CalculateSize());
        JsonPayload.Write(output, _formatter.Format(value));
    }

    /// <summary>Nil is the empty message.</summary>
    public IMessage Read(ReadOnlyMemory<byte> payload) => JsonPayload.Read(payload) is { IsEmpty: false } json
        ? _parser.Parse(ProtobufCosts.MeterText(QuoteLargeIntegers(json)), _message)
        : _message.Parser.ParseFrom([]);

    private static byte[] QuoteLargeIntegers(ReadOnlySpan<byte> json)
    {
        var (text, copied) = (new ArrayBufferWriter<byte>(json.Length), 0);
        var reader = new Utf8JsonReader(json);
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.Number && (reader.TryGetInt64(out var number) ? number is > MaxExact or < -MaxExact : reader.TryGetUInt64(out _)))
            {
                text.Write([.. json[copied..(int)reader.TokenStartIndex], (byte)'"', .. reader.ValueSpan, (byte)'"']);
                copied = (int)reader.BytesConsumed;
            }
        }

        text.Write(json[copied..]);
        return text.WrittenSpan.ToArray();
    }
}
