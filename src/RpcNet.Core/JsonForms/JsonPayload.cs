using System.Buffers;
using System.Text.Json;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>Converts between JSON without a schema and a payload in MessagePack.</summary>
internal static class JsonPayload
{
    public static void Write(IBufferWriter<byte> output, string json)
    {
        var writer = new MessageWriter(output);
        JsonFormat.Write(ref writer, JsonElement.Parse(json));
        writer.Flush();
    }

    /// <summary>Returns JSON in UTF-8; nothing for nil.</summary>
    public static ReadOnlySpan<byte> Read(ReadOnlyMemory<byte> payload)
    {
        var reader = new MessageReader(payload);
        if (reader.TryReadNil())
        {
            return [];
        }

        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            JsonFormat.Read(ref reader, json);
        }

        RpcMarshaller.EnsureConsumed(reader.Rest);
        return buffer.WrittenSpan;
    }
}
