namespace RpcNet.Transports.Ngtcp2.Internal;

/// <summary>Connections or streams that wait to be accepted. One caller at a time may wait for the next one. Any thread.</summary>
internal sealed class AcceptQueue<T>
    where T : class
{
    private readonly Lock _gate = new();
    private readonly Queue<T> _items = new();
    private readonly OperationSource<T> _source = new();
    private TransportException? _closed;
    private bool _pending;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _items.Count;
            }
        }
    }

    /// <summary>Adds an item. Returns false if the queue is closed or has <paramref name="limit"/> items.</summary>
    public bool TryAdd(T item, int limit = int.MaxValue)
    {
        lock (_gate)
        {
            if (_closed is not null || _items.Count >= limit)
            {
                return false;
            }

            if (!_pending)
            {
                _items.Enqueue(item);
                return true;
            }

            _pending = false;
        }

        _source.SetResult(item);
        return true;
    }

    /// <summary>Fails the waiting caller and later ones, and returns the items that were not accepted.</summary>
    public List<T> Close(TransportException reason)
    {
        List<T> left;
        lock (_gate)
        {
            if (_closed is not null)
            {
                return [];
            }

            _closed = reason;
            left = [.. _items];
            _items.Clear();
            if (!_pending)
            {
                return left;
            }

            _pending = false;
        }

        _source.SetException(reason.Again());
        return left;
    }

    public ValueTask<T> TakeAsync(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<T>(cancellationToken);
        }

        short token;
        lock (_gate)
        {
            if (_pending)
            {
                throw new InvalidOperationException("Another accept is pending already.");
            }

            if (_items.TryDequeue(out var item))
            {
                return ValueTask.FromResult(item);
            }

            if (_closed is not null)
            {
                return ValueTask.FromException<T>(_closed.Again());
            }

            _pending = true;
            token = _source.Arm();
        }

        _source.Register(static (state, canceled) => ((AcceptQueue<T>)state!).Cancel(canceled), this, cancellationToken);
        return new ValueTask<T>(_source, token);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!_pending)
            {
                return;
            }

            _pending = false;
        }

        _source.SetException(new OperationCanceledException(cancellationToken));
    }
}
