using System.Buffers;
using System.Collections.Concurrent;
using Nerdbank.MessagePack;

namespace AspNetCore.Tests.GrpcAndHttp.Teams;

/// <summary>An application's wrapper of a serializer. It notes the values that it writes and reads.</summary>
internal sealed class RecordingSerializer(IRpcSerializer inner) : IRpcSerializer
{
    /// <summary>The MessagePack of each value, shown as JSON.</summary>
    public ConcurrentQueue<string> Values { get; } = new();

    public byte CodecId => inner.CodecId;

    public string Name => inner.Name;

    public static string Show(ReadOnlyMemory<byte> value) => new MessagePackSerializer().ConvertToJson(value);

    public void Serialize<T>(IBufferWriter<byte> writer, T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        inner.Serialize(buffer, value);
        Values.Enqueue(Show(buffer.WrittenMemory));
        writer.Write(buffer.WrittenSpan);
    }

    public T Deserialize<T>(ref ReadOnlyMemory<byte> payload)
    {
        var whole = payload;
        var value = inner.Deserialize<T>(ref payload);
        Values.Enqueue(Show(whole[..^payload.Length]));
        return value;
    }

    public void WriteArgumentCount(IBufferWriter<byte> writer, int count) => inner.WriteArgumentCount(writer, count);

    public int ReadArgumentCount(ref ReadOnlyMemory<byte> payload) => inner.ReadArgumentCount(ref payload);
}
