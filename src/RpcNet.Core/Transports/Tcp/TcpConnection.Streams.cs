using System.Threading.Channels;
using RpcNet.Threading;

namespace RpcNet.Transports.Tcp;

internal sealed partial class TcpConnection
{
    private readonly Dictionary<long, TcpStream> _streams = [];
    private readonly LinkedList<TaskCompletionSource<TcpStream>>[] _opening = [[], []];
    private readonly long[] _openCredits;
    private readonly long[] _opened = new long[2];

    // The peer's limits on streams bound the queue.
    private readonly Channel<TcpStream> _inbound = Channel.CreateUnbounded<TcpStream>();

    /// <summary>The number of streams that the peer can open in all, by direction.</summary>
    private readonly long[] _inboundLimits;

    /// <summary>One more than the highest number among the peer's streams, by direction.</summary>
    private readonly long[] _seen = new long[2];

    /// <summary>Streams with lower numbers that haven't sent anything yet.</summary>
    private readonly HashSet<long> _skipped = [];

    public async ValueTask<ITransportStream> OpenStreamAsync(
        TransportStreamDirection direction, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        LinkedListNode<TaskCompletionSource<TcpStream>> opening;
        lock (Gate)
        {
            ThrowIfEnded();
            if (_openCredits[(int)direction] > 0)
            {
                return Open(direction);
            }

            opening = _opening[(int)direction].AddLast(
                new TaskCompletionSource<TcpStream>(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        var cancellation = cancellationToken.UnsafeRegister(
            static (state, token) =>
            {
                var (connection, waiting) = ((TcpConnection, LinkedListNode<TaskCompletionSource<TcpStream>>))state!;
                connection.CancelOpen(waiting, token);
            },
            (this, opening));
        await using (cancellation.ConfigureAwait(false))
        {
            return await opening.Value.Task.ConfigureAwait(false);
        }
    }

    public async ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ThrowIfEnded();
        TcpStream stream;
        try
        {
            stream = await _inbound.Reader.TakeAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            throw (await Closed.ConfigureAwait(false)).Again();
        }

        lock (Gate)
        {
            stream.IsTaken = true;
            if (stream.HasEnded)
            {
                GrantStream(stream.Direction);
            }
        }

        return stream;
    }

    internal void StreamEnded(TcpStream stream)
    {
        _streams.Remove(stream.Id);
        if (!stream.IsLocal && stream.IsTaken)
        {
            GrantStream(stream.Direction);
        }
    }

    private void GrantStream(TransportStreamDirection direction)
    {
        _inboundLimits[(int)direction]++;
        _streamsToGrant[(int)direction]++;
        WakeSender();
    }

    private TcpStream Open(TransportStreamDirection direction)
    {
        _openCredits[(int)direction]--;
        var stream = new TcpStream(this, StreamIds.Create(_opened[(int)direction]++, direction, _isClient), isLocal: true);
        _streams.Add(stream.Id, stream);
        return stream;
    }

    private void CancelOpen(LinkedListNode<TaskCompletionSource<TcpStream>> opening, CancellationToken token)
    {
        lock (Gate)
        {
            if (opening.List is { } list)
            {
                list.Remove(opening);
                opening.Value.SetCanceled(token);
            }
        }
    }

    private void ReceiveStreams(TransportStreamDirection direction, long count)
    {
        ref var credits = ref _openCredits[(int)direction];
        if (count > ErrorCodes.Largest - credits)
        {
            throw Failures.Violation("impossible credit for streams");
        }

        credits += count;
        while (credits > 0 && _opening[(int)direction].First is { } first)
        {
            _opening[(int)direction].RemoveFirst();
            first.Value.SetResult(Open(direction));
        }
    }

    /// <summary>
    /// Finds the stream of a frame. The peer's streams begin with their first frame. Returns null if the stream has ended, which the peer may not
    /// have known.
    /// </summary>
    private TcpStream? FindStream(long id)
    {
        if (_streams.TryGetValue(id, out var stream))
        {
            return stream;
        }

        var direction = StreamIds.DirectionOf(id);
        var number = StreamIds.NumberOf(id);
        if (StreamIds.IsByClient(id) == _isClient)
        {
            return number < _opened[(int)direction] ? null : throw Failures.Violation($"stream {id} isn't open");
        }

        if (number >= _inboundLimits[(int)direction])
        {
            throw Failures.Violation($"stream {id} is beyond the limit");
        }

        ref var seen = ref _seen[(int)direction];
        if (number < seen && !_skipped.Remove(id))
        {
            return null;
        }

        for (; seen <= number; seen++)
        {
            if (seen < number)
            {
                _skipped.Add(StreamIds.Create(seen, direction, !_isClient));
            }
        }

        stream = new TcpStream(this, id, isLocal: false);
        _streams.Add(id, stream);
        _inbound.Writer.TryWrite(stream);
        return stream;
    }

    private void EndStreams(TransportException why)
    {
        foreach (var opening in _opening)
        {
            foreach (var waiting in opening)
            {
                waiting.SetException(why.Again());
            }

            opening.Clear();
        }

        foreach (var stream in _streams.Values)
        {
            stream.ConnectionEnded(why);
        }

        _streams.Clear();
        _control.Clear();
        _urgent.Clear();
        _others.Clear();
        _inbound.Writer.TryComplete();
    }
}
