using System.Buffers;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>Lets Nerdbank.MessagePack use a codec whose format no shape can describe.</summary>
internal sealed class CodecConverter<T> : MessagePackConverter<T>
{
    /// <summary>Static, because the library creates the converter itself, once for each type.</summary>
    private static MessageCodec<T>? _codec;

    public static ITypeShape<T> ShapeOf(MessageCodec<T> codec)
    {
        _codec ??= codec;
        return MessageShapes.WithConverter<T>(typeof(CodecConverter<T>));
    }

    public override void Write(ref MessagePackWriter writer, in T? value, SerializationContext context)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var inner = new MessageWriter(buffer);
        _codec!.Write(ref inner, value!);
        inner.Flush();
        writer.WriteRaw(buffer.WrittenSpan);
    }

    public override T? Read(ref MessagePackReader reader, SerializationContext context)
    {
        var inner = new MessageReader(reader.ReadRaw(context).MsgPack.ToArray()) { IsLimited = AllocationLimit.IsSet };
        return _codec!.Read(ref inner);
    }
}
