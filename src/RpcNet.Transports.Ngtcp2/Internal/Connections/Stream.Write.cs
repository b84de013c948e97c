using RpcNet.Transports.Ngtcp2.Internal.Buffers;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

internal sealed partial class Stream
{
    private SendBuffer _send;
    private OperationSource<bool>? _write;
    private ReadOnlyMemory<byte> _writeRest;
    private CancellationToken _writeCancellation;
    private TransportException? _writeEnd;
    private TaskCompletionSource? _writesClosed;
    private bool _writePending;
    private bool _writeCompleted;
    private bool _writeRestEnds;
    private bool _finRequested;
    private bool _finSent;
    private bool _finSentWithData;
    private bool _finAcknowledged;
    private bool _writesDone;
    private volatile bool _writesInline;

    // The part of this stream in SendScheduler's bytes in flight. I/O thread.
    private int _inFlight;

    // The bytes that were unacknowledged before the last acknowledgement.
    private int _lastFlight;

    // What the buffer may hold beyond its size. Changed by the I/O thread.
    private int _borrowed;

    private StreamProgress _progress;

    public ref StreamProgress Progress => ref _progress;

    /// <summary>Whether data was sent that must still be acknowledged. I/O thread.</summary>
    public bool AwaitsAcknowledgement => _send.Sent > _send.Acknowledged && _writeEnd is null;

    public Task WritesClosed
    {
        get
        {
            lock (_gate)
            {
                if (!CanWrite || _writesDone)
                {
                    return Task.CompletedTask;
                }

                if (_writesClosed is null)
                {
                    _writesClosed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                    if (_writeEnd is { } end)
                    {
                        FaultWritesClosed(end);
                    }
                }

                return _writesClosed.Task;
            }
        }
    }

    /// <summary>Whether there is data, or a FIN, that libngtcp2 hasn't taken yet. Any thread.</summary>
    public bool HasUnsent
    {
        get
        {
            lock (_gate)
            {
                return MaySend;
            }
        }
    }

    private bool MaySend => _writeEnd is null && (_send.HasUnsent || (_finRequested && !_finSent));

    public void AllowInlineWrites() => _writesInline = true;

    public ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken = default)
    {
        if (!CanWrite)
        {
            throw new InvalidOperationException("This side may not write to the stream.");
        }

        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellationToken);
        }

        short token = 0;
        TransportException? failure;
        bool pending;
        lock (_gate)
        {
            if (_writePending)
            {
                throw new InvalidOperationException("A write is pending already.");
            }

            if (_writeEnd is { } end)
            {
                return ValueTask.FromException(end.Again());
            }

            if (_finRequested)
            {
                return ValueTask.FromException(
                    new TransportException(TransportError.Disposed, "The stream's write side was finished."));
            }

            if (buffer.IsEmpty && !endStream)
            {
                return ValueTask.CompletedTask;
            }

            _writeRest = buffer;
            _writeRestEnds = endStream;
            pending = !TakeBytes(out failure);
            if (failure is not null)
            {
                // Not left pending: an acknowledgement could complete the write right before the reset.
                _writeRest = default;
            }
            else if (pending)
            {
                _write ??= new OperationSource<bool>();
                _writePending = true;
                _writeCancellation = cancellationToken;
                token = _write.Arm();
            }
        }

        if (failure is not null)
        {
            AbortWrite(StreamMemory.ErrorCode, failure);
            return ValueTask.FromException(failure.Again());
        }

        RequestAttention();
        if (!pending)
        {
            return ValueTask.CompletedTask;
        }

        _write!.Register(static state => ((Stream)state!).CancelWrite(), this, cancellationToken);
        return new ValueTask(_write, token);
    }

    public void AbortWrite(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        AbortWrite(errorCode, reason: null);
    }

    /// <summary>Gets the next data to send. I/O thread.</summary>
    public int Gather(Span<NgVec> vectors, int limit, out int bytes, out bool fin)
    {
        bytes = 0;
        fin = false;
        lock (_gate)
        {
            if (!MaySend)
            {
                return 0;
            }

            var count = _send.Gather(vectors, limit, out var all);
            for (var i = 0; i < count; i++)
            {
                bytes += (int)vectors[i].Len;
            }

            fin = all && _finRequested;
            return count;
        }
    }

    /// <summary>libngtcp2 has taken data, and the FIN if <paramref name="fin"/> is true. I/O thread.</summary>
    /// <returns>Whether there is more to send.</returns>
    public bool OnSent(int bytes, bool fin)
    {
        bool unsent;
        lock (_gate)
        {
            _send.MarkSent(bytes);
            Burst += bytes;
            if (fin)
            {
                _finSent = true;
                _finSentWithData = bytes > 0;
            }

            unsent = MaySend;
        }

        if (!IsUrgent)
        {
            _inFlight += bytes;
            _connection.Scheduler.AddInFlight(bytes);
        }

        return unsent;
    }

    /// <summary>The peer has acknowledged the next <paramref name="bytes"/> bytes, or the FIN if that is 0. I/O thread.</summary>
    public void OnAcknowledged(long bytes)
    {
        _connection.Loop.ExpectMore();
        _connection.Delivery.OnAcknowledged(this);
        var completed = false;
        var done = false;
        TransportException? failure = null;
        var counted = (int)Math.Min(bytes, _inFlight);
        _inFlight -= counted;
        _connection.Scheduler.AddInFlight(-counted);
        lock (_gate)
        {
            _lastFlight = (int)(_send.Sent - _send.Acknowledged);
            _send.Acknowledge(bytes, _connection.Chunks);
            _finAcknowledged |= bytes == 0;

            // A FIN sent with data is acknowledged together with it. A FIN sent alone is acknowledged alone, unless it was lost and sent
            // again with data.
            if (_finSent && !_writesDone && _writeEnd is null && _send.Buffered == 0
                && (_finAcknowledged || _finSentWithData || _connection.Streams.HadLoss(Id)))
            {
                done = true;
                _writesDone = true;
            }

            AdjustBorrowed();

            // Not for every packet: with larger copies the writer wakes up less often.
            if (_writePending && _writeEnd is null && HasRoomToRefill)
            {
                completed = TakeBytes(out failure);
                _writePending = !completed;
                if (MaySend)
                {
                    _connection.Scheduler.Enqueue(this);
                }
            }
        }

        if (failure is not null)
        {
            AbortWrite(StreamMemory.ErrorCode, failure);
        }
        else if (completed && _writesInline)
        {
            // Later, since the writer must not continue within a callback of libngtcp2.
            _writeCompleted = true;
            _connection.Loop.ScheduleCompletion(this);
        }
        else if (completed)
        {
            _write!.SetResult(true);
        }

        if (done)
        {
            _writesClosed?.TrySetResult();
        }
    }

    /// <summary>The peer sent STOP_SENDING, and libngtcp2 has reset the stream with the same code. I/O thread.</summary>
    public void OnStopSending(long code)
    {
        ForgetInFlight();
        FailWriting(new TransportException(TransportError.StreamAborted, $"The peer stopped the stream with code {code}.", code));
    }

    /// <summary>Frees the data that wasn't acknowledged. I/O thread, once libngtcp2 has forgotten the stream.</summary>
    public void ReleaseSendBuffer()
    {
        lock (_gate)
        {
            _send.Clear(_connection.Chunks);
        }
    }

    private void AbortWrite(long errorCode, TransportException? reason)
    {
        lock (_gate)
        {
            if (!CanWrite || _writesDone || _writeEnd is not null)
            {
                return;
            }

            _abortWrite = errorCode;
        }

        FailWriting(reason ?? Failures.Disposed("The stream's write side"));
        RequestAttention();
    }

    // Borrows what a waiting writer lacks, and returns what a finished one no longer needs, so that other streams can have it.
    private void AdjustBorrowed()
    {
        if (_writePending && Space < _writeRest.Length && !_connection.Congestion.RoundTrips.IsShort)
        {
            _borrowed += _connection.Scheduler.Lend(_writeRest.Length - Space);
        }
        else if (_finRequested && _borrowed > 0)
        {
            var unused = (int)Math.Clamp(Space, 0, _borrowed);
            _connection.Scheduler.TakeBack(unused);
            _borrowed -= unused;
        }
    }

    // After a reset there may be no more acknowledgements.
    private void ForgetInFlight()
    {
        _connection.Scheduler.AddInFlight(-_inFlight);
        _inFlight = 0;
        lock (_gate)
        {
            _connection.Scheduler.TakeBack(_borrowed);
            _borrowed = 0;
        }
    }

    private void CompleteWrite()
    {
        if (_writeCompleted)
        {
            _writeCompleted = false;
            _write!.SetResult(true, inline: true);
        }
    }

    private long Space => FindSendBufferSize() - _send.Buffered;

    // An empty buffer gets no further acknowledgement, so it must be refilled even if the budget changes meanwhile.
    private bool HasRoomToRefill => _send.Buffered == 0
        || Space >= Math.Min(_writeRest.Length, Math.Min(FindSendBufferSize(), _connection.Loop.Options.StreamSendBufferSize) / 4);

    private long FindSendBufferSize() =>
        StreamMemory.LimitSendBuffer(_connection.Chunks.Memory, _connection.Loop.Options.StreamSendBufferSize + _borrowed, _lastFlight);

    // Copies as much as fits. Returns whether the write is complete. After a failure, the caller aborts the write side.
    private bool TakeBytes(out TransportException? failure)
    {
        failure = null;
        var count = (int)Math.Min(_writeRest.Length, Math.Max(0, Space));
        if (count > 0)
        {
            var before = _send.Written;
            try
            {
                _send.Append(_writeRest.Span[..count], _connection.Chunks);
            }
            catch (OutOfMemoryException e)
            {
                failure = StreamMemory.CreateFailure(e);
            }

            _writeRest = _writeRest[(int)(_send.Written - before)..];
        }

        if (!_writeRest.IsEmpty)
        {
            return false;
        }

        _writeRest = default;
        _finRequested |= _writeRestEnds;
        return true;
    }

    private void CancelWrite()
    {
        lock (_gate)
        {
            if (!_writePending)
            {
                return;
            }

            _writePending = false;
            _writeRest = default;
        }

        AbortWrite(_connection.Options.DefaultStreamErrorCode);
        _write!.SetException(new OperationCanceledException(_writeCancellation));
    }

    private void EndWriting(long? code)
    {
        bool done;
        lock (_gate)
        {
            _send.Clear(_connection.Chunks);
            done = CanWrite && _finSent && _writeEnd is null;
            _writesDone |= done;
        }

        if (done)
        {
            _writesClosed?.TrySetResult();
        }
        else
        {
            FailWriting(new TransportException(
                TransportError.StreamAborted, $"The stream was closed with code {code ?? 0}.", code ?? 0));
        }
    }

    private void FailWriting(TransportException reason)
    {
        bool pending;
        lock (_gate)
        {
            if (!CanWrite || _writesDone || _writeEnd is not null)
            {
                return;
            }

            _writeEnd = reason;
            pending = _writePending;
            _writePending = false;
            _writeRest = default;
            if (_writesClosed is not null)
            {
                FaultWritesClosed(reason);
            }
        }

        if (pending)
        {
            _write!.SetException(reason.Again());
        }
    }

    private void FaultWritesClosed(TransportException reason)
    {
        _writesClosed!.TrySetException(reason.Again());
        // An application that doesn't observe the task has missed nothing.
        _ = _writesClosed.Task.Exception;
    }
}
