using RpcNet.Messages;

namespace RpcNet.Framing;

/// <summary>What one side accepts: the bytes of a message, and the objects that it becomes.</summary>
/// <param name="Bytes">That side's MaxMessageBytes.</param>
/// <param name="OfServer">Whether that side is the server. Servers and clients have different settings for the limit.</param>
internal readonly record struct MessageLimit(int Bytes, bool OfServer)
{
    /// <summary>The length of a message whose writing was stopped. It's above every limit.</summary>
    public const int Stopped = int.MaxValue;

    public long ObjectBytes => AllocationLimit.GetMaxBytes(Bytes);

    private string Side => OfServer ? "server" : "client";

    private string Advice => OfServer
        ? "Increase the server's limit: RpcNet:Server:MaxMessageBytes, or RpcServerOptions.Limits without a host."
        : "Increase the client's limit: RpcNet:Clients:<name>:MaxResponseBytes, or RpcChannelOptions.Limits without a host.";

    /// <exception cref="RpcFaultException">ResourceExhausted: the message is larger. The error message names the setting.</exception>
    public void Check(int length)
    {
        if (length > Bytes)
        {
            var size = length == Stopped ? "is too large" : $"has {length} bytes";
            throw new RpcFaultException(
                RpcStatusCode.ResourceExhausted, $"The message {size}, and the {Side} accepts at most {Bytes} bytes. {Advice}");
        }
    }

    /// <summary>Reads a payload, and stops as soon as its objects pass the limit.</summary>
    /// <exception cref="RpcFaultException">ResourceExhausted: they have passed it. The error message names the setting.</exception>
    public T Read<T>(RpcMarshaller<T> marshaller, IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
    {
        try
        {
            using var limit = new AllocationLimit(ObjectBytes);
            return marshaller.Read(serializer, payload);
        }
        catch (ExpansionException)
        {
            throw CreateExpansionFault();
        }
    }

    public RpcFaultException CreateExpansionFault()
    {
        var message = $"The message expands to more than the {Side}'s limit of {ObjectBytes} bytes of objects. {Advice}";
        var fault = new RpcFaultException(RpcStatusCode.ResourceExhausted, message);
        if (OfServer)
        {
            // Otherwise a client would take the server for busy, and let the next one spend the same memory.
            fault.Trailers.Add(Faults.RetryPushback, "-1");
        }

        return fault;
    }
}
