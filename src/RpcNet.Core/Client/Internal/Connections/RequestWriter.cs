using RpcNet.Framing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>Writes the payload of a request.</summary>
internal static class RequestWriter
{
    /// <summary>Above this size, sending a request in vain costs more than the round trip for asking.</summary>
    private const int MaxUninvitedBytes = 64 * 1024;

    /// <summary>Appends a call's arguments, in the form that the server reads.</summary>
    /// <inheritdoc cref="PayloadCompression.Write"/>
    public static (int Length, FrameFlags Flags) Write<T>(
        ClientConnection connection, RpcMethod method, RpcMarshaller<T> marshaller, in T request,
        in CallSetup setup, PooledBufferWriter buffer, int maxBytes)
    {
        if (setup.Slot is { Mode: SlotMode.Ask })
        {
            return default;
        }

        var fitted = connection.Parameters.Fit(method, marshaller);
        var serializer = connection.SerializerOf(method);
        if (setup.Arguments is not MessageSnapshot<T> snapshot)
        {
            return connection.Compression.Write(fitted, serializer, buffer, request, maxBytes);
        }

        return snapshot.TryAppend(fitted, serializer, connection.Compression, buffer, maxBytes, out var written)
            ? written
            : connection.Compression.Write(fitted, serializer, buffer, snapshot.Copy, maxBytes);
    }

    /// <summary>Whether the request is sure to need a stream.</summary>
    public static bool IsLarge(ClientConnection connection, in CallSetup setup) =>
        setup.Arguments?.Bytes > connection.MaxInlineBytes && setup.Slot is not { Mode: SlotMode.Ask };

    /// <summary>Returns the bytes that a large call already has, so that it doesn't hold them twice; null if they don't fit.</summary>
    public static SerializedMessage? TryBorrow<T>(ClientConnection connection, RpcMethod method, RpcMarshaller<T> marshaller, in CallSetup setup)
    {
        if (!IsLarge(connection, setup) || setup.Arguments is not MessageSnapshot<T> snapshot)
        {
            return null;
        }

        var fitted = connection.Parameters.Fit(method, marshaller);
        return snapshot.TryLend(fitted, connection.SerializerOf(method), connection.Compression, connection.MessageLimit.Bytes);
    }

    /// <exception cref="RpcFaultException">The call must ask for a slot before it sends this many bytes.</exception>
    public static void ThrowIfUninvited(ClientConnection connection, RpcMethod method, in CallSetup setup, int bytes)
    {
        var isUninvited = setup.Slot is null or { OnlyAsks: false, IsInvited: false };
        if (bytes > MaxUninvitedBytes && isUninvited && connection.Peer.Slots?.Limits(method) == true)
        {
            throw SlotTickets.CreateFault("The call asks for a slot before it's sent.", new SlotTicket(SlotTickets.AskFirst));
        }
    }

    /// <summary>Returns what the caller gets when its stream of items can't be sent.</summary>
    public static Exception TranslateInputFailure(RpcMethod method, Exception e) => e switch
    {
        _ when e.IsOutOfMemory() => Faults.OutOfMemory(atServer: false, e),
        RpcSerializationException => new RpcFaultException(
            RpcStatusCode.InvalidArgument,
            RpcSerializationException.Explain(e, $"An item of {method.FullName} cannot be written"),
            innerException: e),
        _ => e,
    };
}
