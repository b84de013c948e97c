using System.Buffers;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;

namespace RpcNet.Messages;

/// <summary>Uses another library's serializer for members and elements whose types have the library's attributes.</summary>
internal sealed class AttributedTypeConverters : IMessagePackConverterFactory, ITypeShapeFunc
{
    public static AttributedTypeConverters Instance { get; } = new();

    public MessagePackConverter? CreateConverter(Type type, ITypeShape? shape, in ConverterContext context) =>
        (MessagePackConverter?)shape?.Invoke(this);

    object? ITypeShapeFunc.Invoke<T>(ITypeShape<T> typeShape, object? state) =>
        RpcAttributedTypes.Find<T>() is { } serializer ? new Converter<T>(serializer) : null;

    private sealed class Converter<T>(IRpcSerializer serializer) : MessagePackConverter<T>
    {
        public override void Write(ref MessagePackWriter writer, in T? value, SerializationContext context)
        {
            var buffer = new LimitedBuffer();
            serializer.Serialize(buffer, value);
            writer.WriteRaw(buffer.WrittenSpan);
        }

        public override T? Read(ref MessagePackReader reader, SerializationContext context)
        {
            ReadOnlySequence<byte> raw = reader.ReadRaw(context);
            var payload = raw.IsSingleSegment ? raw.First : raw.ToArray();
            return serializer.Deserialize<T>(ref payload);
        }
    }
}
