using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Testing.InMemory;

/// <summary>
/// Opens, finds and accepts the streams at one end of a connection. It owns their table, and the streams that wait to be
/// accepted. The asynchronous methods take the connection's lock. Callers of the others hold it.
/// </summary>
internal sealed class InMemoryStreams
{
    private readonly InMemoryStreamContext _context;
    private readonly StreamTable<InMemoryStream> _table;
    private readonly Queue<InMemoryStream> _inbound = [];
    private Waiter<InMemoryStream>? _accepting;

    public InMemoryStreams(InMemoryStreamContext context, bool isClient, TransportConnectionOptions peer)
    {
        _context = context;
        _table = new(context.Gate, isClient, (id, direction, isLocal) => new InMemoryStream(context, this, id, direction, isLocal));
        _table.AddCredit(TransportStreamDirection.Bidirectional, peer.MaxInboundBidirectionalStreams);
        _table.AddCredit(TransportStreamDirection.Unidirectional, peer.MaxInboundUnidirectionalStreams);
    }

    public async ValueTask<ITransportStream> OpenAsync(TransportStreamDirection direction, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Waiter<InMemoryStream> opening;
        LinkedListNode<IWaiter<InMemoryStream>> place;
        lock (_context.Gate)
        {
            if (_table.TryOpen(direction) is { } stream)
            {
                return stream;
            }

            opening = new Waiter<InMemoryStream>(_context.Network);
            place = _table.WaitToOpen(direction, opening);
        }

        using (_table.CancelWith(place, cancellationToken))
        {
            return await opening.WaitAsync().ConfigureAwait(false);
        }
    }

    public async ValueTask<ITransportStream> AcceptAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Waiter<InMemoryStream> accepting;
        lock (_context.Gate)
        {
            _table.ThrowIfEnded();
            if (_accepting is not null)
            {
                throw new InvalidOperationException("Another accept is pending.");
            }

            if (_inbound.TryDequeue(out var waiting))
            {
                Taken(waiting);
                return waiting;
            }

            accepting = _accepting = new Waiter<InMemoryStream>(_context.Network);
        }

        using (cancellationToken.UnsafeRegister((_, token) => CancelAccept(accepting, token), state: null))
        {
            return await accepting.WaitAsync().ConfigureAwait(false);
        }
    }

    public void OnEnded(InMemoryStream stream)
    {
        _table.Remove(stream.Id);
        if (!stream.IsLocal && stream.IsTaken)
        {
            _context.Out.Send(new Message(MessageKind.StreamsCredit, 0, (long)stream.Direction));
        }
    }

    public void ReceiveCredit(TransportStreamDirection direction) => _table.AddCredit(direction, 1);

    /// <summary>
    /// Finds the stream of a message. The peer's streams begin with their first one. Returns null if the stream has
    /// ended.
    /// </summary>
    public InMemoryStream? Find(long id)
    {
        if (_table.Find(id) is { } known)
        {
            return known;
        }

        var stream = _table.IsLocal(id) ? null : _table.TryAddInbound(id);
        if (stream is null)
        {
            return null;
        }

        if (_accepting is { } accepting)
        {
            _accepting = null;
            Taken(stream);
            accepting.TrySetResult(stream);
        }
        else
        {
            _inbound.Enqueue(stream);
        }

        return stream;
    }

    public void End(TransportException why)
    {
        _table.EndOpening(why);
        _accepting?.TrySetException(why.Again());
        _accepting = null;
        foreach (var stream in _table.Streams)
        {
            stream.ConnectionEnded(why);
        }

        _table.Clear();
        _inbound.Clear();
    }

    private void CancelAccept(Waiter<InMemoryStream> accepting, CancellationToken token)
    {
        lock (_context.Gate)
        {
            if (_accepting == accepting)
            {
                _accepting = null;
                accepting.TrySetCanceled(token);
            }
        }
    }

    private void Taken(InMemoryStream stream)
    {
        stream.IsTaken = true;
        if (stream.HasEnded)
        {
            _context.Out.Send(new Message(MessageKind.StreamsCredit, 0, (long)stream.Direction));
        }
    }
}
