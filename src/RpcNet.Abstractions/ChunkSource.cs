using System.IO.IsolatedStorage;

namespace RpcNet;

/// <summary>Reads a stream as chunks, as fast as they're requested. Doesn't dispose the stream.</summary>
/// <remarks>If the stream can seek, each enumeration starts where the first one did, as soon as the one before it has ended.</remarks>
internal sealed class ChunkSource(Stream stream) : IAsyncEnumerable<RpcStreamChunk>, IStreamInput
{
    public const int ChunkBytes = 64 * 1024;

    private Task? _lastEnumeration;
    private bool _isMeasured;

    /// <summary>Null unless the stream can seek.</summary>
    private long? _start;
    private long? _length;
    private long _unsent = long.MaxValue;

    /// <summary>The bytes that the current enumeration has read.</summary>
    private long _read;

    public StreamInfo? Info
    {
        get
        {
            Measure();
            var file = stream as RpcFile;
            var info = new StreamInfo(_length, file?.Name, file?.ContentType);
            return _length is not null || info.IsStated ? info : null;
        }
    }

    public bool CanRepeat => _start is not null;

    /// <summary>Any other stream may keep its bytes in memory, even the result of a call, whose handler can be in this process.</summary>
    public bool IsFile => Unwrap(stream) is FileStream;

    /// <summary>Whether the application has given the length. A file's own length can change, or be a mere estimate.</summary>
    private bool HasStatedLength => _start is null && stream is RpcFile { HasStatedLength: true };

    public async IAsyncEnumerator<RpcStreamChunk> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        RpcStreamChunk? chunk = null;
        try
        {
            var earlier = Interlocked.Exchange(ref _lastEnumeration, ended.Task);
            if (earlier is not null)
            {
                await RewindAsync(earlier, cancellationToken).ConfigureAwait(false);
            }

            // The receiver needn't wait for the first byte to learn that there is a stream.
            Measure();
            _read = 0;
            yield return new RpcStreamChunk(default) { Source = this };
            var buffer = BufferPool.Rent(ChunkBytes);
            while (await ReadAsync(buffer, _unsent, cancellationToken).ConfigureAwait(false) is > 0 and var length)
            {
                _unsent -= length;
                _read += length;
                yield return chunk = new RpcStreamChunk(buffer.AsMemory(0, length));
                chunk.Release();
                cancellationToken.ThrowIfCancellationRequested();
            }

            // After a failure the buffer isn't reused, because a cancelled read might still write to it.
            BufferPool.Return(buffer);
            if (earlier is not null && _read < _length)
            {
                throw CreateRewindFault(cause: null);
            }

            if (HasStatedLength && _read < _length)
            {
                throw new EndOfStreamException($"The RpcFile has a length of {_length} bytes, but its stream has ended after {_read}.");
            }
        }
        finally
        {
            chunk?.Release();
            ended.SetResult();
        }
    }

    /// <summary>Limits the chunks after the first one to a range, if the stream can seek. Returns what the receiver must know.</summary>
    public StreamInfo? Select(StreamRange range)
    {
        // The files of /proc have content, but say that their length is 0.
        if (_start is not { } start || _length is not (> 0 and var length))
        {
            return Info;
        }

        var skip = Math.Min(range.Skip, length);
        if (skip > 0)
        {
            stream.Position = start + skip;
        }

        _unsent = range.Count ?? long.MaxValue;

        // A file may grow while it's sent. Any other stream that exceeds its length has stated a wrong one, and must not be cut.
        if (IsFile)
        {
            _unsent = Math.Min(_unsent, length - skip);
        }

        return Info! with { HasRange = true };
    }

    /// <summary>Takes the first bytes out of the chunks after the first one, and gives them to an action instead.</summary>
    public async ValueTask SkipAsync(long count, Action<ReadOnlySpan<byte>> onBytes, CancellationToken cancellationToken)
    {
        var buffer = BufferPool.Rent(ChunkBytes);
        var end = Math.Min(count, _unsent);
        while (await ReadAsync(buffer, end - _read, cancellationToken).ConfigureAwait(false) is > 0 and var length)
        {
            _unsent -= length;
            _read += length;
            onBytes(buffer.AsSpan(0, length));
            cancellationToken.ThrowIfCancellationRequested();
        }

        BufferPool.Return(buffer);
    }

    /// <inheritdoc cref="StreamInfo.Version"/>
    public long? FindVersion() => Unwrap(stream) switch
    {
        ReceivedStream received => received.Version,

        // It doesn't give out its handle.
        IsolatedStorageFileStream => null,
        FileStream file when _length > 0 => File.GetLastWriteTimeUtc(file.SafeFileHandle).Ticks ^ (_start + _length),
        _ => null,
    };

    private static Stream Unwrap(Stream stream) => stream is RpcFile file ? Unwrap(file.Content) : stream;

    private static RpcFaultException CreateRewindFault(Exception? cause) =>
        new(RpcStatusCode.Unavailable, "The call had to be sent again, but its Stream didn't seek back.", innerException: cause)
        {
            Origin = FaultOrigin.Local,
        };

    private ValueTask<int> ReadAsync(byte[] buffer, long most, CancellationToken cancellationToken) =>
        most == 0 ? new(0) : stream.ReadAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, most)), cancellationToken);

    private async Task RewindAsync(Task earlier, CancellationToken cancellationToken)
    {
        if (_start is not { } start)
        {
            throw new InvalidOperationException("The Stream was already read and can't seek, so the call can't be sent again.");
        }

        // A read that has ignored its cancellation would move the position again.
        await earlier.ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            stream.Position = start;
        }
        catch (Exception e) when (e is NotSupportedException or NotImplementedException)
        {
            throw CreateRewindFault(e);
        }
    }

    private void Measure()
    {
        if (_isMeasured)
        {
            return;
        }

        _isMeasured = true;
        _length = (stream as RpcFile)?.Remaining;
        if (!stream.CanSeek)
        {
            return;
        }

        try
        {
            var start = stream.Position;
            _length = Math.Max(0, stream.Length - start);
            _start = start;
        }
        catch (Exception e) when (e is NotSupportedException or NotImplementedException)
        {
            // Wrappers often pass CanSeek on, and implement only reading.
        }
    }
}
