namespace RpcNet.Client.Internal;

/// <summary>A response stream whose first read has begun, so that its call is under way. It can be enumerated once.</summary>
internal sealed class StartedStream<T> : IAsyncEnumerable<T>, IAsyncEnumerator<T>
{
    private readonly CancellationTokenSource _stop;
    private readonly IAsyncEnumerator<T> _items;
    private CancellationTokenRegistration _link;
    private bool _isEnumerated;
    private bool _hasReadFirst;
    private bool _isDisposed;

    public StartedStream(IAsyncEnumerable<T> items, CancellationToken cancellationToken)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _items = items.GetAsyncEnumerator(_stop.Token);
        First = _items.MoveNextAsync().AsTask();
    }

    public Task<bool> First { get; }

    public T Current => _items.Current;

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _isEnumerated, true) || _isDisposed)
        {
            throw new InvalidOperationException("A response stream can be read only once, during its call. To reuse its items, copy them to a list.");
        }

        _link = cancellationToken.UnsafeRegister(static stop => ((CancellationTokenSource)stop!).Cancel(), _stop);
        return this;
    }

    public ValueTask<bool> MoveNextAsync()
    {
        if (_hasReadFirst)
        {
            return _items.MoveNextAsync();
        }

        _hasReadFirst = true;
        return new(First);
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
        {
            return;
        }

        // An enumerator can't be disposed while it's reading.
        if (!First.IsCompleted)
        {
            await _stop.CancelAsync().ConfigureAwait(false);
        }

        await ((Task)First).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _items.DisposeAsync().ConfigureAwait(false);
        await _link.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }
}
