using System.Buffers;
using RpcNet.Serialization;

namespace RpcNet.ArgumentValidation;

/// <summary>Validates each value that it reads.</summary>
/// <remarks>
/// The serializer refuses null for <c>[Required] string Name</c> before any rule sees it. Such a payload is read again without that check,
/// only to tell the caller which members are invalid.
/// </remarks>
/// <param name="validate">Gets the value, and whether it lacks members. Returns the fault to throw, or null.</param>
internal sealed class ValidatingMarshaller<T>(RpcMarshaller<T> inner, Func<T, bool, RpcFaultException?> validate) : RpcMarshaller<T>
{
    internal override bool HasOnlyValues => inner.HasOnlyValues;

    public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value) => inner.Write(serializer, writer, value);

    public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
    {
        T value;
        try
        {
            value = inner.Read(serializer, payload);
        }
        catch (RpcSerializationException e) when (!e.IsOutOfMemory() && ReferenceEquals(serializer, MessagePackRpcSerializer.Default))
        {
            if (Explain(payload) is { } explanation)
            {
                throw explanation;
            }

            throw;
        }

        return validate(value, false) is { } fault ? throw fault : value;
    }

    private RpcFaultException? Explain(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return validate(inner.Read(MessagePackRpcSerializer.Lenient, payload), true);
        }
        catch (Exception e) when (!e.IsOutOfMemory())
        {
            // The call fails with the serializer's own reason.
            return null;
        }
    }
}
