using System.Runtime.CompilerServices;
using PolyType;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>An enum, which travels as its number.</summary>
internal sealed class EnumCodec<T, TNumber>(Func<Dictionary<string, TNumber>> names) : MessageCodec<T>
    where T : struct, Enum
    where TNumber : unmanaged
{
    private readonly ScalarCodec<TNumber> _number = new();

    public override void Write(ref MessageWriter writer, T value) => _number.Write(ref writer, Unsafe.BitCast<T, TNumber>(value));

    public override T Read(ref MessageReader reader) => Unsafe.BitCast<TNumber, T>(_number.Read(ref reader));

    public override int Hash(T value) => _number.Hash(Unsafe.BitCast<T, TNumber>(value));

    private protected override ITypeShape<T> CreateShape() => new SourceGenEnumTypeShape<T, TNumber>
    {
        Provider = MessageShapes.Provider,
        AttributeFactory = MessageShapes.AttributesOf<T>,
        UnderlyingTypeFactory = () => _number.Shape,
        Members = names(),
        IsFlags = typeof(T).IsDefined(typeof(FlagsAttribute), inherit: false),
    };
}
