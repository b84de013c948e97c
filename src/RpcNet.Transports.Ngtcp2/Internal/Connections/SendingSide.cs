using RpcNet.Transports.Ngtcp2.Internal.Buffers;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The sending part of a stream (RFC 9000 section 3.1). It owns its state, the unacknowledged data and the pending
/// write. The stream's lock guards all of that, on the I/O thread and on a caller's. Writes are completed outside the
/// lock.
/// </summary>
/// <remarks>
/// The properties, and the methods that say "under the lock", need the caller to hold the lock. The other methods take
/// it themselves where they need it. Don't copy this struct.
/// </remarks>
/// <param name="gate">The stream's lock.</param>
/// <param name="exists">False if the stream only receives. This side has then ended from the start.</param>
/// <param name="chunks">The memory for unacknowledged data.</param>
/// <param name="bufferSize">The buffer's size, unless it borrows or memory is short.</param>
internal struct SendingSide(Lock gate, bool exists, ChunkAccount chunks, int bufferSize)
{
    // Error codes aren't negative. A nullable code would make every stream larger.
    private const long NoAbort = -1;

    private State _state = exists ? State.Send : State.DataRecvd;
    private SendBuffer _buffer;

    // What writes throw. Null except in ResetSent.
    private TransportException? _error;
    private long _abortCode = NoAbort;
    private TaskCompletionSource? _closed;

    private OperationSource<bool>? _writer;
    private bool _isWritePending;
    private ReadOnlyMemory<byte> _rest;
    private bool _restEndsStream;

    // A complete write whose writer continues at the end of the loop's turn. I/O thread, without the lock.
    private bool _isCompletionDeferred;

    // The bytes that were unacknowledged before the last acknowledgement.
    private int _lastFlight;

    // What the buffer may hold beyond its size.
    private int _borrowed;

    // "Ready" counts as Send here, and "Reset Recvd" as ResetSent. Only libngtcp2 needs to tell them apart.
    private enum State : byte
    {
        /// <summary>The application may write.</summary>
        Send,

        /// <summary>The last byte is in the buffer, and the FIN isn't sent yet. The RFC counts this as "Send".</summary>
        FinQueued,

        /// <summary>libngtcp2 has taken all data and the FIN.</summary>
        DataSent,

        /// <summary>The peer has acknowledged all data and the FIN.</summary>
        DataRecvd,

        /// <summary>Ended early: by an abort, by the peer's STOP_SENDING, or with the connection.</summary>
        ResetSent,
    }

    public readonly bool IsWritable => _state == State.Send;

    /// <summary>Whether there is data, or a FIN, that libngtcp2 hasn't taken yet.</summary>
    public readonly bool HasUnsent => _state == State.FinQueued || (_state == State.Send && _buffer.HasUnsent);

    public readonly bool HasEnded => _state is State.DataRecvd or State.ResetSent;

    /// <summary>Whether the FIN was sent, and nothing else is left to acknowledge.</summary>
    public readonly bool IsDrained => _state == State.DataSent && _buffer.Buffered == 0;

    /// <summary>Whether the FIN was acknowledged alone, or was sent with data and is acknowledged with it.</summary>
    public bool IsFinCovered { readonly get; private set; }

    /// <summary>Whether data was sent that must still be acknowledged. I/O thread, without the lock.</summary>
    public readonly bool AwaitsAcknowledgement => _buffer.Sent > _buffer.Acknowledged && _state != State.ResetSent;

    /// <summary>Whether a write waits, and enough of it fits. With larger copies the writer wakes up less often.</summary>
    public readonly bool ShouldRefill => _isWritePending && HasRoomToRefill;

    // An empty buffer gets no further acknowledgement, so it must be refilled even if the budget changes meanwhile.
    private readonly bool HasRoomToRefill =>
        _buffer.Buffered == 0 || Space >= Math.Min(_rest.Length, Math.Min(Capacity, bufferSize) / 4);

    private readonly long Capacity => StreamMemory.LimitSendBuffer(chunks.Memory, bufferSize + _borrowed, _lastFlight);

    private readonly long Space => Capacity - _buffer.Buffered;

    /// <inheritdoc cref="ITransportStream.WritesClosed"/>
    public Task WhenClosed()
    {
        lock (gate)
        {
            if (_state == State.DataRecvd)
            {
                return Task.CompletedTask;
            }

            if (_closed is null)
            {
                _closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                FaultClosedIfReset();
            }

            return _closed.Task;
        }
    }

    /// <summary>Returns why the application can't write, or null. Under the lock.</summary>
    /// <exception cref="InvalidOperationException">A write is pending.</exception>
    public readonly TransportException? CheckWrite()
    {
        if (_isWritePending)
        {
            throw new InvalidOperationException("A write is pending already.");
        }

        return _state switch
        {
            State.Send => null,
            State.ResetSent => _error!.Again(),
            _ => new TransportException(TransportError.Disposed, "The stream's write side was finished."),
        };
    }

    /// <summary>Starts a write that <see cref="CheckWrite"/> has allowed. Under the lock.</summary>
    /// <param name="data">The application's buffer.</param>
    /// <param name="endStream">Whether the FIN follows.</param>
    /// <param name="writer">Null unless the write has to wait.</param>
    /// <param name="failure">Why the caller must abort this side and fail the write, or null.</param>
    public ValueTask Write(
        ReadOnlyMemory<byte> data, bool endStream, out OperationSource<bool>? writer, out TransportException? failure)
    {
        _rest = data;
        _restEndsStream = endStream;
        writer = null;
        failure = CopyRest();

        // A failed write isn't left pending: an acknowledgement could complete it right before the reset.
        if (failure is not null || _rest.IsEmpty)
        {
            _rest = default;
            return ValueTask.CompletedTask;
        }

        _writer ??= new OperationSource<bool>();
        _isWritePending = true;
        writer = _writer;
        return new ValueTask(writer, writer.Arm());
    }

    /// <summary>Continues the pending write. Under the lock.</summary>
    /// <param name="failure">Why the caller must abort this side, or null.</param>
    /// <returns>The writer, if the caller must now complete it.</returns>
    public OperationSource<bool>? Refill(out TransportException? failure)
    {
        failure = CopyRest();
        return _rest.IsEmpty ? TakeWriter() : null;
    }

    /// <summary>Leaves the writer of <see cref="Refill"/> to <see cref="CompleteDeferredWrite"/>. I/O thread.</summary>
    public void DeferCompletion() => _isCompletionDeferred = true;

    /// <summary>Lets the writer continue on this thread, if its completion was deferred. I/O thread.</summary>
    public void CompleteDeferredWrite()
    {
        if (_isCompletionDeferred)
        {
            _isCompletionDeferred = false;
            _writer!.SetResult(true, inline: true);
        }
    }

    /// <summary>Gives up the pending write, if any. The caller aborts this side, and then fails the writer.</summary>
    public OperationSource<bool>? AbandonWrite()
    {
        lock (gate)
        {
            return TakeWriter();
        }
    }

    /// <summary>Points <paramref name="vectors"/> at the next data to send, and returns their number. I/O thread.</summary>
    public readonly int Gather(Span<NgVec> vectors, int limit, out int bytes, out bool fin)
    {
        lock (gate)
        {
            bytes = 0;
            fin = false;
            if (!HasUnsent)
            {
                return 0;
            }

            var count = _buffer.Gather(vectors, limit, out var all);
            for (var i = 0; i < count; i++)
            {
                bytes += (int)vectors[i].Len;
            }

            fin = all && _state == State.FinQueued;
            return count;
        }
    }

    /// <summary>libngtcp2 has taken data. Returns whether there is more to send. I/O thread.</summary>
    public bool OnSent(int bytes, bool fin)
    {
        lock (gate)
        {
            _buffer.MarkSent(bytes);

            // The application may have aborted since the data was gathered.
            if (fin && _state == State.FinQueued)
            {
                _state = State.DataSent;
                IsFinCovered |= bytes > 0;
            }

            return HasUnsent;
        }
    }

    /// <summary>The peer has acknowledged the next bytes, or the FIN if that is 0. Under the lock.</summary>
    public void OnAcknowledged(long bytes)
    {
        _lastFlight = (int)(_buffer.Sent - _buffer.Acknowledged);
        _buffer.Acknowledge(bytes, chunks);
        IsFinCovered |= bytes == 0;
    }

    /// <summary>The peer has everything. Under the lock.</summary>
    /// <returns>The source of <see cref="WhenClosed"/> for the caller to complete, if anyone has asked for it.</returns>
    public TaskCompletionSource? Finish()
    {
        _state = State.DataRecvd;
        return _closed;
    }

    /// <summary>Gives up writing. Returns false if this side has ended already.</summary>
    /// <param name="errorCode">The code for the peer.</param>
    /// <param name="reason">Null if the application aborts.</param>
    public bool TryAbort(long errorCode, TransportException? reason)
    {
        lock (gate)
        {
            if (HasEnded)
            {
                return false;
            }

            _abortCode = errorCode;
        }

        Fail(reason ?? Failures.Disposed("The stream's write side"));
        return true;
    }

    /// <summary>Returns the code of an abort once, for RESET_STREAM. Under the lock.</summary>
    public long? TakeAbortCode()
    {
        var code = _abortCode;
        _abortCode = NoAbort;
        return code == NoAbort ? null : code;
    }

    /// <summary>libngtcp2 has forgotten the stream. If the FIN was sent, the peer has everything. I/O thread.</summary>
    public void OnClosed(long code)
    {
        bool hasSentFin;
        TaskCompletionSource? closed = null;
        lock (gate)
        {
            _buffer.Clear(chunks);
            hasSentFin = _state is State.DataSent or State.DataRecvd;
            if (hasSentFin)
            {
                closed = Finish();
            }
        }

        closed?.TrySetResult();
        if (!hasSentFin)
        {
            Fail(Failures.StreamAborted("The stream was closed", code));
        }
    }

    /// <summary>Fails the pending write and later ones, unless this side has ended.</summary>
    public void Fail(TransportException reason)
    {
        OperationSource<bool>? writer;
        lock (gate)
        {
            if (HasEnded)
            {
                return;
            }

            _error = reason;
            _state = State.ResetSent;
            writer = TakeWriter();
            FaultClosedIfReset();
        }

        writer?.SetException(reason.Again());
    }

    /// <summary>
    /// Borrows what a waiting writer lacks, and returns what a finished one no longer needs, so that other streams can
    /// have it. I/O thread, under the lock.
    /// </summary>
    public void AdjustBorrowed(SendScheduler lender, RoundTrips roundTrips)
    {
        // The space depends on the budget, which can change between two looks.
        if (_isWritePending && !roundTrips.IsShort && _rest.Length - Space is > 0 and var lacking)
        {
            _borrowed += lender.Lend(lacking);
        }
        else if (!IsWritable && _borrowed > 0)
        {
            var unused = (int)Math.Clamp(Space, 0, _borrowed);
            lender.TakeBack(unused);
            _borrowed -= unused;
        }
    }

    /// <summary>Returns all borrowed space. I/O thread.</summary>
    public void ReturnBorrowed(SendScheduler lender)
    {
        lock (gate)
        {
            lender.TakeBack(_borrowed);
            _borrowed = 0;
        }
    }

    /// <inheritdoc cref="SendBuffer.Clear"/>
    public void ReleaseBuffer()
    {
        lock (gate)
        {
            _buffer.Clear(chunks);
        }
    }

    // Copies as much of the write as fits. Returns why this side must be aborted, or null.
    private TransportException? CopyRest()
    {
        TransportException? failure = null;
        var count = (int)Math.Min(_rest.Length, Math.Max(0, Space));
        if (count > 0)
        {
            var before = _buffer.Written;
            try
            {
                _buffer.Append(_rest.Span[..count], chunks);
            }
            catch (OutOfMemoryException e)
            {
                failure = StreamMemory.CreateFailure(e);
            }

            _rest = _rest[(int)(_buffer.Written - before)..];
        }

        if (_rest.IsEmpty && _restEndsStream)
        {
            _state = State.FinQueued;
        }

        return failure;
    }

    // Whoever gets the writer must complete it.
    private OperationSource<bool>? TakeWriter()
    {
        var writer = _isWritePending ? _writer : null;
        _isWritePending = false;
        _rest = default;
        return writer;
    }

    private readonly void FaultClosedIfReset()
    {
        if (_closed is not null && _error is not null)
        {
            _closed.TrySetException(_error.Again());

            // An application that doesn't observe the task has missed nothing.
            _ = _closed.Task.Exception;
        }
    }
}
