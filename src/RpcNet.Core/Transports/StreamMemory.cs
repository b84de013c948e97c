using RpcNet.Memory;

namespace RpcNet.Transports;

/// <summary>What an engine does with a stream when memory is short. The connection goes on.</summary>
internal static class StreamMemory
{
    /// <summary>LIMIT_EXCEEDED of rpcnet/1, which a client reports as ResourceExhausted.</summary>
    public const long ErrorCode = 3;

    /// <summary>The request of a small call.</summary>
    private const int SparedCallBytes = 16 << 10;

    /// <summary>A lane or a relay carries many calls. Its reader only falls this far behind if a peer has stopped reading.</summary>
    private const int SparedSharedBytes = 256 << 10;

    /// <summary>The first window of a stream.</summary>
    private const int FirstFlightBytes = 64 << 10;

    private const int SmallestSendBuffer = 16 << 10;

    /// <summary>Lets tests fail a buffer that an engine doesn't get from <see cref="BufferPool"/>.</summary>
    public static void OnAllocating(int size) => BufferPool.Allocating?.Invoke(size);

    /// <summary>Whether the peer has given up the stream for lack of memory, or at another limit.</summary>
    public static bool IsDroppedByPeer(TransportException e) =>
        e is { Error: TransportError.StreamAborted, ApplicationErrorCode: ErrorCode };

    /// <summary>Returns the size that a stream's send buffer may have now.</summary>
    /// <param name="inFlight">What the buffer keeps for the peer's acknowledgement. It may double, so the speed doesn't suffer.</param>
    public static long LimitSendBuffer(MemoryAccount connection, long size, long inFlight)
    {
        if (!connection.Budget.IsTight)
        {
            return size;
        }

        var mustShrink = connection.Budget.IsExhausted() && !connection.IsLight;
        return Math.Min(size, mustShrink ? SmallestSendBuffer : FirstFlightBytes + (2 * inFlight));
    }

    /// <summary>Whether a stream with this much unread data must fail. A window that was granted can't be taken back.</summary>
    /// <param name="readsInline">See <see cref="ITransportStream.AllowInlineReads"/>.</param>
    public static bool MustDrop(MemoryAccount connection, long unread, bool isBidirectional, bool readsInline)
    {
        // RpcNet reads the other unidirectional streams at once.
        var holdsMuch = readsInline ? unread > SparedSharedBytes : isBidirectional && unread > SparedCallBytes;
        return holdsMuch && connection.Budget.IsExhausted(unread) && !connection.IsLight;
    }

    /// <param name="cause">Null after <see cref="MustDrop"/>.</param>
    public static TransportException CreateFailure(OutOfMemoryException? cause = null) => new(
        TransportError.Internal,
        "This process has no memory for the stream's data.",
        innerException: cause ?? (Exception)new MemoryExhaustedException());
}
