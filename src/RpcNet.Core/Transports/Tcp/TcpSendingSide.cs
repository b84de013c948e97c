namespace RpcNet.Transports.Tcp;

/// <summary>
/// The sending side of a stream. It owns the unsent data, the pending write and the credit to send. The connection's lock
/// guards it: <see cref="WriteAsync"/> and <see cref="WritesClosed"/> take the lock, and callers of the other members hold
/// it, unless a member says otherwise.
/// </summary>
internal sealed class TcpSendingSide(StreamControl control) : TcpStreamSide<bool>(control)
{
    /// <summary>Bytes that a stream buffers while the peer gives no credit. Then writers wait.</summary>
    private const int MaxBacklog = 256 * 1024;

    private TaskCompletionSource? _writesClosed;

    /// <summary>What completed writes have left.</summary>
    private ByteQueue _backlog = new(control.Context.Memory);

    /// <summary>What a pending write has left, which comes after the backlog. It's the caller's buffer.</summary>
    private ReadOnlyMemory<byte> _unsent;

    private bool _unsentIsLast;
    private long _sendCredit = control.Context.PeerWindow;

    /// <summary>Whether a write with the end of the stream has completed.</summary>
    private bool _isFinished;

    private bool _lastSent;
    private bool _isDisposed;
    private TransportException? _error;

    /// <summary>Whether its data goes before that of other streams.</summary>
    public bool IsUrgent { get; private set; }

    /// <summary>Whether it's in a queue of the <see cref="FrameSender"/>, which alone uses this mark.</summary>
    public bool IsQueued { get; set; }

    public Task WritesClosed
    {
        get
        {
            lock (Context.Gate)
            {
                if (_writesClosed is null)
                {
                    _writesClosed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                    CompleteWritesClosed();
                }

                return _writesClosed.Task;
            }
        }
    }

    /// <summary>A write is still pending after an error if failing it ran out of memory.</summary>
    private bool CanAbort => !Control.HasSendingEnded && (_error is null || IsPending);

    private bool HasDataToSend => _backlog.Count > 0 || !_unsent.IsEmpty ? _sendCredit > 0 : IsPending;

    /// <summary>Makes the stream urgent. It needs no lock.</summary>
    public void Prioritize() => IsUrgent = true;

    public ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, bool endStream, bool isShared, CancellationToken cancellationToken)
    {
        if (!Control.CanWrite)
        {
            return ValueTask.FromException(new InvalidOperationException($"Stream {Id} can't be written on this side."));
        }

        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellationToken);
        }

        ValueTask result;
        SendTurn? turn;
        bool startsSender;
        lock (Context.Gate)
        {
            if (IsPending)
            {
                return ValueTask.FromException(new InvalidOperationException($"Another write to stream {Id} is pending."));
            }

            if (_error is not null || _isFinished || _isDisposed)
            {
                return ValueTask.FromException(_error?.Again() ?? Disposed("Writing"));
            }

            if (buffer.IsEmpty && !endStream)
            {
                return ValueTask.CompletedTask;
            }

            try
            {
                turn = isShared ? Context.Sender.GetTurn() : null;
                result = Accept(buffer, endStream, cancellationToken);
            }
            catch (OutOfMemoryException e)
            {
                var failure = StreamMemory.CreateFailure(e);
                Fail(failure);
                SendReset(StreamMemory.ErrorCode);
                return ValueTask.FromException(failure.Again());
            }

            startsSender = turn is null && Context.Sender.TryClaim();
        }

        turn?.Request();
        if (startsSender)
        {
            Context.Sender.RunHere();
        }

        return result;
    }

    /// <summary>Sends a part of what's waiting.</summary>
    /// <returns>Whether the stream could send more right now.</returns>
    public bool SendPart(FrameBuffer frames, int most)
    {
        if (!HasDataToSend)
        {
            return false;
        }

        most = (int)Math.Min(most, _sendCredit);
        if (_backlog.Count > 0)
        {
            var count = Math.Min(_backlog.Count, most);
            _lastSent = _isFinished && count == _backlog.Count;
            frames.AddData(Id, ref _backlog, count, _lastSent);
            _sendCredit -= count;
        }
        else
        {
            var count = Math.Min(_unsent.Length, most);
            var isComplete = count == _unsent.Length;
            _lastSent = isComplete && _unsentIsLast;
            frames.AddData(Id, _unsent.Span[..count], _lastSent);
            _sendCredit -= count;
            _unsent = _unsent[count..];
            if (isComplete)
            {
                _isFinished = _lastSent;
                CompletePending(true);
            }
        }

        return HasDataToSend;
    }

    public void ReceiveCredit(long credit)
    {
        if (!Control.CanWrite || credit > ErrorCodes.Largest - _sendCredit)
        {
            throw Failures.Violation($"impossible credit for stream {Id}");
        }

        _sendCredit += credit;
        if (HasDataToSend)
        {
            Context.Sender.QueueData(this);
            Context.Sender.Wake();
        }
    }

    public void ReceiveAllReceived()
    {
        if (!_lastSent || Control.HasSendingEnded)
        {
            throw Failures.Violation($"it acknowledged data of stream {Id} that wasn't sent");
        }

        _writesClosed?.TrySetResult();
        Control.EndSending();
    }

    public void ReceiveStopSending(long code)
    {
        if (!Control.CanWrite)
        {
            throw Failures.Violation($"it stopped stream {Id}, on which it sends");
        }

        if (CanAbort)
        {
            Fail(Aborted(code));
            SendReset(code);
        }
    }

    /// <summary>The application has disposed the stream. What it wrote with the end of the stream is still sent.</summary>
    public void Close()
    {
        _isDisposed = true;
        if (!_isFinished)
        {
            Abort(Context.DefaultErrorCode);
        }
    }

    /// <summary>Gives up writing, and resets the stream.</summary>
    public void Abort(long errorCode)
    {
        if (CanAbort)
        {
            Fail(Disposed("Writing"));
            SendReset(errorCode);
        }
    }

    /// <summary>Fails pending and later writes and drops the unsent data. The peer isn't told.</summary>
    public void Fail(TransportException error)
    {
        if (Control.HasSendingEnded)
        {
            return;
        }

        _error ??= error;
        _backlog.Clear();
        _unsent = default;
        if (IsPending)
        {
            FailPending(_error.Again());
        }

        CompleteWritesClosed();
    }

    protected override void OnCancelled(CancellationToken token)
    {
        FailPending(new OperationCanceledException(token));
        Abort(Context.DefaultErrorCode);
    }

    private ValueTask Accept(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken)
    {
        if (_backlog.Count == 0 && buffer.Length <= _sendCredit && Context.Sender.TrySend(this, buffer.Span, endStream))
        {
            _sendCredit -= buffer.Length;
            _isFinished = _lastSent = endStream;
            return ValueTask.CompletedTask;
        }

        // With credit, the data leaves soon and needn't be copied twice.
        var maxBacklog = StreamMemory.LimitSendBuffer(Context.Memory, MaxBacklog, inFlight: 0);
        ValueTask result;
        if ((_backlog.Count > 0 || buffer.Length > _sendCredit) && _backlog.Count + buffer.Length <= maxBacklog)
        {
            _backlog.Append(buffer.Span);
            _isFinished = endStream;
            result = ValueTask.CompletedTask;
        }
        else
        {
            _unsent = buffer;
            _unsentIsLast = endStream;
            result = new ValueTask(this, StartPending(cancellationToken));
        }

        if (HasDataToSend)
        {
            Context.Sender.QueueData(this);
        }

        return result;
    }

    // After the last data, the peer has or gets everything, and only its acknowledgement is missing.
    private void SendReset(long code)
    {
        if (!_lastSent)
        {
            Control.SendReset(code);
            Control.EndSending();
        }
    }

    private void CompleteWritesClosed()
    {
        if (_writesClosed is null)
        {
            return;
        }

        if (_error is not null)
        {
            _writesClosed.TrySetException(_error.Again());
            _ = _writesClosed.Task.Exception; // Marks the exception as observed: callers needn't await the task.
        }
        else if (Control.HasSendingEnded)
        {
            _writesClosed.TrySetResult();
        }
    }
}
