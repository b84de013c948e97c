using System.Buffers;
using RpcNet.Serialization;

namespace RpcNet.ArgumentValidation;

/// <summary>Names the invalid members of a value that it can't read.</summary>
/// <remarks>
/// The serializer refuses null for <c>[Required] string Name</c> before any rule sees it. Such a payload is read again without that check,
/// only to tell the caller which members are invalid.
/// </remarks>
/// <param name="validate">Gets a value that may lack members. Completes synchronously, with the fault to throw or null.</param>
internal sealed class ExplainingMarshaller<T>(RpcMarshaller<T> inner, Func<T, ValueTask<RpcFaultException?>> validate) : RpcMarshaller<T>
{
    internal override bool HasOnlyValues => inner.HasOnlyValues;

    public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value) => inner.Write(serializer, writer, value);

    public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
    {
        try
        {
            return inner.Read(serializer, payload);
        }
        catch (RpcSerializationException e) when (!e.IsOutOfMemory() && ReferenceEquals(serializer, MessagePackRpcSerializer.Default))
        {
            if (Explain(payload) is { } explanation)
            {
                throw explanation;
            }

            throw;
        }
    }

    private RpcFaultException? Explain(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return validate(inner.Read(MessagePackRpcSerializer.Lenient, payload)).AsTask().GetAwaiter().GetResult();
        }
        catch (Exception e) when (!e.IsOutOfMemory())
        {
            // The call fails with the serializer's own reason.
            return null;
        }
    }
}
