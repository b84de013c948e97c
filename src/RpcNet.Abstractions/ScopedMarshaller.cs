using System.Buffers;

namespace RpcNet;

/// <summary>Runs a marshaller in the <see cref="ContractScope"/> of its contract, for every serializer and caller.</summary>
internal sealed class ScopedMarshaller<T> : RpcMarshaller<T>
{
    private readonly RpcMarshaller<T> _inner;
    private readonly ContractScope _scope;

    /// <summary>The marshallers for other versions of the contract, of which there are at most three.</summary>
    private ScopedMarshaller<T>[] _variants = [];

    private ScopedMarshaller(RpcMarshaller<T> inner, ContractScope scope)
    {
        _inner = inner;
        _scope = scope;
    }

    internal override ArgumentForm Form => _inner.Form;

    internal override bool HasOnlyValues => _inner.HasOnlyValues;

    /// <summary>No assembly can change the format of these common payloads, so they don't pay for a scope.</summary>
    private static bool HasOneFormat => typeof(T).IsPrimitive || typeof(T) == typeof(string) || typeof(T) == typeof(byte[])
        || typeof(T) == typeof(ReadOnlyMemory<byte>) || typeof(T) == typeof(RpcEmpty) || typeof(T) == typeof(RpcStreamChunk);

    /// <summary>Returns the marshaller itself if it has a scope already, or needs none.</summary>
    public static RpcMarshaller<T> Wrap(RpcMarshaller<T> marshaller, ContractScope? scope) =>
        scope is null || HasOneFormat || marshaller is ScopedMarshaller<T> ? marshaller : new ScopedMarshaller<T>(marshaller, scope);

    public static RpcMarshaller<T> Unwrap(RpcMarshaller<T> marshaller) => (marshaller as ScopedMarshaller<T>)?._inner ?? marshaller;

    public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value)
    {
        using var entered = ContractScope.Enter(_scope);
        _inner.Write(serializer, writer, value);
    }

    public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
    {
        using var entered = ContractScope.Enter(_scope);
        return _inner.Read(serializer, payload);
    }

    public override bool Describe(IRpcPayloadVisitor visitor)
    {
        using var entered = ContractScope.Enter(_scope);
        return _inner.Describe(visitor);
    }

    internal override RpcMarshaller<T> ForCaller(ArgumentForm form) => WrapVariant(_inner.ForCaller(form));

    private ScopedMarshaller<T> WrapVariant(RpcMarshaller<T> variant)
    {
        if (variant == _inner)
        {
            return this;
        }

        foreach (var known in _variants)
        {
            if (known._inner == variant)
            {
                return known;
            }
        }

        // If two threads race, a variant is only wrapped again.
        var wrapped = new ScopedMarshaller<T>(variant, _scope);
        _variants = [.. _variants, wrapped];
        return wrapped;
    }
}
