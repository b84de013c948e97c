using RpcNet.Transports.Ngtcp2.Internal.Buffers;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

internal sealed partial class Stream
{
    private ReceiveBuffer _received;
    private OperationSource<int>? _read;
    private Memory<byte> _readBuffer;
    private CancellationToken _readCancellation;
    private TransportException? _readEnd;
    private int _readFilled;
    private bool _readPending;
    private bool _completionScheduled;
    private bool _finReceived;
    private bool _finDelivered;
    private volatile bool _readsInline;

    public void AllowInlineReads() => _readsInline = true;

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

        var read = 0;
        var attention = false;
        short token = 0;
        lock (_gate)
        {
            if (_readPending)
            {
                throw new InvalidOperationException("A read is pending already.");
            }

            if (buffer.IsEmpty)
            {
                return _readEnd is { } ended && _received.Length == 0
                    ? ValueTask.FromException<int>(ended.Again())
                    : new ValueTask<int>(0);
            }

            if (_received.Length > 0)
            {
                read = _received.Read(buffer.Span, _connection.Chunks);
                _streamCredit += read;
                attention = (!_finReceived && _streamCredit >= _creditStep)
                    || (_closed && _received.Length == 0);
            }
            else if (_finReceived && _readEnd is null)
            {
                _finDelivered = true;
                return new ValueTask<int>(0);
            }
            else if (_readEnd is { } end)
            {
                return ValueTask.FromException<int>(end.Again());
            }
            else
            {
                _read ??= new OperationSource<int>();
                _readPending = true;
                _readBuffer = buffer;
                _readFilled = 0;
                _readCancellation = cancellationToken;
                token = _read.Arm();
            }
        }

        if (read > 0)
        {
            AddConnectionCredit(read);
            if (attention)
            {
                RequestAttention();
            }

            return new ValueTask<int>(read);
        }

        _read!.Register(static state => ((Stream)state!).CancelRead(), this, cancellationToken);
        return new ValueTask<int>(_read, token);
    }

    public void AbortRead(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        AbortRead(errorCode, reason: null);
    }

    /// <summary>The next data of the stream has arrived. I/O thread, within a callback of libngtcp2.</summary>
    public void OnData(ReadOnlySpan<byte> data, bool fin)
    {
        _connection.Loop.ExpectMore();
        var received = data.Length;
        var granted = 0;
        var streamCredit = 0;
        int unread;
        TransportException? failure = null;
        lock (_gate)
        {
            if (_readEnd is not null)
            {
                granted = data.Length;
            }
            else
            {
                if (_readPending && _received.Length == 0 && !data.IsEmpty)
                {
                    var target = _readBuffer.Span[_readFilled..];
                    granted = Math.Min(target.Length, data.Length);
                    data[..granted].CopyTo(target);
                    _readFilled += granted;
                    data = data[granted..];
                }

                if (!data.IsEmpty)
                {
                    var before = _received.Length;
                    failure = Keep(data);
                    granted += data.Length - (_received.Length - before);
                }

                _finReceived |= fin && failure is null;
            }

            unread = _received.Length;
            _streamCredit += granted;
            if (!fin && _streamCredit >= _creditStep)
            {
                (streamCredit, _streamCredit) = (_streamCredit, 0);
            }

            if (_readPending && !_completionScheduled)
            {
                _completionScheduled = true;
                _connection.Loop.ScheduleCompletion(this);
            }
        }

        var connectionCredit = IsBidirectional ? received : granted;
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
        else if (streamCredit > 0)
        {
            GrantStreamCredit(streamCredit);
        }
    }

    /// <summary>The peer has reset its side. I/O thread, within a callback of libngtcp2.</summary>
    public void OnReset(long code)
    {
        lock (_gate)
        {
            if (_finReceived)
            {
                return;
            }
        }

        _connection.LostStreams.Watch();
        FailReading(new TransportException(TransportError.StreamAborted, $"The peer reset the stream with code {code}.", code), drop: true);
    }

    // The window is extended in a few steps, since each step costs a frame.
    private static int CreditStep(int allowance) => allowance / 4;

    private void AbortRead(long errorCode, TransportException? reason)
    {
        int dropped;
        bool pending;
        lock (_gate)
        {
            if (!CanRead || _readEnd is not null || _finDelivered)
            {
                return;
            }

            _readEnd = reason ?? Failures.Disposed("The stream's read side");
            _abortRead = errorCode;
            dropped = _received.Clear(_connection.Chunks);
            pending = TakePendingRead();
        }

        if (pending)
        {
            _read!.SetException(_readEnd.Again());
        }

        AddConnectionCredit(dropped);
        RequestAttention();
    }

    // Returns why the stream must fail, or null.
    private TransportException? Keep(ReadOnlySpan<byte> data)
    {
        if (StreamMemory.MustDrop(_connection.Chunks.Memory, _received.Length + data.Length, IsBidirectional, _readsInline))
        {
            return StreamMemory.CreateFailure();
        }

        try
        {
            _received.Append(data, _connection.Chunks);
            return null;
        }
        catch (OutOfMemoryException e)
        {
            return StreamMemory.CreateFailure(e);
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
            GrowWindow(read);
            credit = _connection.FlowControl.Budget.Renew(ref _allowance, read, _window);
        }

        _creditStep = CreditStep(_allowance);
        if (credit > 0)
        {
            _connection.FlowControl.ExtendStream(Id, credit);
        }
    }

    // A peer that uses up a window in less than two round trips could send more.
    private void GrowWindow(int read)
    {
        var now = _connection.Loop.Now;
        if (_window < _connection.Options.ConnectionReceiveWindow
            && (now - _extendedAt) / (2.0 * _connection.Native.Info.MinRtt) < (double)read / _allowance)
        {
            _window = (int)Math.Min(2L * _window, _connection.Options.ConnectionReceiveWindow);
        }

        _extendedAt = now;
    }

    private void ReturnAllowance(int needed)
    {
        if (IsBidirectional)
        {
            _connection.FlowControl.Budget.Return(ref _allowance, needed);
        }
    }

    // With all data that has arrived in this turn of the loop.
    private void CompleteRead()
    {
        int result;
        lock (_gate)
        {
            _completionScheduled = false;
            if (!_readPending || (_readFilled == 0 && !_finReceived))
            {
                return;
            }

            result = _readFilled;
            _finDelivered |= result == 0;
            TakePendingRead();
        }

        _read!.SetResult(result, inline: _readsInline && result > 0);
    }

    private bool TakePendingRead()
    {
        var pending = _readPending;
        _readPending = false;
        _readBuffer = default;
        _readFilled = 0;
        return pending;
    }

    private void CancelRead()
    {
        lock (_gate)
        {
            // Data that was copied already must be delivered.
            if (!_readPending || _readFilled > 0)
            {
                return;
            }

            TakePendingRead();
        }

        _read!.SetException(new OperationCanceledException(_readCancellation));
    }

    private void EndReading(long? code)
    {
        lock (_gate)
        {
            if (!CanRead || _finReceived)
            {
                return;
            }
        }

        FailReading(new TransportException(
            TransportError.StreamAborted, $"The stream was closed with code {code ?? 0}.", code ?? 0));
    }

    private void FailReading(TransportException reason, bool drop = false)
    {
        var dropped = 0;
        bool pending;
        int filled;
        lock (_gate)
        {
            if (!CanRead || _readEnd is not null)
            {
                return;
            }

            if (!_finReceived)
            {
                _readEnd = reason;
            }

            if (drop)
            {
                dropped = _received.Clear(_connection.Chunks);
            }

            filled = _readFilled;
            pending = TakePendingRead();
            _finDelivered |= pending && filled == 0 && _finReceived;
        }

        if (dropped > 0 && !IsBidirectional)
        {
            _connection.FlowControl.ExtendConnection(dropped);
        }

        if (!pending)
        {
            return;
        }

        if (filled > 0 || _finReceived)
        {
            _read!.SetResult(filled);
        }
        else
        {
            _read!.SetException(reason.Again());
        }
    }
}
