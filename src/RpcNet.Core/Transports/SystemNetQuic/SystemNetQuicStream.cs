using System.Net.Quic;
using System.Runtime.Versioning;

namespace RpcNet.Transports.SystemNetQuic;

[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class SystemNetQuicStream : ITransportStream
{
    // msquic buffers a write of any size if its send buffer has room, so only small writes are ever delayed.
    private const int LargestWrite = 64 * 1024;

    // What a stream with unread data can hold: 64 KiB in .NET, and a window in msquic that has doubled once.
    private const int UnreadBytes = 192 * 1024;

    private readonly SystemNetQuicConnection _connection;
    private readonly QuicStream _native;
    private readonly Lock _gate = new();
    private Task? _readable;
    private long _unread;
    private bool _isReading;
    private volatile bool _readsInline;
    private volatile TransportException? _readFailure;
    private Task? _writesClosed;
    private bool _finSent;
    private bool _disposed;
    private volatile bool _readAborted;
    private volatile bool _writeAborted;

    public SystemNetQuicStream(SystemNetQuicConnection connection, QuicStream native)
    {
        _connection = connection;
        _native = native;
        Id = native.Id;
        CanRead = native.CanRead;
        CanWrite = native.CanWrite;
    }

    public long Id { get; }

    public bool CanRead { get; }

    public bool CanWrite { get; }

    public Task WritesClosed
    {
        get
        {
            lock (_gate)
            {
                return _writesClosed ??= CanWrite ? Observed(ObserveWritesClosedAsync()) : Task.CompletedTask;
            }
        }
    }

    public void AllowInlineReads() => _readsInline = true;

    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!CanRead)
        {
            throw new InvalidOperationException($"Stream {Id} can't be read on this side.");
        }

        cancellationToken.ThrowIfCancellationRequested();
        if (_readFailure is { } failure)
        {
            throw failure.Again();
        }

        ThrowIfAborted(_readAborted, "Reading");
        try
        {
            if (buffer.IsEmpty)
            {
                return 0;
            }

            _connection.Buffers?.Update();
            BeginRead();
            if (cancellationToken.CanBeCanceled || _readable is not null)
            {
                // QuicStream signals data after storing it, so one signal can be for data that the last read has taken.
                // Only a second wait proves that the read below, which can't be cancelled, won't wait.
                await WaitUntilReadableAsync(cancellationToken).ConfigureAwait(false);
                await WaitUntilReadableAsync(cancellationToken).ConfigureAwait(false);
            }

            var read = await _native.ReadAsync(buffer, CancellationToken.None).ConfigureAwait(false);
            if (read > 0 && CanWrite)
            {
                _readable = Observed(CountUnreadAsync());
            }

            return read;
        }
        catch (Exception e) when (SystemNetQuicConnection.IsEnd(e))
        {
            throw _readFailure?.Again() ?? await _connection.EndOfAsync(ErrorMapping.OfStream(e, Id), _readAborted).ConfigureAwait(false);
        }
    }

    public async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken = default)
    {
        if (!CanWrite)
        {
            throw new InvalidOperationException($"Stream {Id} can't be written on this side.");
        }

        cancellationToken.ThrowIfCancellationRequested();
        ThrowIfAborted(_writeAborted || _finSent, "Writing");
        if (buffer.IsEmpty && !endStream)
        {
            return;
        }

        // .NET copies each write to native memory.
        var length = buffer.Length;
        var copied = Math.Min(length, LargestWrite);
        _connection.Memory.Add(copied);
        _connection.Buffers?.BeginWrite(length);
        try
        {
            while (buffer.Length > LargestWrite)
            {
                _connection.OnWriting(LargestWrite);
                await _native.WriteAsync(buffer[..LargestWrite], completeWrites: false, cancellationToken).ConfigureAwait(false);
                buffer = buffer[LargestWrite..];
            }

            _finSent = endStream;
            _connection.OnWriting(buffer.Length);
            await _native.WriteAsync(buffer, endStream, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            _writeAborted = true;
            throw new OperationCanceledException(cancellationToken);
        }
        catch (Exception e) when (SystemNetQuicConnection.IsEnd(e))
        {
            throw await _connection.EndOfAsync(ErrorMapping.OfStream(e, Id), _writeAborted).ConfigureAwait(false);
        }
        finally
        {
            _connection.Buffers?.EndWrite(length);
            _connection.Memory.Add(-copied);
        }
    }

    public void AbortRead(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        lock (_gate)
        {
            _connection.Memory.Set(ref _unread, 0);
            if (CanRead && !_disposed && !_native.ReadsClosed.IsCompleted)
            {
                _readAborted = true;
                _native.Abort(QuicAbortDirection.Read, errorCode);
            }
        }
    }

    public void AbortWrite(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        lock (_gate)
        {
            if (CanWrite && !_disposed && !_native.WritesClosed.IsCompleted)
            {
                _writeAborted = true;
                _native.Abort(QuicAbortDirection.Write, errorCode);
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_disposed)
            {
                return ValueTask.CompletedTask;
            }

            // System.Net.Quic would send FIN for an unfinished stream, as if it were complete.
            if (!_finSent)
            {
                AbortWrite(_connection.DefaultStreamErrorCode);
            }

            AbortRead(_connection.DefaultStreamErrorCode);
            _readAborted = true;
            _disposed = true;
        }

        _connection.Release(_native);
        return ValueTask.CompletedTask;
    }

    private void BeginRead()
    {
        lock (_gate)
        {
            _isReading = true;
            _connection.Memory.Set(ref _unread, 0);
        }
    }

    // Completes when the stream is readable. If nobody reads by then, the stream counts against the budget until the next read.
    private async Task CountUnreadAsync()
    {
        _isReading = false;
        _ = await _native.ReadAsync(Memory<byte>.Empty, CancellationToken.None).ConfigureAwait(false);
        lock (_gate)
        {
            if (_isReading || _readAborted || _native.ReadsClosed.IsCompleted)
            {
                return;
            }

            // Before the estimate counts, or no connection would ever be light.
            var mustDrop = StreamMemory.MustDrop(_connection.Memory, UnreadBytes, isBidirectional: true, _readsInline);
            _connection.Memory.Set(ref _unread, UnreadBytes);
            if (mustDrop)
            {
                _readFailure = StreamMemory.CreateFailure();
                AbortRead(StreamMemory.ErrorCode);
            }
        }
    }

    // Cancelling a native read aborts the read side. An empty read only waits for data, so it can stay pending, and the next read continues
    // with it.
    private async ValueTask WaitUntilReadableAsync(CancellationToken cancellationToken)
    {
        if (_readable is null)
        {
            var waiting = _native.ReadAsync(Memory<byte>.Empty, CancellationToken.None);
            if (waiting.IsCompletedSuccessfully)
            {
                await waiting.ConfigureAwait(false);
                return;
            }

            _readable = Observed(waiting.AsTask());
        }

        await _readable.WaitAsync(cancellationToken).ConfigureAwait(false);
        _readable = null;
    }

    private async Task ObserveWritesClosedAsync()
    {
        try
        {
            await _native.WritesClosed.ConfigureAwait(false);
        }
        catch (Exception e) when (SystemNetQuicConnection.IsEnd(e) || e is OperationCanceledException)
        {
            var mapped = e is OperationCanceledException ? Aborted("Writing", e) : ErrorMapping.OfStream(e, Id);
            throw await _connection.EndOfAsync(mapped, _writeAborted).ConfigureAwait(false);
        }
    }

    private void ThrowIfAborted(bool aborted, string what)
    {
        if (aborted || _disposed)
        {
            throw Aborted(what, inner: null);
        }
    }

    private TransportException Aborted(string what, Exception? inner) =>
        new(TransportError.Disposed, $"{what} of stream {Id} was aborted, finished or disposed by this side.", innerException: inner);

    // Marks the exception as observed, in case nobody awaits the task.
    public static Task Observed(Task task)
    {
        task.ContinueWith(
            static failed => _ = failed.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return task;
    }
}
