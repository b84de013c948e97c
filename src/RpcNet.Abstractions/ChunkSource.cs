namespace RpcNet;

/// <summary>Reads a stream as chunks, as fast as they're requested. Null has no chunks. Doesn't dispose the stream.</summary>
internal sealed class ChunkSource(Stream? stream) : IAsyncEnumerable<RpcStreamChunk>
{
    public const int ChunkBytes = 64 * 1024;

    private int _enumerations;

    public async IAsyncEnumerator<RpcStreamChunk> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        if (stream is null)
        {
            yield break;
        }

        if (Interlocked.Increment(ref _enumerations) > 1)
        {
            throw new InvalidOperationException("The Stream was already read, so the call can't be sent again. Rewind the stream and make a new call.");
        }

        // The receiver needn't wait for the first byte to learn that there is a stream.
        yield return new RpcStreamChunk(default);
        var buffer = BufferPool.Rent(ChunkBytes);
        RpcStreamChunk? chunk = null;
        try
        {
            while (await stream.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var length)
            {
                yield return chunk = new RpcStreamChunk(buffer.AsMemory(0, length));
                chunk.Release();
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            chunk?.Release();
        }

        // After a failure the buffer isn't reused, because a cancelled read might still write to it.
        BufferPool.Return(buffer);
    }
}
