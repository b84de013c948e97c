namespace RpcNet;

/// <summary>Takes the bytes of a call's chunks. One read at a time; closing is possible at any time and from any thread.</summary>
internal sealed class ChunkReader
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closed = new();
    private readonly IAsyncEnumerator<RpcStreamChunk> _chunks;
    private readonly CancellationToken _callToken;
    private readonly CancellationTokenRegistration _registration;

    /// <summary>The request for the next chunk. After the end or a failure it stays, so every later read has the same outcome.</summary>
    private Task<RpcStreamChunk?>? _next;
    private Task? _closing;
    private int _offset;

    /// <param name="callToken">Ends the call even while nobody reads.</param>
    public ChunkReader(IAsyncEnumerable<RpcStreamChunk> chunks, CancellationToken callToken)
    {
        _chunks = chunks.GetAsyncEnumerator(_closed.Token);
        _callToken = callToken;
        _registration = callToken.UnsafeRegister(static reader => ((ChunkReader)reader!).CloseAsync(), this);
    }

    /// <summary>Returns the current chunk, or null at the end. Cancelling loses no data.</summary>
    public async ValueTask<RpcStreamChunk?> PeekAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Task<RpcStreamChunk?> next;
        lock (_gate)
        {
            ThrowIfClosed();
            next = _next ??= MoveNextAsync();
        }

        try
        {
            return await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Closing can cancel the read before it has stored its task.
            lock (_gate)
            {
                ThrowIfClosed();
            }

            throw;
        }
    }

    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (await PeekAsync(cancellationToken).ConfigureAwait(false) is { } chunk)
        {
            lock (_gate)
            {
                ThrowIfClosed();
                var rest = chunk.Bytes[_offset..];
                if (!rest.IsEmpty)
                {
                    var count = Math.Min(rest.Length, buffer.Length);
                    rest[..count].CopyTo(buffer);
                    _offset += count;
                    return count;
                }

                chunk.Release();
                (_next, _offset) = (null, 0);
            }
        }

        return 0;
    }

    /// <summary>Ends the enumeration, and with it a read that is waiting.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            return _closing ??= EndAsync(_next);
        }
    }

    private async Task<RpcStreamChunk?> MoveNextAsync()
    {
        var hasChunk = false;
        try
        {
            hasChunk = await _chunks.MoveNextAsync().ConfigureAwait(false);
            return hasChunk ? _chunks.Current : null;
        }
        finally
        {
            if (!hasChunk)
            {
                _registration.Unregister();
            }
        }
    }

    private async Task EndAsync(Task? next)
    {
        _registration.Unregister();

        // Leaves the lock, and the thread that cancels. A failed call has nothing left to run, and its deadline mustn't need the pool.
        var hasFailed = next is { IsFaulted: true };
        await Task.CompletedTask.ConfigureAwait(hasFailed ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
        if (next is { IsCompleted: false })
        {
            await _closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // An enumerator must not be disposed while MoveNextAsync is running.
        await (next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _chunks.DisposeAsync().ConfigureAwait(false);
        _closed.Dispose();
    }

    private void ThrowIfClosed()
    {
        _callToken.ThrowIfCancellationRequested();
        if (_closing is not null)
        {
            throw new ObjectDisposedException(nameof(Stream), "The stream was disposed, or the handler that received it has returned.");
        }
    }
}
