using System.Threading.Channels;
using RpcNet.Threading;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Opens, finds and accepts the streams of a connection. It owns their table, the streams that wait to be accepted, and the
/// limits on the peer's streams. The asynchronous methods take the connection's lock. Callers of the others hold it.
/// </summary>
internal sealed class TcpStreams
{
    private readonly StreamContext _context;
    private readonly StreamTable _table;
    private readonly Task<TransportException> _closed;

    // The peer's limits on streams bound the queue.
    private readonly Channel<TcpStream> _inbound = Channel.CreateUnbounded<TcpStream>();

    /// <summary>The number of streams that the peer can open in all, by direction.</summary>
    private readonly long[] _inboundLimits;

    public TcpStreams(
        StreamContext context, bool isClient, TransportConnectionOptions options, PeerSettings peer, Task<TransportException> closed)
    {
        _context = context;
        _closed = closed;
        _inboundLimits = [options.MaxInboundBidirectionalStreams, options.MaxInboundUnidirectionalStreams];
        _table = new StreamTable(context.Gate, isClient, Create);
        _table.AddCredit(TransportStreamDirection.Bidirectional, peer.BidirectionalStreams);
        _table.AddCredit(TransportStreamDirection.Unidirectional, peer.UnidirectionalStreams);
    }

    public async ValueTask<ITransportStream> OpenAsync(TransportStreamDirection direction, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        LinkedListNode<TaskCompletionSource<TcpStream>> place;
        lock (_context.Gate)
        {
            if (_table.TryOpen(direction) is { } stream)
            {
                return stream;
            }

            place = _table.WaitToOpen(direction);
        }

        await using (_table.CancelWith(place, cancellationToken).ConfigureAwait(false))
        {
            return await place.Value.Task.ConfigureAwait(false);
        }
    }

    public async ValueTask<ITransportStream> AcceptAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _table.ThrowIfEnded();
        TcpStream stream;
        try
        {
            stream = await _inbound.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            throw (await _closed.ConfigureAwait(false)).Again();
        }

        lock (_context.Gate)
        {
            stream.OnAccepted();
        }

        return stream;
    }

    /// <summary>
    /// Finds the stream of a frame. The peer's streams begin with their first frame. Returns null if the stream has ended,
    /// which the peer may not have known.
    /// </summary>
    public TcpStream? Find(long id)
    {
        if (_table.Find(id) is { } known)
        {
            return known;
        }

        if (_table.IsLocal(id))
        {
            return _table.WasOpened(id) ? null : throw Failures.Violation($"stream {id} isn't open");
        }

        if (StreamIds.NumberOf(id) >= _inboundLimits[(int)StreamIds.DirectionOf(id)])
        {
            throw Failures.Violation($"stream {id} is beyond the limit");
        }

        var stream = _table.TryAddInbound(id);
        if (stream is not null)
        {
            _inbound.Writer.TryWrite(stream);
        }

        return stream;
    }

    public void ReceiveCredit(TransportStreamDirection direction, long count) => _table.AddCredit(direction, count);

    public void Remove(long id) => _table.Remove(id);

    /// <summary>Lets the peer open another stream.</summary>
    public void GrantStream(TransportStreamDirection direction)
    {
        _inboundLimits[(int)direction]++;
        _context.Sender.GrantStream(direction);
    }

    public void End(TransportException why)
    {
        _table.EndOpening(why);
        foreach (var stream in _table.Streams)
        {
            stream.Sending.Fail(why);
            stream.Receiving.Fail(why);
        }

        _table.Clear();
        _inbound.Writer.TryComplete();
    }

    private TcpStream Create(long id, TransportStreamDirection direction, bool isLocal) =>
        new(new StreamControl(id, direction, isLocal, _context, this));
}
