namespace RpcNet.AspNetCore.Services;

/// <summary>
/// Passes on the body of an upload as it arrives, and keeps a copy, so that the call can be sent to another worker. If there's no room
/// for the copy, the upload goes on without it.
/// </summary>
/// <remarks>Enumerations take turns. A cancelled one loses no bytes.</remarks>
internal sealed class UploadCopy(IAsyncEnumerable<RpcStreamChunk> body, StreamInfo info, UploadCopies copies)
    : IAsyncEnumerable<RpcStreamChunk>, IStreamInput
{
    private readonly SemaphoreSlim _turn = new(1); // Without a wait handle, it needn't be disposed.
    private readonly IAsyncEnumerator<RpcStreamChunk> _body = body.GetAsyncEnumerator(CancellationToken.None);

    /// <summary>The read of the body that no enumeration has taken yet. After the end or a failure it stays.</summary>
    private Task<bool>? _next;
    private Stream? _copy;
    private long _reserved;
    private volatile bool _isDropped;

    public StreamInfo Info => info;

    public bool CanRepeat => !_isDropped;

    public async IAsyncEnumerator<RpcStreamChunk> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_isDropped)
            {
                throw new RpcFaultException(RpcStatusCode.Unavailable, "The upload can't be sent again, because it has no copy.");
            }

            _copy?.Position = 0;
            await foreach (var chunk in new ChunkSource(_copy ?? Stream.Null).WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                yield return chunk;
            }

            while (await (_next ??= _body.MoveNextAsync().AsTask()).WaitAsync(cancellationToken).ConfigureAwait(false))
            {
                _next = null;
                if (!_body.Current.Bytes.IsEmpty)
                {
                    await KeepAsync(_body.Current.Bytes).ConfigureAwait(false);
                    yield return _body.Current;
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Call it when the call has ended, and the body can't be read any more.</summary>
    public async ValueTask EndAsync()
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        Drop();
        await (_next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _body.DisposeAsync().ConfigureAwait(false);
    }

    private async ValueTask KeepAsync(ReadOnlyMemory<byte> bytes)
    {
        if (_isDropped)
        {
            return;
        }

        try
        {
            // A stated length is checked first, so that a huge upload doesn't take the room of the others in vain.
            UploadCopies.Reserve(bytes.Length, wholeBytes: info.Length ?? 0);
            _reserved += bytes.Length;
            _copy ??= UploadCopies.Create(info.Length);
            await _copy.WriteAsync(bytes, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            copies.LogDropped(e);
            Drop();
        }
    }

    private void Drop()
    {
        _isDropped = true;
        UploadCopies.Release(_reserved);
        _reserved = 0;
        _copy?.Dispose();
        _copy = null;
    }
}
