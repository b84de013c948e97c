namespace RpcNet.Transports.Tcp;

internal sealed partial class TcpStream
{
    /// <summary>Bytes that a stream buffers while the peer gives no credit. Then writers wait.</summary>
    private const int MaxBacklog = 256 * 1024;

    private static readonly Action<object?, CancellationToken> s_cancelWrite = static (stream, token) => ((TcpStream)stream!).CancelWrite(token);

    private readonly PendingOperation<bool> _writing = new();
    private TaskCompletionSource? _writesClosed;

    /// <summary>What completed writes have left.</summary>
    private readonly ByteQueue _backlog;

    /// <summary>What a pending write has left, which comes after the backlog. It's the caller's buffer.</summary>
    private ReadOnlyMemory<byte> _unsent;

    private bool _unsentIsLast;
    private long _sendCredit;

    /// <summary>Whether a write with the end of the stream has completed.</summary>
    private bool _isFinished;

    private bool _lastSent;

    /// <summary>Whether the peer has everything, or gets a reset.</summary>
    private bool _sendEnded;

    private TransportException? _sendError;

    /// <summary>Whether its data goes before that of other streams.</summary>
    public bool IsUrgent { get; private set; }

    /// <summary>Whether it's in the connection's queue of streams with data to send.</summary>
    public bool IsQueued { get; set; }

    public Task WritesClosed
    {
        get
        {
            lock (_connection.Gate)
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

    private bool HasDataToSend => _backlog.Count > 0 || !_unsent.IsEmpty ? _sendCredit > 0 : _writing.IsActive;

    public void Prioritize() => IsUrgent = true;

    public ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken = default)
    {
        if (!CanWrite)
        {
            return ValueTask.FromException(new InvalidOperationException($"Stream {Id} can't be written on this side."));
        }

        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellationToken);
        }

        ValueTask result;
        bool startsSender;
        lock (_connection.Gate)
        {
            if (_writing.IsActive)
            {
                return ValueTask.FromException(new InvalidOperationException($"Another write to stream {Id} is pending."));
            }

            if (_sendError is not null || _isFinished || _disposed)
            {
                return ValueTask.FromException(_sendError?.Again() ?? Disposed("Writing"));
            }

            if (buffer.IsEmpty && !endStream)
            {
                return ValueTask.CompletedTask;
            }

            try
            {
                result = Accept(buffer, endStream, cancellationToken);
            }
            catch (OutOfMemoryException e)
            {
                var failure = StreamMemory.CreateFailure(e);
                EndSending(failure);
                SendReset(StreamMemory.ErrorCode);
                return ValueTask.FromException(failure.Again());
            }

            startsSender = _connection.TryClaimSender();
        }

        if (startsSender)
        {
            _connection.RunSender();
        }

        return result;
    }

    public void AbortWrite(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        lock (_connection.Gate)
        {
            AbortWriteCore(errorCode);
        }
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
            frames.AddData(Id, _backlog, count, _lastSent);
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
                _writing.Complete(true);
            }
        }

        return HasDataToSend;
    }

    public void ReceiveCredit(long credit)
    {
        if (!CanWrite || credit > ErrorCodes.Largest - _sendCredit)
        {
            throw Failures.Violation($"impossible credit for stream {Id}");
        }

        _sendCredit += credit;
        if (HasDataToSend)
        {
            _connection.SendData(this);
            _connection.WakeSender();
        }
    }

    public void ReceiveAllReceived()
    {
        if (!_lastSent || _sendEnded)
        {
            throw Failures.Violation($"it acknowledged data of stream {Id} that wasn't sent");
        }

        _sendEnded = true;
        CompleteWritesClosed();
        EndIfDone();
    }

    public void ReceiveStopSending(long code)
    {
        if (!CanWrite)
        {
            throw Failures.Violation($"it stopped stream {Id}, on which it sends");
        }

        if (!_sendEnded && _sendError is null)
        {
            EndSending(Aborted(code));
            SendReset(code);
        }
    }

    private ValueTask Accept(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken)
    {
        if (_backlog.Count == 0 && buffer.Length <= _sendCredit && _connection.TrySend(this, buffer.Span, endStream))
        {
            _sendCredit -= buffer.Length;
            _isFinished = _lastSent = endStream;
            return ValueTask.CompletedTask;
        }

        // With credit, the data leaves soon and needn't be copied twice.
        var maxBacklog = StreamMemory.LimitSendBuffer(_connection.Memory, MaxBacklog, inFlight: 0);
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
            result = new ValueTask(_writing, _writing.Start(s_cancelWrite, this, cancellationToken));
        }

        if (HasDataToSend)
        {
            _connection.SendData(this);
        }

        return result;
    }

    private void AbortWriteCore(long errorCode)
    {
        if (!_sendEnded && _sendError is null)
        {
            EndSending(Disposed("Writing"));
            SendReset(errorCode);
        }
    }

    // After the last data, the peer has or gets everything, and only its acknowledgement is missing.
    private void SendReset(long code)
    {
        if (!_lastSent)
        {
            _sendEnded = true;
            _resetCode = code;
            Send(Due.Reset);
            EndIfDone();
        }
    }

    private void EndSending(TransportException error)
    {
        if (_sendError is not null || _sendEnded)
        {
            return;
        }

        _sendError = error;
        _backlog.Clear();
        _unsent = default;
        if (_writing.IsActive)
        {
            _writing.Fail(error.Again());
        }

        CompleteWritesClosed();
    }

    private void CompleteWritesClosed()
    {
        if (_writesClosed is null)
        {
            return;
        }

        if (_sendError is not null)
        {
            _writesClosed.TrySetException(_sendError.Again());
            _ = _writesClosed.Task.Exception; // Marks the exception as observed: callers needn't await the task.
        }
        else if (_sendEnded)
        {
            _writesClosed.TrySetResult();
        }
    }

    private void CancelWrite(CancellationToken token)
    {
        lock (_connection.Gate)
        {
            if (_writing.IsCancelledBy(token))
            {
                _writing.Fail(new OperationCanceledException(token));
                AbortWriteCore(_connection.Options.DefaultStreamErrorCode);
            }
        }
    }
}
