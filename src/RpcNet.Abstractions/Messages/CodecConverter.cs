using System.Buffers;
using System.Runtime.CompilerServices;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>Lets Nerdbank.MessagePack use a codec whose format no shape can describe.</summary>
internal sealed class CodecConverter<T> : MessagePackConverter<T>
{
    /// <summary>Static, because the library creates the converter itself. Weak, so that assemblies can unload.</summary>
    private static readonly ConditionalWeakTable<ITypeShape, MessageCodec<T>> Codecs = [];

    private readonly MessageCodec<T> _codec = FindCodec();

    public static ITypeShape<T> ShapeOf(MessageCodec<T> codec)
    {
        var shape = MessageShapes.WithConverter<T>(typeof(CodecConverter<T>));
        Codecs.Add(shape, codec);
        return shape;
    }

    public override void Write(ref MessagePackWriter writer, in T? value, SerializationContext context)
    {
        var buffer = new LimitedBuffer();
        var inner = new MessageWriter(buffer);
        _codec.Write(ref inner, value!);
        inner.Flush();
        writer.WriteRaw(buffer.WrittenSpan);
    }

    public override T? Read(ref MessagePackReader reader, SerializationContext context)
    {
        var raw = reader.ReadRaw(context).MsgPack;
        var inner = new MessageReader(raw.IsSingleSegment ? raw.First : raw.ToArray()) { IsLimited = AllocationLimit.IsSet };
        return _codec.Read(ref inner);
    }

    /// <summary>Several assemblies can have such a codec for the type. Each scope has its own converters.</summary>
    private static MessageCodec<T> FindCodec()
    {
        var own = MessageRegistry.Find<T>();
        return own is IJsonTextCodec or IProtobufCodec or UntypedCodec ? own : Codecs.First().Value;
    }
}
