using PolyType;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>A nullable value type.</summary>
internal sealed class NullableCodec<T>(MessageCodec<T> element) : MessageCodec<T?>
    where T : struct
{
    public override void Write(ref MessageWriter writer, T? value)
    {
        if (value is { } present)
        {
            element.Write(ref writer, present);
        }
        else
        {
            writer.WriteNil();
        }
    }

    public override T? Read(ref MessageReader reader) => reader.TryReadNil() ? null : element.Read(ref reader);

    public override int Hash(T? value) => value is { } present ? element.Hash(present) : 0;

    private protected override ITypeShape<T?> CreateShape() => new SourceGenOptionalTypeShape<T?, T>
    {
        Provider = MessageShapes.Provider,
        ElementTypeFactory = () => element.Shape,
        NoneConstructor = static () => null,
        SomeConstructor = static value => value,
        Deconstructor = static (optional, out value) =>
        {
            value = optional.GetValueOrDefault();
            return optional.HasValue;
        },
    };
}
