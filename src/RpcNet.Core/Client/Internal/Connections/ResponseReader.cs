using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Messages;
using RpcNet.Queues;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>Reads the parts of a response that all kinds of calls have, within the client's limits. Immutable, so any thread may use it.</summary>
internal sealed class ResponseReader(NegotiatedSettings settings, RpcChannelOptions options, MemoryAccount memory)
{
    /// <summary>The account that the buffers of responses count against.</summary>
    public MemoryAccount Memory => memory;

    public FrameReader CreateFrameReader(ITransportStream stream, CallMemory callMemory) =>
        new(stream, options.Limits.MetadataBytes, options.Limits.MessageBytes) { Memory = callMemory };

    /// <exception cref="RpcFaultException">Internal; the server's extension can't be read.</exception>
    public static FrameExtension ReadExtension(ReadOnlyMemory<byte> extension)
    {
        try
        {
            return FrameExtension.Read(extension);
        }
        catch (RpcProtocolException e)
        {
            throw Faults.BadResponse(RpcStatusCode.Internal, $"The server's response cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Returns null unless a FAULT only tells the call to wait, or to ask in another way.</summary>
    /// <param name="sent">What the request has said about its slot.</param>
    public static SlotTicket? ReadTicket(in FrameHeader header, in FrameExtension extension, SlotRequest? sent)
    {
        var isIssued = extension is { Ticket: < SlotTickets.None, Slot: not null };
        var needsArguments = extension.Ticket == SlotTickets.NeedsArguments && sent is { OnlyAsks: true };
        var hasRun = !header.Flags.HasFlag(FrameFlags.NotExecuted);
        return (isIssued || needsArguments) && !hasRun ? SlotTicket.Read(extension.Ticket, extension.Slot) : null;
    }

    /// <summary>Returns what the caller gets for any other FAULT.</summary>
    public RpcFaultException ReadFault(RpcMethod method, in FrameHeader header, in FrameExtension extension)
    {
        var fault = Faults.ToException(header, extension);
        try
        {
            using var limit = new AllocationLimit(settings.OwnMessageLimit.ObjectBytes);
            return DeclaredErrors.Restore(method, fault, options.SerializerOf(method));
        }
        catch (ExpansionException)
        {
            return DeclaredErrors.Unreadable(fault, settings.OwnMessageLimit.CreateExpansionFault());
        }
    }

    /// <summary>Reads an item of a stream. Its objects count instead of its frame, which is invalid afterwards.</summary>
    /// <inheritdoc cref="ReadMessage"/>
    public T ReadItem<T>(RpcMarshaller<T> marshaller, FrameReader reader, in Frame frame, RpcMethod method, ref long itemBytes)
    {
        var size = new ObjectSize(frame.Payload.Length, frame.Header.Flags.HasFlag(FrameFlags.Compressed));
        var item = ReadMessage(marshaller, frame.Header.Flags, frame.Payload, method);
        if (!frame.Extension.IsEmpty && item is RpcStreamChunk first)
        {
            first.Info = ReadExtension(frame.Extension).Stream;
        }

        reader.Memory!.Set(ref itemBytes, size.Of(item));
        if (itemBytes > 0 && PayloadCompression.CopiesPayload(marshaller, options.SerializerOf(method)))
        {
            reader.Trim();
        }

        return item;
    }

    /// <exception cref="RpcFaultException">
    /// Internal: the server's response can't be read. ResourceExhausted: it expands to more than this side allows, or memory runs out.
    /// </exception>
    public T ReadMessage<T>(RpcMarshaller<T> marshaller, FrameFlags flags, ReadOnlyMemory<byte> payload, RpcMethod method)
    {
        try
        {
            var limit = settings.OwnMessageLimit;
            return settings.Compression.Read(marshaller, options.SerializerOf(method), payload, flags, limit.Bytes, limit);
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            throw Faults.OutOfMemory(atServer: false, e);
        }
        catch (RpcSerializationException e)
        {
            throw Faults.BadResponse(
                RpcStatusCode.Internal, RpcSerializationException.Explain(e, $"The response of {method.FullName} cannot be read"), e);
        }
    }

    /// <summary>
    /// Creates the fault for a stream that the server reset. The error code replaces the FAULT that the server couldn't send.
    /// </summary>
    public static RpcFaultException CreateAbortedFault(RpcMethod method, TransportException e)
    {
        var status = e.ApplicationErrorCode switch
        {
            RpcErrorCode.Cancelled => RpcStatusCode.Cancelled,
            RpcErrorCode.DeadlineExceeded => RpcStatusCode.DeadlineExceeded,
            RpcErrorCode.Unauthorized => RpcStatusCode.Unauthenticated,
            RpcErrorCode.LimitExceeded => RpcStatusCode.ResourceExhausted,
            RpcErrorCode.ProtocolViolation or RpcErrorCode.InternalError => RpcStatusCode.Internal,
            _ => RpcStatusCode.Unavailable,
        };
        return Faults.BadResponse(status, $"The server aborted {method.FullName} (code {e.ApplicationErrorCode}).", e);
    }
}
