using System.Threading.Tasks.Sources;

namespace RpcNet.Transports.Tcp;

internal sealed partial class TcpConnection : IValueTaskSource, IThreadPoolWorkItem
{
    /// <summary>The most bytes of one stream while others wait.</summary>
    private const int Turn = 16 * 1024;

    /// <summary>What urgent streams leave of a batch if others wait.</summary>
    private const int ShareOfOthers = FrameBuffer.Capacity / 4;

    /// <summary>What writers leave of a batch for credit, resets and the like.</summary>
    private const int ShareOfControl = 4 * 1024;

    /// <summary>What a connection holds while its socket takes nothing: a batch, its encrypted copy, and the next batch.</summary>
    private const int BlockedBytes = 3 * FrameBuffer.Capacity;

    private readonly Queue<TcpStream> _control = [];
    private readonly Queue<TcpStream> _urgent = [];
    private readonly Queue<TcpStream> _others = [];
    private readonly long[] _streamsToGrant = new long[2];
    private ManualResetValueTaskSourceCore<bool> _work;
    private FrameBuffer _next = new();
    private FrameBuffer _current = new();
    private Frame? _lastFrame;
    private bool _pingDue;
    private bool _pongDue;
    private bool _senderWaits;
    private bool _senderIsBorrowed;
    private bool _senderIsQueued;
    private bool _senderHasWork;

    /// <summary>Adds a stream that has frames other than data to send.</summary>
    internal void SendControl(TcpStream stream)
    {
        if (_end is null)
        {
            _control.Enqueue(stream);
            WakeSender();
        }
    }

    /// <summary>Adds a stream that has data to send. The caller wakes the sender.</summary>
    internal void SendData(TcpStream stream)
    {
        if (!stream.IsQueued)
        {
            stream.IsQueued = true;
            (stream.IsUrgent ? _urgent : _others).Enqueue(stream);
        }
    }

    /// <summary>Copies data into the next batch if it fits and no other stream has waited for longer.</summary>
    internal bool TrySend(TcpStream stream, ReadOnlySpan<byte> data, bool isLast)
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

    /// <summary>Whether the sender waits for work. If so, the caller must call <see cref="RunSender"/> when it has left the lock.</summary>
    internal bool TryClaimSender()
    {
        var claimed = _senderWaits;
        _senderWaits = false;
        _senderHasWork = true;
        return claimed;
    }

    /// <summary>Sends the next batch on the calling thread, which is faster than waking another one.</summary>
    internal void RunSender()
    {
        _senderIsBorrowed = true;
        _work.SetResult(true);
    }

    void IValueTaskSource.GetResult(short token) => _work.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _work.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        // Only now can others resume the sender. Any earlier, it would continue on the pool, out of the timer's reach.
        _work.OnCompleted(continuation, state, token, flags);
        lock (Gate)
        {
            _senderWaits = !_senderHasWork;
            if (_senderHasWork)
            {
                QueueSender();
            }
        }
    }

    internal void WakeSender()
    {
        if (TryClaimSender())
        {
            QueueSender();
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (Interlocked.Exchange(ref _senderIsQueued, false))
        {
            _work.SetResult(true);
        }
    }

    private void QueueSender()
    {
        Volatile.Write(ref _senderIsQueued, true);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
    }

    /// <summary>Sends the next batch on the calling thread if the sender waits for a thread of the pool.</summary>
    private void RunQueuedSender()
    {
        if (Interlocked.Exchange(ref _senderIsQueued, false))
        {
            RunSender();
        }
    }

    private async Task SendAsync()
    {
        try
        {
            while (true)
            {
                ReadOnlyMemory<byte> batch;
                var hasEnded = false;
                lock (Gate)
                {
                    batch = NextBatch();
                    if (batch.IsEmpty)
                    {
                        hasEnded = _end is not null;
                        _senderIsBorrowed = false;
                        _work.Reset();
                        _senderHasWork = false;
                    }
                }

                if (hasEnded)
                {
                    await Carrier.EndWritesAsync().ConfigureAwait(false);
                    return;
                }

                if (batch.IsEmpty)
                {
                    await new ValueTask(this, _work.Version).ConfigureAwait(false);
                    continue;
                }

                var writing = _tls.WriteAsync(batch, CancellationToken.None);
                var held = writing.IsCompleted ? 0 : BlockedBytes;
                Memory.Add(held);
                await writing.ConfigureAwait(false);
                Memory.Add(-held);
                if (_senderIsBorrowed && HasMoreToSend())
                {
                    // A writer lends its thread for one batch, not for what others have added in the meantime.
                    _senderIsBorrowed = false;
                    _senderHasWork = true;
                    _work.Reset();
                    await new ValueTask(this, _work.Version).ConfigureAwait(false);
                }
            }
        }
        catch (OutOfMemoryException e) when (Volatile.Read(ref _end) is null)
        {
            // The thread may be a writer's, which must not run a logger. The socket still works, so the peer can be told.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            EndAfter(e);
            await SendAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The peer may have closed the connection. The receiver is about to read why, or that there's no reason.
            await Task.WhenAny(_receiving, Task.Delay(s_closeTimeout, _time)).ConfigureAwait(false);
            EndAfter(e);
        }
    }

    private bool HasMoreToSend()
    {
        lock (Gate)
        {
            return !_next.IsEmpty || _urgent.Count > 0 || _others.Count > 0;
        }
    }

    private ReadOnlyMemory<byte> NextBatch()
    {
        _current.Clear();
        if (_end is null)
        {
            AddControl();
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
        while (_control.Count > 0 && _next.Room >= TcpStream.MaxControlBytes)
        {
            _control.Dequeue().WriteControl(_next);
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

    private void AddData(Queue<TcpStream> streams, int reserved)
    {
        while (streams.Count > 0 && _next.Room - reserved > Frame.MaxSize)
        {
            var stream = streams.Dequeue();
            stream.IsQueued = false;
            if (stream.SendPart(_next, Math.Min(Turn, _next.Room - reserved - Frame.MaxSize)))
            {
                SendData(stream);
            }
        }
    }
}
