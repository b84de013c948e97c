using PolyType;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>A type that a marshaler converts to another one.</summary>
internal sealed class SurrogateCodec<T, TSurrogate>(IMarshaler<T, TSurrogate> marshaler, Func<MessageCodec<TSurrogate>> surrogate) : MessageCodec<T>
{
    private MessageCodec<TSurrogate> Surrogate => field ??= surrogate();

    public override void Write(ref MessageWriter writer, T value) => Surrogate.Write(ref writer, marshaler.Marshal(value)!);

    public override T Read(ref MessageReader reader) => marshaler.Unmarshal(Surrogate.Read(ref reader))!;

    private protected override ITypeShape<T> CreateShape() => new SourceGenSurrogateTypeShape<T, TSurrogate>
    {
        Provider = MessageShapes.Provider,
        Marshaler = marshaler,
        SurrogateTypeFactory = () => Surrogate.Shape,
    };
}

/// <summary>Converts with ToString and Parse.</summary>
internal sealed class TextMarshaler<T>(Func<string, T> parse) : IMarshaler<T, string>
{
    public string? Marshal(T? value) => value?.ToString();

    public T? Unmarshal(string? value) => value is null ? default : parse(value);
}
