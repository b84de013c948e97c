namespace RpcNet.Transports.Tcp;

internal sealed partial class TcpStream
{
    private static readonly Action<object?, CancellationToken> s_cancelRead = static (stream, token) => ((TcpStream)stream!).CancelRead(token);

    private readonly ByteQueue _received;
    private readonly PendingOperation<int> _reading = new();
    private Memory<byte> _target;

    /// <summary>Bytes that the stream holds or can still receive, and those that were read since the last credit.</summary>
    private int _allowance;

    private int _readSinceCredit;
    private long _receiveCredit;
    private long _creditToGrant;

    /// <summary>Whether the peer's last data has arrived.</summary>
    private bool _allReceived;

    private bool _endRead;

    /// <summary>Whether the peer sends no more and the application has read everything or doesn't want it.</summary>
    private bool _receiveEnded;

    private TransportException? _receiveError;

    public void AllowInlineReads() => _reading.AllowsInline = true;

    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!CanRead)
        {
            return ValueTask.FromException<int>(new InvalidOperationException($"Stream {Id} can't be read on this side."));
        }

        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<int>(cancellationToken);
        }

        lock (_connection.Gate)
        {
            if (_reading.IsActive)
            {
                return ValueTask.FromException<int>(new InvalidOperationException($"Another read of stream {Id} is pending."));
            }

            if (_disposed || _receiveError is not null)
            {
                return ValueTask.FromException<int>(_receiveError?.Again() ?? Disposed("Reading"));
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
            return new(_reading, _reading.Start(s_cancelRead, this, cancellationToken));
        }
    }

    public void AbortRead(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        lock (_connection.Gate)
        {
            AbortReadCore(errorCode);
        }
    }

    /// <summary>Checks the header of a data frame.</summary>
    public void BeginData(long length)
    {
        if (!CanRead || _allReceived || _receiveEnded)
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
        if (_receiveError is null)
        {
            if (_reading.IsActive && !bytes.IsEmpty)
            {
                direct = Math.Min(bytes.Length, _target.Length);
                bytes[..direct].CopyTo(_target.Span);
                bytes = bytes[direct..];
                _target = default;
                _reading.End();
            }

            if (Keep(bytes) is { } failure)
            {
                AbortReadCore(StreamMemory.ErrorCode, failure);
            }
            else if (direct > 0)
            {
                OnRead(direct);
            }
        }

        if (isLast)
        {
            OnAllReceived();
        }

        return direct;
    }

    /// <summary>Continues the reader. Called without the lock.</summary>
    public void ResumeReader(int count) => _reading.Resume(count);

    public void ReceiveReset(long code)
    {
        if (!CanRead || _allReceived || _receiveEnded)
        {
            throw Failures.Violation($"a reset after the end of stream {Id}");
        }

        EndReceiving(Aborted(code));
        _receiveEnded = true;
        EndIfDone();
    }

    /// <summary>Returns why the stream must fail, or null.</summary>
    private TransportException? Keep(ReadOnlySpan<byte> bytes)
    {
        if (StreamMemory.MustDrop(_connection.Memory, _received.Count + bytes.Length, IsBidirectional, _reading.AllowsInline))
        {
            return StreamMemory.CreateFailure();
        }

        try
        {
            _received.Append(bytes);
            return null;
        }
        catch (OutOfMemoryException e)
        {
            return StreamMemory.CreateFailure(e);
        }
    }

    private void OnAllReceived()
    {
        _allReceived = true;
        Send(Due.AllReceived);
        _due &= ~Due.Credit;
        _connection.Budget.Return(ref _allowance, _received.Count, counts: IsBidirectional);
        if (_receiveError is not null)
        {
            _receiveEnded = true;
            EndIfDone();
        }
        else if (_reading.IsActive)
        {
            _target = default;
            OnEndRead();
            _reading.Complete(0);
        }
    }

    private void OnEndRead()
    {
        _endRead = true;
        _receiveEnded = true;
        EndIfDone();
    }

    private void OnRead(int count)
    {
        if (_allReceived)
        {
            _connection.Budget.Return(ref _allowance, _received.Count, counts: IsBidirectional);
            return;
        }

        _readSinceCredit += count;
        if (_readSinceCredit >= _allowance / 2)
        {
            var credit = _connection.Budget.Renew(ref _allowance, _readSinceCredit, counts: IsBidirectional);
            _readSinceCredit = 0;
            if (credit > 0)
            {
                _receiveCredit += credit;
                _creditToGrant += credit;
                Send(Due.Credit);
            }
        }
    }

    private void AbortReadCore(long errorCode, TransportException? reason = null)
    {
        if (_receiveError is not null || _receiveEnded)
        {
            return;
        }

        EndReceiving(reason ?? Disposed("Reading"));
        if (_allReceived)
        {
            _receiveEnded = true;
            EndIfDone();
        }
        else
        {
            _stopCode = errorCode;
            Send(Due.StopSending);
        }
    }

    private void EndReceiving(TransportException error)
    {
        if (_receiveError is not null || _endRead || !CanRead)
        {
            return;
        }

        _receiveError = error;
        _received.Clear();
        _connection.Budget.Return(ref _allowance, 0, counts: IsBidirectional);
        if (_reading.IsActive)
        {
            _target = default;
            _reading.Fail(error.Again());
        }
    }

    private void CancelRead(CancellationToken token)
    {
        lock (_connection.Gate)
        {
            if (_reading.IsCancelledBy(token))
            {
                _target = default;
                _reading.Fail(new OperationCanceledException(token));
            }
        }
    }
}
