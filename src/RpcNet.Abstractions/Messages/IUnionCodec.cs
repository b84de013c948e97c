using PolyType;

namespace RpcNet.Messages;

/// <summary>A <see cref="UnionCodec{T}"/> of any type.</summary>
internal interface IUnionCodec
{
    /// <summary>The shape that lists the derived types, even if the codec's own shape only names a converter.</summary>
    ITypeShape CasesShape { get; }

    /// <summary>The type as which a value with an unknown tag is read; null if such a value is refused.</summary>
    Type? FallbackType { get; }

    /// <summary>The codec of the base type's own members; null if the type is abstract.</summary>
    IObjectCodec? BaseCodec { get; }
}
