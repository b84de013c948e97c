namespace RpcNet.Transports.Tcp;

/// <summary>
/// The receiving side of a stream. It owns the unread data, the pending read and the peer's credit. The connection's lock
/// guards it: <see cref="ReadAsync"/> takes the lock, and callers of the other members hold it, unless a member says otherwise.
/// </summary>
internal sealed class TcpReceivingSide(StreamControl control) : TcpStreamSide<int>(control)
{
    private ByteQueue _received = new(control.Context.Memory);
    private Memory<byte> _target;

    /// <summary>Bytes that the stream holds or can still receive, and those that were read since the last credit.</summary>
    private int _allowance = control.Context.Budget.Share;

    private int _readSinceCredit;
    private long _receiveCredit = control.Context.Budget.Share;

    /// <summary>Whether the peer's last data has arrived.</summary>
    private bool _allReceived;

    private bool _endRead;
    private bool _isDisposed;
    private bool _readsInline;
    private TransportException? _error;

    /// <summary>Whether the peer must send neither data nor a reset.</summary>
    private bool HasPeerEnded => _allReceived || Control.HasReceivingEnded;

    /// <summary>Lets <see cref="ResumeReader"/> run the reader on the calling thread. It needs no lock.</summary>
    public void AllowInlineReads() => _readsInline = true;

    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (!Control.CanRead)
        {
            return ValueTask.FromException<int>(new InvalidOperationException($"Stream {Id} can't be read on this side."));
        }

        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<int>(cancellationToken);
        }

        lock (Context.Gate)
        {
            if (IsPending)
            {
                return ValueTask.FromException<int>(new InvalidOperationException($"Another read of stream {Id} is pending."));
            }

            if (_isDisposed || _error is not null)
            {
                return ValueTask.FromException<int>(_error?.Again() ?? Disposed("Reading"));
            }

            if (buffer.IsEmpty || _endRead)
            {
                return new(0);
            }

            if (_received.Count > 0)
            {
                var taken = _received.Take(buffer.Span);
                OnRead(taken);
                return new(taken);
            }

            if (_allReceived)
            {
                OnEndRead();
                return new(0);
            }

            _target = buffer;
            return new(this, StartPending(cancellationToken));
        }
    }

    /// <summary>Checks the header of a data frame.</summary>
    public void BeginData(long length)
    {
        if (HasPeerEnded)
        {
            throw Failures.Violation($"data after the end of stream {Id}");
        }

        if (length > _receiveCredit)
        {
            throw Failures.Violation($"{length} bytes on stream {Id}, which has credit for {_receiveCredit}");
        }

        _receiveCredit -= length;
    }

    /// <summary>Takes data, which may be a part of its frame.</summary>
    /// <returns>The number of bytes that a pending read has got. If it isn't 0, the caller must call <see cref="ResumeReader"/>.</returns>
    public int ReceiveData(ReadOnlySpan<byte> bytes, bool isLast)
    {
        var direct = 0;
        if (_error is null)
        {
            var fitting = IsPending ? Math.Min(bytes.Length, _target.Length) : 0;
            if (Keep(bytes[fitting..]) is { } failure)
            {
                Abort(StreamMemory.ErrorCode, failure);
            }
            else if (fitting > 0)
            {
                direct = fitting;
                bytes[..direct].CopyTo(_target.Span);
                OnRead(direct);
            }
        }
        else if (IsPending)
        {
            // Failing the read ran out of memory. After the stream's end, the connection could no longer find it.
            Fail(_error);
        }

        if (isLast)
        {
            OnAllReceived();
        }

        // The steps above can run out of memory. The end of the connection must then find the read pending, to fail it.
        if (direct > 0)
        {
            _target = default;
            EndPending();
        }
        else if (isLast && IsPending)
        {
            _target = default;
            OnEndRead();
            CompletePending(0);
        }

        return direct;
    }

    /// <summary>Continues the reader. Called without the lock.</summary>
    public void ResumeReader(int count) => Resume(count, _readsInline);

    public void ReceiveReset(long code)
    {
        if (HasPeerEnded)
        {
            throw Failures.Violation($"a reset after the end of stream {Id}");
        }

        Fail(Aborted(code));
        Control.EndReceiving();
    }

    /// <summary>The application has disposed the stream.</summary>
    public void Close()
    {
        _isDisposed = true;
        Abort(Context.DefaultErrorCode);
    }

    /// <summary>Gives up reading, and asks the peer to stop.</summary>
    public void Abort(long errorCode, TransportException? reason = null)
    {
        if (_error is not null || Control.HasReceivingEnded)
        {
            return;
        }

        Fail(reason ?? Disposed("Reading"));
        if (_allReceived)
        {
            Control.EndReceiving();
        }
        else
        {
            Control.SendStopSending(errorCode);
        }
    }

    /// <summary>Fails pending and later reads and drops the unread data. The peer isn't told.</summary>
    public void Fail(TransportException error)
    {
        if (_endRead || !Control.CanRead)
        {
            return;
        }

        _error ??= error;
        _received.Clear();
        Context.Budget.Return(ref _allowance, 0, counts: Control.IsBidirectional);
        if (IsPending)
        {
            _target = default;
            FailPending(_error.Again());
        }
    }

    protected override void OnCancelled(CancellationToken token)
    {
        _target = default;
        FailPending(new OperationCanceledException(token));
    }

    /// <summary>Returns why the stream must fail, or null.</summary>
    private TransportException? Keep(ReadOnlySpan<byte> bytes)
    {
        if (StreamMemory.MustDrop(Context.Memory, _received.Count + bytes.Length, Control.IsBidirectional, _readsInline))
        {
            return StreamMemory.CreateFailure();
        }

        _received.Append(bytes);
        return null;
    }

    private void OnAllReceived()
    {
        _allReceived = true;
        Control.SendAllReceived();
        Context.Budget.Return(ref _allowance, _received.Count, counts: Control.IsBidirectional);
        if (_error is not null)
        {
            Control.EndReceiving();
        }
    }

    private void OnEndRead()
    {
        _endRead = true;
        Control.EndReceiving();
    }

    private void OnRead(int count)
    {
        if (_allReceived)
        {
            Context.Budget.Return(ref _allowance, _received.Count, counts: Control.IsBidirectional);
            return;
        }

        _readSinceCredit += count;
        if (_readSinceCredit >= _allowance / 2)
        {
            var credit = Context.Budget.Renew(ref _allowance, _readSinceCredit, counts: Control.IsBidirectional);
            _readSinceCredit = 0;
            if (credit > 0)
            {
                _receiveCredit += credit;
                Control.SendCredit(credit);
            }
        }
    }
}
