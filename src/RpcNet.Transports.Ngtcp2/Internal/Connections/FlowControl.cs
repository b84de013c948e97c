using RpcNet.Memory;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Tells the peer how much it may send: on each stream, on all streams together, and how many streams it may open. The connection's
/// streams call it as the application reads. I/O thread only, except for <see cref="AddRead"/>.
/// </summary>
internal sealed class FlowControl(EndpointLoop loop, NativeConnection native, TransportConnectionOptions options, MemoryAccount memory)
{
    // The peer learns of it in a few steps for each window, since each step costs a frame.
    private readonly int _step = options.ConnectionReceiveWindow / 8;
    private StreamAllowance _bidirectional = new(options.MaxInboundBidirectionalStreams);
    private StreamAllowance _unidirectional = new(options.MaxInboundUnidirectionalStreams);
    private long _read;

    /// <summary>The memory for unread data of the bidirectional streams.</summary>
    public ReceiveBudget Budget { get; } = new(options, memory);

    /// <summary>Counts bytes that the application has read, for the next <see cref="ExtendByRead"/>. Any thread.</summary>
    /// <returns>Whether the peer should learn of it now.</returns>
    public bool AddRead(int bytes) => Interlocked.Add(ref _read, bytes) >= _step;

    /// <summary>Lets the peer send as much again as <see cref="AddRead"/> has counted.</summary>
    /// <returns>Whether the peer should learn of it now.</returns>
    public bool ExtendByRead()
    {
        if (Volatile.Read(ref _read) == 0)
        {
            return false;
        }

        var read = Interlocked.Exchange(ref _read, 0);
        NgApi.ExtendMaxOffset(native.Handle, (ulong)read);
        return read >= _step;
    }

    /// <summary>Lets the peer send <paramref name="bytes"/> more on all streams together.</summary>
    public void ExtendConnection(int bytes)
    {
        loop.AssertOwned();
        NgApi.ExtendMaxOffset(native.Handle, (ulong)bytes);
    }

    /// <summary>Lets the peer send <paramref name="bytes"/> more on one stream.</summary>
    public void ExtendStream(long streamId, int bytes)
    {
        loop.AssertOwned();
        _ = NgApi.ExtendMaxStreamOffset(native.Handle, streamId, (ulong)bytes);
    }

    /// <summary>The peer opened a stream.</summary>
    public void OnStreamOpened(long id, bool bidirectional) =>
        AllowStreams(bidirectional, (bidirectional ? ref _bidirectional : ref _unidirectional).Open(id >> 2));

    /// <summary>Lets the peer open another stream in place of one that's done.</summary>
    /// <returns>Whether the peer should learn of it now.</returns>
    public bool ReplaceStream(bool bidirectional) =>
        AllowStreams(bidirectional, (bidirectional ? ref _bidirectional : ref _unidirectional).Replace());

    private bool AllowStreams(bool bidirectional, int count)
    {
        if (count == 0 || !native.Exists)
        {
            return false;
        }

        if (bidirectional)
        {
            NgApi.ExtendMaxStreamsBidirectional(native.Handle, (nuint)count);
        }
        else
        {
            NgApi.ExtendMaxStreamsUnidirectional(native.Handle, (nuint)count);
        }

        return true;
    }
}
