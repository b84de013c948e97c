using PolyType;

namespace RpcNet.Messages;

/// <summary>A type with the attributes of MessagePack-CSharp.</summary>
internal sealed class AttributedCodec<T> : MessageCodec<T>
{
    private static IRpcSerializer Serializer => RpcAttributedTypes.Find<T>() ?? throw MessageShapes.Missing(typeof(T));

    public override void Write(ref MessageWriter writer, T value) => Serializer.Serialize(writer.Flush(), value);

    public override T Read(ref MessageReader reader)
    {
        var rest = reader.Rest;
        var value = Serializer.Deserialize<T>(ref rest);
        reader.Advance(reader.Rest.Length - rest.Length);
        return value;
    }

    private protected override ITypeShape<T> CreateShape() => MessageShapes.Declared<T>();
}
