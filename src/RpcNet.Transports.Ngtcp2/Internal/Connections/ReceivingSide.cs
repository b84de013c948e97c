using RpcNet.Transports.Ngtcp2.Internal.Buffers;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The receiving part of a stream (RFC 9000 section 3.2). It owns its state, the unread data and the pending read.
/// The stream's lock guards all of that, on the I/O thread and on a caller's. Reads are completed outside the lock.
/// </summary>
/// <remarks>
/// The properties, and the methods that say "under the lock", need the caller to hold the lock. The other methods take
/// it themselves. Don't copy this struct.
/// </remarks>
/// <param name="gate">The stream's lock.</param>
/// <param name="exists">False if the stream only sends. This side has then ended from the start.</param>
/// <param name="chunks">The memory for unread data.</param>
internal struct ReceivingSide(Lock gate, bool exists, ChunkAccount chunks)
{
    // Error codes aren't negative. A nullable code would make every stream larger.
    private const long NoAbort = -1;

    private State _state = exists ? State.Recv : State.DataRead;
    private ReceiveBuffer _buffer;

    // What reads throw. Null except in ResetRecvd and DataDropped.
    private TransportException? _error;
    private long _abortCode = NoAbort;

    private OperationSource<int>? _reader;
    private Memory<byte> _destination;
    private int _filled;
    private bool _isCompletionScheduled;

    // libngtcp2 delivers data in order, so "Size Known" never shows here. "Reset Read" would change nothing.
    private enum State : byte
    {
        /// <summary>More data may arrive.</summary>
        Recv,

        /// <summary>All data and the FIN have arrived.</summary>
        DataRecvd,

        /// <summary>The application has read the end of the stream.</summary>
        DataRead,

        /// <summary>Ended before the FIN: by the peer's reset, by an abort, or with the connection.</summary>
        ResetRecvd,

        /// <summary>Aborted in <see cref="DataRecvd"/>. The RFC has no state for that.</summary>
        DataDropped,
    }

    /// <summary>The number of bytes that wait for the application.</summary>
    public readonly int Unread => _buffer.Length;

    public readonly bool HasFin => _state is State.DataRecvd or State.DataRead or State.DataDropped;

    public readonly bool HasEnded => _state is not (State.Recv or State.DataRecvd);

    // A read of no bytes never waits.
    private readonly bool IsReadPending => !_destination.IsEmpty;

    /// <summary>Starts a read. Under the lock.</summary>
    /// <param name="destination">The application's buffer.</param>
    /// <param name="read">The number of bytes that were read at once.</param>
    /// <param name="reader">Null unless the read has to wait.</param>
    public ValueTask<int> Read(Memory<byte> destination, out int read, out OperationSource<int>? reader)
    {
        read = 0;
        reader = null;
        if (IsReadPending)
        {
            throw new InvalidOperationException("A read is pending already.");
        }

        if (_error is not null && Unread == 0)
        {
            return ValueTask.FromException<int>(_error.Again());
        }

        if (destination.IsEmpty)
        {
            return new ValueTask<int>(0);
        }

        if (Unread > 0)
        {
            read = _buffer.Read(destination.Span, chunks);
            return new ValueTask<int>(read);
        }

        if (HasFin)
        {
            _state = State.DataRead;
            return new ValueTask<int>(0);
        }

        _reader ??= new OperationSource<int>();
        _destination = destination;
        reader = _reader;
        return new ValueTask<int>(reader, reader.Arm());
    }

    /// <summary>Copies data to the pending read, and keeps the rest. Discards it after a failure. Under the lock.</summary>
    /// <returns>Why the caller must abort this side, or null.</returns>
    public TransportException? Receive(ReadOnlySpan<byte> data, bool fin, bool isBidirectional, bool readsInline)
    {
        if (_state != State.Recv)
        {
            return null;
        }

        if (IsReadPending && Unread == 0 && !data.IsEmpty)
        {
            var target = _destination.Span[_filled..];
            var count = Math.Min(target.Length, data.Length);
            data[..count].CopyTo(target);
            _filled += count;
            data = data[count..];
        }

        var failure = data.IsEmpty ? null : Keep(data, isBidirectional, readsInline);
        if (fin && failure is null)
        {
            _state = State.DataRecvd;
        }

        return failure;
    }

    /// <summary>Completes the pending read if it has a result. I/O thread.</summary>
    public void CompleteRead(bool inline)
    {
        OperationSource<int>? reader;
        int read;
        lock (gate)
        {
            _isCompletionScheduled = false;
            reader = TakeServedReader(out read);
        }

        reader?.SetResult(read, inline && read > 0);
    }

    /// <summary>Returns true once for each <see cref="CompleteRead"/> that a pending read needs. Under the lock.</summary>
    public bool TryScheduleCompletion()
    {
        if (!IsReadPending || _isCompletionScheduled)
        {
            return false;
        }

        _isCompletionScheduled = true;
        return true;
    }

    public void CancelRead(CancellationToken cancellationToken)
    {
        OperationSource<int>? reader;
        lock (gate)
        {
            // Data that was copied already must be delivered.
            reader = _filled == 0 ? TakeReader() : null;
        }

        reader?.SetException(new OperationCanceledException(cancellationToken));
    }

    /// <summary>Gives up reading. Returns false if this side has ended already.</summary>
    /// <param name="errorCode">The code for the peer.</param>
    /// <param name="reason">Null if the application aborts.</param>
    /// <param name="dropped">The number of unread bytes that were dropped.</param>
    public bool TryAbort(long errorCode, TransportException? reason, out int dropped)
    {
        OperationSource<int>? reader;
        lock (gate)
        {
            if (HasEnded)
            {
                dropped = 0;
                return false;
            }

            _error = reason ?? Failures.Disposed("The stream's read side");
            _state = HasFin ? State.DataDropped : State.ResetRecvd;
            _abortCode = errorCode;
            dropped = _buffer.Clear(chunks);
            reader = TakeReader();
        }

        reader?.SetException(_error.Again());
        return true;
    }

    /// <summary>Returns the code of an abort once, for STOP_SENDING. Under the lock.</summary>
    public long? TakeAbortCode()
    {
        var code = _abortCode;
        _abortCode = NoAbort;
        return code == NoAbort ? null : code;
    }

    /// <summary>Reads <see cref="HasFin"/> for a caller that doesn't hold the lock.</summary>
    public readonly bool HasReceivedFin()
    {
        lock (gate)
        {
            return HasFin;
        }
    }

    /// <summary>libngtcp2 has forgotten the stream. I/O thread.</summary>
    public void OnClosed(long code)
    {
        if (!HasReceivedFin())
        {
            Fail(Failures.StreamAborted("The stream was closed", code));
        }
    }

    /// <summary>No more data will arrive. A stream that has its FIN can still be read to its end. I/O thread.</summary>
    /// <param name="reason">What reads throw.</param>
    /// <param name="dropsUnread">Whether the application loses the data that it hasn't read.</param>
    /// <returns>The number of unread bytes that were dropped.</returns>
    public int Fail(TransportException reason, bool dropsUnread = false)
    {
        var dropped = 0;
        int read;
        OperationSource<int>? served, failed;
        lock (gate)
        {
            if (_state == State.Recv)
            {
                _error = reason;
                _state = State.ResetRecvd;
                dropped = dropsUnread ? _buffer.Clear(chunks) : 0;
            }

            served = TakeServedReader(out read);
            failed = TakeReader();
        }

        served?.SetResult(read);
        failed?.SetException(reason.Again());
        return dropped;
    }

    // Takes the reader if its read has a result: some bytes, or 0 at the end of the stream.
    private OperationSource<int>? TakeServedReader(out int result)
    {
        result = _filled;
        if (!IsReadPending || (_filled == 0 && !HasFin))
        {
            return null;
        }

        if (_filled == 0)
        {
            _state = State.DataRead;
        }

        return TakeReader();
    }

    // Whoever gets the reader must complete it.
    private OperationSource<int>? TakeReader()
    {
        var reader = IsReadPending ? _reader : null;
        _destination = default;
        _filled = 0;
        return reader;
    }

    private TransportException? Keep(ReadOnlySpan<byte> data, bool isBidirectional, bool readsInline)
    {
        if (StreamMemory.MustDrop(chunks.Memory, Unread + data.Length, isBidirectional, readsInline))
        {
            return StreamMemory.CreateFailure();
        }

        try
        {
            _buffer.Append(data, chunks);
            return null;
        }
        catch (OutOfMemoryException e)
        {
            return StreamMemory.CreateFailure(e);
        }
    }
}
