using System.Threading.Tasks.Sources;
using RpcNet.Memory;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Collects the frames of all streams and writes them in batches. It owns the batches, the queues of streams that wait for
/// their turn, and the connection's own frames that are due.
/// </summary>
/// <remarks>
/// Callers hold the connection's lock, unless a member says otherwise. The loop runs on a thread of the pool, or for one batch
/// on the thread of a writer or of the liveness timer.
/// </remarks>
internal sealed class FrameSender(Lock gate, ResumableBytes output, MemoryAccount memory, TimeProvider time)
    : IValueTaskSource, IThreadPoolWorkItem
{
    /// <summary>The most bytes of one stream while others wait.</summary>
    private const int Turn = 16 * 1024;

    /// <summary>What urgent streams leave of a batch if others wait.</summary>
    private const int ShareOfOthers = FrameBuffer.Capacity / 4;

    /// <summary>What writers leave of a batch for credit, resets and the like.</summary>
    private const int ShareOfControl = 4 * 1024;

    /// <summary>What a connection holds while its socket takes nothing: a batch, its encrypted copy, and the next batch.</summary>
    private const int BlockedBytes = 3 * FrameBuffer.Capacity;

    private readonly Queue<StreamControl> _control = [];
    private readonly Queue<TcpSendingSide> _urgent = [];
    private readonly Queue<TcpSendingSide> _others = [];
    private readonly long[] _streamsToGrant = new long[2];
    private ManualResetValueTaskSourceCore<bool> _work;
    private FrameBuffer _next = new();
    private FrameBuffer _current = new();
    private Frame? _lastFrame;
    private SendTurn? _turn;
    private long _acknowledged;
    private bool _hasEnded;
    private bool _pingDue;
    private bool _pongDue;

    /// <summary>Whether the peer has sent something since this side last did. Then it needs a sign that this side is alive.</summary>
    private bool _owesSign;

    private bool _isWaiting;
    private bool _isBorrowed;
    private bool _isQueued;
    private bool _hasWork;

    /// <inheritdoc cref="Carrier.Scheduler"/>
    public Action<Action>? Scheduler { get; init; }

    private bool HasFrames => !_next.IsEmpty || _urgent.Count > 0 || _others.Count > 0;

    /// <summary>Adds a stream that has frames other than data to send.</summary>
    public void QueueControl(StreamControl stream)
    {
        if (!_hasEnded)
        {
            _control.Enqueue(stream);
            Wake();
        }
    }

    /// <summary>Adds a stream that has data to send. The caller wakes the sender.</summary>
    public void QueueData(TcpSendingSide stream)
    {
        if (!stream.IsQueued)
        {
            stream.IsQueued = true;
            (stream.IsUrgent ? _urgent : _others).Enqueue(stream);
        }
    }

    /// <summary>Copies data into the next batch if it fits and no other stream has waited for longer.</summary>
    public bool TrySend(TcpSendingSide stream, ReadOnlySpan<byte> data, bool isLast)
    {
        var isOvertaking = _urgent.Count > 0 || (_others.Count > 0 && !stream.IsUrgent);
        var reserved = ShareOfControl + (_others.Count > 0 ? ShareOfOthers : 0);
        if (isOvertaking || Frame.MaxSize + data.Length > _next.Room - reserved)
        {
            return false;
        }

        _next.AddData(stream.Id, data, isLast);
        return true;
    }

    /// <summary>Tells the peer that it can open another stream.</summary>
    public void GrantStream(TransportStreamDirection direction)
    {
        _streamsToGrant[(int)direction]++;
        Wake();
    }

    public void SendPing()
    {
        _pingDue = true;
        Wake();
    }

    public void SendPong()
    {
        _pongDue = true;
        Wake();
    }

    /// <summary>Notes that the peer needs a sign of life. Any frame will do.</summary>
    public void OweSign() => _owesSign = true;

    public void SendSignIfOwed()
    {
        if (_owesSign)
        {
            SendPong();
        }
    }

    /// <summary>Drops all that waits. After <see cref="Wake"/>, the loop sends the last frame, if there is one, and ends.</summary>
    public void End(Frame? last)
    {
        _hasEnded = true;
        _lastFrame = last;
        _control.Clear();
        _urgent.Clear();
        _others.Clear();
    }

    /// <summary>
    /// Whether the sender waits for work. If so, the caller must call <see cref="RunHere"/> when it has left the lock.
    /// </summary>
    public bool TryClaim()
    {
        var claimed = _isWaiting;
        _isWaiting = false;
        _hasWork = true;
        return claimed;
    }

    /// <summary>
    /// Sends the next batch on the calling thread, which is faster than waking another one. Called without the lock.
    /// </summary>
    public void RunHere()
    {
        _isBorrowed = true;
        _work.SetResult(true);
    }

    /// <summary>Returns what sends the writes that share their packets.</summary>
    public SendTurn GetTurn() => _turn ??= new SendTurn(RunHereIfIdle, RunHereIfIdle, time);

    /// <summary>Sends what waits for a <see cref="SendTurn"/>, because a close would discard it. Called without the lock.</summary>
    public void SendShared() => _turn?.Execute();

    void IValueTaskSource.GetResult(short token) => _work.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _work.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        // Only now can others resume the sender. Any earlier, it would continue on the pool, out of the timer's reach.
        _work.OnCompleted(continuation, state, token, flags);
        lock (gate)
        {
            _isWaiting = !_hasWork;
            if (_hasWork)
            {
                QueueToPool();
            }
        }
    }

    public void Wake()
    {
        if (TryClaim())
        {
            QueueToPool();
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (Interlocked.Exchange(ref _isQueued, false))
        {
            _work.SetResult(true);
        }
    }

    /// <summary>
    /// Sends the next batch on the calling thread if the sender waits for a thread of the pool. Called without the
    /// lock.
    /// </summary>
    public void RunHereIfQueued()
    {
        if (Interlocked.Exchange(ref _isQueued, false))
        {
            RunHere();
        }
    }

    /// <summary>
    /// Sends batches until <see cref="End"/>. Called without the lock. After a failure, it can be called again.
    /// </summary>
    public async Task RunAsync()
    {
        while (true)
        {
            ReadOnlyMemory<byte> batch;
            var hasEnded = false;
            lock (gate)
            {
                batch = NextBatch();
                if (batch.IsEmpty)
                {
                    hasEnded = _hasEnded;
                    _isBorrowed = false;
                    _work.Reset();
                    _hasWork = false;
                }
            }

            if (hasEnded)
            {
                return;
            }

            if (batch.IsEmpty)
            {
                await new ValueTask(this, _work.Version).ConfigureAwait(false);
                continue;
            }

            var writing = output.WriteAsync(batch);
            var held = writing.IsCompleted ? 0 : BlockedBytes;
            memory.Add(held);
            await writing.ConfigureAwait(false);
            memory.Add(-held);
            if (_isBorrowed && HasMoreToSend())
            {
                // A writer lends its thread for one batch, not for what others have added in the meantime.
                _isBorrowed = false;
                _hasWork = true;
                _work.Reset();
                await new ValueTask(this, _work.Version).ConfigureAwait(false);
            }
        }
    }

    private void RunHereIfIdle()
    {
        bool isClaimed;
        lock (gate)
        {
            isClaimed = TryClaim();
        }

        if (isClaimed)
        {
            RunHere();
        }
        else
        {
            RunHereIfQueued();
        }
    }

    private void QueueToPool()
    {
        Volatile.Write(ref _isQueued, true);
        if (Scheduler is { } schedule)
        {
            schedule(((IThreadPoolWorkItem)this).Execute);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
        }
    }

    private bool HasMoreToSend()
    {
        lock (gate)
        {
            return HasFrames;
        }
    }

    private ReadOnlyMemory<byte> NextBatch()
    {
        _current.Clear();
        if (!_hasEnded)
        {
            AddControl();
            AddAcknowledgement();
            AddData(_urgent, reserved: _others.Count > 0 ? ShareOfOthers : 0);
            AddData(_others, reserved: 0);
        }
        else
        {
            _next.Clear();
            if (_lastFrame is { } last)
            {
                _next.Add(last);
                _lastFrame = null;
            }
        }

        (_current, _next) = (_next, _current);
        _owesSign &= _current.IsEmpty;
        return _current.IsEmpty ? default : _current.Written;
    }

    private void AddControl()
    {
        while (_control.Count > 0 && _next.Room >= StreamControl.MaxBytes)
        {
            _control.Dequeue().WriteDueFrames(_next);
        }

        // The peer can open another stream only after it has got the frames of those that ended. So their number is limited.
        if (_control.Count > 0 || _next.Room < 4 * Frame.MaxSize)
        {
            return;
        }

        AddStreams(FrameKind.BidirectionalStreams, ref _streamsToGrant[0]);
        AddStreams(FrameKind.UnidirectionalStreams, ref _streamsToGrant[1]);
        AddSign(FrameKind.Ping, ref _pingDue);
        AddSign(FrameKind.Pong, ref _pongDue);
    }

    // It needs no batch of its own: the peer can't send much without credit, and gets a sign of life otherwise.
    private void AddAcknowledgement()
    {
        var received = output.Received;
        if (received > _acknowledged && _next.Room >= Frame.MaxSize && HasFrames)
        {
            _next.Add(new Frame(FrameKind.Acknowledge, received));
            _acknowledged = received;
        }
    }

    private void AddStreams(FrameKind kind, ref long count)
    {
        if (count > 0)
        {
            _next.Add(new Frame(kind, count));
            count = 0;
        }
    }

    private void AddSign(FrameKind kind, ref bool due)
    {
        if (due)
        {
            _next.Add(new Frame(kind));
            due = false;
        }
    }

    private void AddData(Queue<TcpSendingSide> streams, int reserved)
    {
        while (streams.Count > 0 && _next.Room - reserved > Frame.MaxSize)
        {
            var stream = streams.Dequeue();
            stream.IsQueued = false;
            if (stream.SendPart(_next, Math.Min(Turn, _next.Room - reserved - Frame.MaxSize)))
            {
                QueueData(stream);
            }
        }
    }
}
