using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>Lets the shapes of generated codecs choose their own keyed comparers, which respect the key's Equals.</summary>
internal sealed class CodecComparers : IComparerProvider
{
    public static CodecComparers Instance { get; } = new();

    public IComparer<T>? GetComparer<T>(ITypeShape<T> shape) => SecureComparerProvider.Default.GetComparer(shape);

    public IEqualityComparer<T>? GetEqualityComparer<T>(ITypeShape<T> shape) =>
        shape.Provider is MessageShapes ? null : SecureComparerProvider.Default.GetEqualityComparer(shape);
}
