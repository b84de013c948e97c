using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// One QUIC stream. It owns the lock of its two sides and its window, and tells the connection what their changes mean.
/// The application's calls change a side under the lock and request attention. The I/O thread then calls libngtcp2.
/// </summary>
internal sealed class Stream : ITransportStream, IPacketSharingStream, ICompletion
{
    private readonly Lock _gate = new();
    private readonly Connection _connection;

    private ReceivingSide _receiving;
    private StreamWindow _window;
    private SendingSide _sending;

    // Guarded by the lock. Only the I/O thread sets _closed, so it may read that without the lock.
    private bool _holdsPlace;
    private bool _closed;
    private bool _disposed;

    // Any thread.
    private int _requested;
    private volatile bool _urgent;
    private volatile bool _readsInline;
    private volatile bool _writesInline;

    // The part of this stream in SendScheduler's bytes in flight. I/O thread.
    private int _inFlight;

    private StreamProgress _progress;

    public Stream(Connection connection, long id, bool bidirectional, bool local)
    {
        _connection = connection;
        Id = id;
        IsBidirectional = bidirectional;
        IsLocal = local;
        var window = connection.Options.StreamReceiveWindow;
        _receiving = new ReceivingSide(_gate, CanRead, connection.Chunks);
        _window = new StreamWindow(allowance: bidirectional ? connection.FlowControl.Budget.Share : window, window);
        _sending = new SendingSide(_gate, CanWrite, connection.Chunks, connection.Loop.Options.StreamSendBufferSize);
    }

    public long Id { get; }

    LoopMember ICompletion.Owner => _connection;

    public bool CanRead => IsBidirectional || !IsLocal;

    public bool CanWrite => IsBidirectional || IsLocal;

    public bool IsBidirectional { get; }

    /// <summary>Whether this side has opened it.</summary>
    public bool IsLocal { get; }

    /// <summary>Whether the stream was opened in libngtcp2. I/O thread.</summary>
    public bool IsOpen { get; set; }

    /// <summary>Whether it is in a queue of <see cref="SendScheduler"/>. I/O thread.</summary>
    public bool SendQueued { get; set; }

    /// <summary>Whether its data is sent before that of other streams.</summary>
    public bool IsUrgent => _urgent;

    /// <remarks>It applies to the stream's other requests too, since any request sends what all streams have written.</remarks>
    public bool SharesPackets { get; set; }

    /// <summary>The number of bytes sent since it was queued. I/O thread.</summary>
    public int Burst { get; set; }

    public ref StreamProgress Progress => ref _progress;

    /// <summary>Whether data was sent that must still be acknowledged. I/O thread.</summary>
    public bool AwaitsAcknowledgement => _sending.AwaitsAcknowledgement;

    public Task WritesClosed => _sending.WhenClosed();

    /// <summary>Whether there is data, or a FIN, that libngtcp2 hasn't taken yet. Any thread.</summary>
    public bool HasUnsent
    {
        get
        {
            lock (_gate)
            {
                return _sending.HasUnsent;
            }
        }
    }

    /// <summary>Whether the application can neither read nor write any more.</summary>
    public bool HasEnded
    {
        get
        {
            lock (_gate)
            {
                return _receiving.HasEnded && _sending.HasEnded;
            }
        }
    }

    /// <summary>Whether it had ended at the last check of <see cref="LostStreams"/>. I/O thread.</summary>
    public bool HadEnded { get; set; }

    /// <summary>The next stream in the connection's list of streams with requests.</summary>
    public Stream? NextRequest { get; set; }

    /// <summary>The next stream in <see cref="OpenedStreams"/>.</summary>
    public Stream? NextOpen { private get; set; }

    // Under the lock.
    private bool IsDone => _closed && _receiving.Unread == 0;

    /// <summary>Leaves <see cref="OpenedStreams"/> and returns the next stream in it.</summary>
    public Stream? TakeNextOpen()
    {
        var next = NextOpen;
        NextOpen = null;
        return next;
    }

    public void Prioritize() => _urgent = true;

    public void AllowInlineReads() => _readsInline = true;

    public void AllowInlineWrites() => _writesInline = true;

    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!CanRead)
        {
            throw new InvalidOperationException("This side may not read from the stream.");
        }

        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<int>(cancellationToken);
        }

        ValueTask<int> result;
        OperationSource<int>? reader;
        int read;
        bool needsAttention;
        lock (_gate)
        {
            result = _receiving.Read(buffer, out read, out reader);
            _window.AddCredit(read);
            needsAttention = (_window.IsCreditDue && !_receiving.HasFin) || IsDone;
        }

        if (read > 0)
        {
            AddConnectionCredit(read);
            if (needsAttention)
            {
                RequestAttention();
            }
        }

        reader?.Register(static (state, token) => ((Stream)state!)._receiving.CancelRead(token), this, cancellationToken);
        return result;
    }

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

        ValueTask result;
        OperationSource<bool>? writer;
        TransportException? failure;
        lock (_gate)
        {
            if (_sending.CheckWrite() is { } refusal)
            {
                return ValueTask.FromException(refusal);
            }

            if (buffer.IsEmpty && !endStream)
            {
                return ValueTask.CompletedTask;
            }

            result = _sending.Write(buffer, endStream, out writer, out failure);
        }

        if (failure is not null)
        {
            AbortWrite(StreamMemory.ErrorCode, failure);
            return ValueTask.FromException(failure.Again());
        }

        RequestAttention();
        writer?.Register(static (state, token) => ((Stream)state!).CancelWrite(token), this, cancellationToken);
        return result;
    }

    public void AbortRead(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        AbortRead(errorCode, reason: null);
    }

    public void AbortWrite(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        _connection.Streams.SendShared();
        AbortWrite(errorCode, reason: null);
    }

    public ValueTask DisposeAsync()
    {
        bool unfinished;
        lock (_gate)
        {
            if (_disposed)
            {
                return ValueTask.CompletedTask;
            }

            _disposed = true;
        }

        var code = _connection.Options.DefaultStreamErrorCode;
        AbortRead(code);
        lock (_gate)
        {
            unfinished = _sending.IsWritable;
        }

        if (unfinished)
        {
            AbortWrite(code);
        }

        RequestAttention();
        return ValueTask.CompletedTask;
    }

    /// <summary>The application has accepted this stream of the peer. Called once, on any thread.</summary>
    public void MarkAccepted()
    {
        lock (_gate)
        {
            _holdsPlace = true;
            if (!_closed)
            {
                return;
            }
        }

        RequestAttention();
    }

    /// <summary>Returns true once for a stream of the peer, after the application has accepted it.</summary>
    public bool TryGiveUpPlace()
    {
        lock (_gate)
        {
            var heldPlace = _holdsPlace;
            _holdsPlace = false;
            return heldPlace;
        }
    }

    /// <summary>Completes a read with all data that has arrived in this turn of the loop, and a write. I/O thread.</summary>
    public void Complete()
    {
        _receiving.CompleteRead(_readsInline);
        _sending.CompleteDeferredWrite();
    }

    /// <summary>Does what the application has asked for. I/O thread.</summary>
    /// <returns>Whether there is something to send now.</returns>
    public bool ProcessRequests(nint native)
    {
        // Cleared before the requests are read, so that a later one requests attention again.
        Interlocked.Exchange(ref _requested, 0);
        long? abortRead, abortWrite;
        int credit;
        bool send;
        lock (_gate)
        {
            abortRead = _receiving.TakeAbortCode();
            abortWrite = _sending.TakeAbortCode();
            credit = _receiving.HasFin ? 0 : _window.TakeCredit();
            send = _sending.HasUnsent;
        }

        if (!IsOpen || _closed)
        {
            return ReleaseIfDone();
        }

        if (abortRead is { } readCode)
        {
            _ = NgApi.ShutdownStreamRead(native, 0, Id, (ulong)readCode);

            // The library discards whatever arrives from now on.
            ReturnAllowance(needed: 0);
            _connection.LostStreams.Watch();
        }
        else if (credit > 0)
        {
            GrantStreamCredit(credit);
        }

        if (abortWrite is { } writeCode)
        {
            _ = NgApi.ShutdownStreamWrite(native, 0, Id, (ulong)writeCode);
            ForgetInFlight();
        }

        if (send)
        {
            _connection.Scheduler.Enqueue(this);
        }

        var hasFrames = send || credit > 0 || abortRead is not null || abortWrite is not null;
        return ReleaseIfDone() || hasFrames;
    }

    /// <summary>The next data of the stream has arrived. I/O thread, within a callback of libngtcp2.</summary>
    public void OnData(ReadOnlySpan<byte> data, bool fin)
    {
        _connection.Loop.ExpectMore();
        var credit = 0;
        int consumed, unread;
        TransportException? failure;
        lock (_gate)
        {
            var unreadBefore = _receiving.Unread;
            failure = _receiving.Receive(data, fin, IsBidirectional, _readsInline);
            unread = _receiving.Unread;
            consumed = data.Length - (unread - unreadBefore);
            _window.AddCredit(consumed);
            if (!fin && _window.IsCreditDue)
            {
                credit = _window.TakeCredit();
            }

            if (_receiving.TryScheduleCompletion())
            {
                _connection.Loop.ScheduleCompletion(this);
            }
        }

        var connectionCredit = IsBidirectional ? data.Length : consumed;
        if (connectionCredit > 0)
        {
            _connection.FlowControl.ExtendConnection(connectionCredit);
        }

        if (failure is not null)
        {
            AbortRead(StreamMemory.ErrorCode, failure);
        }
        else if (fin)
        {
            ReturnAllowance(unread);
        }
        else if (credit > 0)
        {
            GrantStreamCredit(credit);
        }
    }

    /// <summary>The peer has reset its side. I/O thread, within a callback of libngtcp2.</summary>
    public void OnReset(long code)
    {
        if (_receiving.HasReceivedFin())
        {
            return;
        }

        _connection.LostStreams.Watch();
        var dropped = _receiving.Fail(Failures.StreamAborted("The peer reset the stream", code), dropsUnread: true);
        if (dropped > 0 && !IsBidirectional)
        {
            _connection.FlowControl.ExtendConnection(dropped);
        }
    }

    /// <summary>Gets the next data to send. I/O thread.</summary>
    public int Gather(Span<NgVec> vectors, int limit, out int bytes, out bool fin) =>
        _sending.Gather(vectors, limit, out bytes, out fin);

    /// <summary>libngtcp2 has taken data, and the FIN if <paramref name="fin"/> is true. I/O thread.</summary>
    /// <returns>Whether there is more to send.</returns>
    public bool OnSent(int bytes, bool fin)
    {
        var unsent = _sending.OnSent(bytes, fin);
        Burst += bytes;
        if (!IsUrgent)
        {
            AddInFlight(bytes);
        }

        return unsent;
    }

    /// <summary>The peer has acknowledged the next <paramref name="bytes"/> bytes, or the FIN if that is 0. I/O thread.</summary>
    public void OnAcknowledged(long bytes)
    {
        _connection.Loop.ExpectMore();
        _connection.Delivery.OnAcknowledged(this);
        AddInFlight(-(int)Math.Min(bytes, _inFlight));
        TaskCompletionSource? writesClosed = null;
        OperationSource<bool>? writer = null;
        TransportException? failure = null;
        lock (_gate)
        {
            _sending.OnAcknowledged(bytes);

            // A FIN sent alone is acknowledged alone, unless it was lost and sent again with data.
            if (_sending.IsDrained && (_sending.IsFinCovered || _connection.Streams.HadLoss(Id)))
            {
                writesClosed = _sending.Finish();
            }

            _sending.AdjustBorrowed(_connection.Scheduler, _connection.Congestion.RoundTrips);
            if (_sending.ShouldRefill)
            {
                writer = _sending.Refill(out failure);
                if (_sending.HasUnsent)
                {
                    _connection.Scheduler.Enqueue(this);
                }
            }
        }

        if (failure is not null)
        {
            AbortWrite(StreamMemory.ErrorCode, failure);
        }
        else if (writer is not null && _writesInline)
        {
            // Later, since the writer must not continue within a callback of libngtcp2.
            _sending.DeferCompletion();
            _connection.Loop.ScheduleCompletion(this);
        }
        else
        {
            writer?.SetResult(true);
        }

        writesClosed?.TrySetResult();
    }

    /// <summary>The peer sent STOP_SENDING, and libngtcp2 has reset the stream with the same code. I/O thread.</summary>
    public void OnStopSending(long code)
    {
        ForgetInFlight();
        _sending.Fail(Failures.StreamAborted("The peer stopped the stream", code));
    }

    /// <summary>Both directions have ended, and libngtcp2 has forgotten the stream. I/O thread.</summary>
    public void OnClosed(long? code)
    {
        lock (_gate)
        {
            _closed = true;
        }

        ForgetInFlight();
        _sending.OnClosed(code ?? 0);
        _receiving.OnClosed(code ?? 0);
        ReleaseIfDone();
    }

    /// <summary>The connection has ended. I/O thread.</summary>
    public void Fail(TransportException reason)
    {
        _sending.Fail(reason);
        _receiving.Fail(reason);
    }

    /// <summary>Frees the data that wasn't acknowledged. I/O thread, once libngtcp2 has forgotten the stream.</summary>
    public void ReleaseSendBuffer() => _sending.ReleaseBuffer();

    private void AbortRead(long errorCode, TransportException? reason)
    {
        if (_receiving.TryAbort(errorCode, reason, out var dropped))
        {
            AddConnectionCredit(dropped);
            RequestAttention();
        }
    }

    // Data of bidirectional streams uses the connection's window only until it arrives. The stream's allowance limits what the application
    // leaves unread.
    private void AddConnectionCredit(int bytes)
    {
        if (!IsBidirectional && _connection.FlowControl.AddRead(bytes))
        {
            _connection.RequestAttention();
        }
    }

    private void GrantStreamCredit(int read)
    {
        var credit = read;
        if (IsBidirectional)
        {
            _window.Grow(read, _connection.Options.ConnectionReceiveWindow, _connection.Loop.Now, _connection.Native);
            credit = _window.Renew(read, _connection.FlowControl.Budget);
        }

        if (credit > 0)
        {
            _connection.FlowControl.ExtendStream(Id, credit);
        }
    }

    private void ReturnAllowance(int needed)
    {
        if (IsBidirectional)
        {
            _window.Return(needed, _connection.FlowControl.Budget);
        }
    }

    private void CancelWrite(CancellationToken cancellationToken)
    {
        if (_sending.AbandonWrite() is { } writer)
        {
            AbortWrite(_connection.Options.DefaultStreamErrorCode);
            writer.SetException(new OperationCanceledException(cancellationToken));
        }
    }

    private void AbortWrite(long errorCode, TransportException? reason)
    {
        if (_sending.TryAbort(errorCode, reason))
        {
            RequestAttention();
        }
    }

    private void AddInFlight(int bytes)
    {
        _inFlight += bytes;
        _connection.Scheduler.AddInFlight(bytes);
    }

    // After a reset there may be no more acknowledgements.
    private void ForgetInFlight()
    {
        AddInFlight(-_inFlight);
        _sending.ReturnBorrowed(_connection.Scheduler);
    }

    // The peer may open another stream only once this one is closed and the application has accepted and read it. That limits the data
    // that waits for the application. Returns whether the peer should learn of it now.
    private bool ReleaseIfDone()
    {
        bool grant;
        lock (_gate)
        {
            if (!IsDone)
            {
                return false;
            }

            grant = TryGiveUpPlace();
        }

        ReturnAllowance(needed: 0);
        return grant && _connection.FlowControl.ReplaceStream(IsBidirectional);
    }

    private void RequestAttention()
    {
        if (Interlocked.Exchange(ref _requested, 1) == 0)
        {
            _connection.Streams.AddRequest(this);
        }
    }
}
