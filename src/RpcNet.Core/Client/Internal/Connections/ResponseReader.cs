using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>Reads the parts of a response that all kinds of calls have.</summary>
internal static class ResponseReader
{
    /// <exception cref="RpcFaultException">Internal; the server's extension can't be read.</exception>
    public static FrameExtension ReadExtension(ReadOnlyMemory<byte> extension)
    {
        try
        {
            return FrameExtension.Read(extension);
        }
        catch (RpcProtocolException e)
        {
            throw new RpcFaultException(RpcStatusCode.Internal, $"The server's response cannot be read: {e.Message}", innerException: e);
        }
    }

    /// <exception cref="RpcFaultException">
    /// Internal: the server's response can't be read. ResourceExhausted: it decompresses to more than this side allows, or memory runs out.
    /// </exception>
    public static T ReadMessage<T>(
        RpcMarshaller<T> marshaller, ClientConnection connection, FrameFlags flags, ReadOnlyMemory<byte> payload, RpcMethod method)
    {
        try
        {
            return connection.Compression.Read(marshaller, connection.SerializerOf(method), payload, flags, connection.Limits.MessageBytes);
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            throw Faults.OutOfMemory(atServer: false, e);
        }
        catch (RpcSerializationException e)
        {
            throw new RpcFaultException(
                RpcStatusCode.Internal, RpcSerializationException.Explain(e, $"The response of {method.FullName} cannot be read"), innerException: e);
        }
    }
}
