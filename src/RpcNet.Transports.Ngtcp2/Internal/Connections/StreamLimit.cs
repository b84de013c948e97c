namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>The peer's limit for streams of one direction, and the callers that wait for it to rise. Guarded by the lock for opening.</summary>
internal sealed class StreamLimit
{
    private readonly Lock _gate;
    private readonly Func<long, Stream> _create;
    private long _next;
    private long _max;
    private LinkedList<OpenWaiter>? _waiters;

    public StreamLimit(Lock gate, Func<long, Stream> create)
    {
        _gate = gate;
        _create = create;
    }

    /// <summary>Opens a stream; null when the limit is reached.</summary>
    public Stream? TryOpen() => _next < _max && _waiters is not { Count: > 0 } ? _create(_next++) : null;

    public OpenWaiter Wait()
    {
        var waiter = new OpenWaiter(_gate);
        (_waiters ??= []).AddLast(waiter.Place);
        return waiter;
    }

    /// <summary>The peer allows <paramref name="max"/> streams in all.</summary>
    public void Extend(long max)
    {
        lock (_gate)
        {
            _max = Math.Max(_max, max);
            while (_next < _max && _waiters?.First is { } first)
            {
                _waiters.Remove(first);
                first.Value.Source.SetResult(_create(_next++));
            }
        }
    }

    public void Fail(TransportException reason)
    {
        lock (_gate)
        {
            while (_waiters?.First is { } first)
            {
                _waiters.Remove(first);
                first.Value.Source.SetException(reason.Again());
            }
        }
    }
}

/// <summary>A caller that waits to open a stream. It is completed by the code that removes it from the list.</summary>
internal sealed class OpenWaiter
{
    private readonly Lock _gate;

    public OpenWaiter(Lock gate)
    {
        _gate = gate;
        Place = new LinkedListNode<OpenWaiter>(this);
    }

    /// <summary>Its place in the list of waiting callers.</summary>
    public LinkedListNode<OpenWaiter> Place { get; }

    public TaskCompletionSource<ITransportStream> Source { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async ValueTask<ITransportStream> WaitAsync(CancellationToken cancellationToken)
    {
        using var registration = cancellationToken.UnsafeRegister(
            static (waiter, token) => ((OpenWaiter)waiter!).Cancel(token), this);
        return await Source.Task.ConfigureAwait(false);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (Place.List is not { } waiting)
            {
                return;
            }

            waiting.Remove(Place);
        }

        Source.SetCanceled(cancellationToken);
    }
}
