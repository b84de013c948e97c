using System.ComponentModel;
using PolyType;

namespace RpcNet.Messages;

/// <summary>Writes and reads the values of one type. For generated code only. All members can be called concurrently.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class MessageCodec
{
    private protected MessageCodec()
    {
    }

    /// <summary>Whether PolyType's shape would lose something of this type, or of a type within it.</summary>
    internal bool ExceedsShape { get; set; }

    internal abstract ITypeShape UntypedShape { get; }
}

/// <inheritdoc/>
/// <typeparam name="T">The type.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class MessageCodec<T> : MessageCodec
{
    private ITypeShape<T>? _shape;

    private protected MessageCodec()
    {
    }

    /// <summary>The same format as a shape, for schemas and for serializers with other options.</summary>
    internal ITypeShape<T> Shape => _shape ?? Interlocked.CompareExchange(ref _shape, CreateShape(), null) ?? _shape;

    internal override ITypeShape UntypedShape => Shape;

    /// <summary>Writes one value, which may be null.</summary>
    public abstract void Write(ref MessageWriter writer, T value);

    /// <summary>Reads one value.</summary>
    public abstract T Read(ref MessageReader reader);

    /// <summary>A hash code that agrees with the type's Equals, and that depends on a secret of the process.</summary>
    public virtual int Hash(T value) => KeyedHash.Of(value is null ? 0 : value.GetHashCode());

    private protected virtual ITypeShape<T> CreateShape() => MessageShapes.WithoutMembers<T>();
}
