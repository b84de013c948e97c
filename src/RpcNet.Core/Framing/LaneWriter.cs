using RpcNet.Memory;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Framing;

/// <summary>The position of an appended frame, to withdraw it before it's sent. A single word, so it can be read and written atomically.</summary>
internal readonly record struct FrameTicket(long Value)
{
    private const int OffsetBits = 28;

    public FrameTicket(long batch, int offset)
        : this((batch << OffsetBits) | (uint)offset)
    {
    }

    /// <summary>The frame wasn't appended yet.</summary>
    public static FrameTicket None => new(-1L);

    /// <summary>The lane had already failed, so the frame will never be sent.</summary>
    public static FrameTicket Refused => new(-2L);

    public long Batch => Value >> OffsetBits;

    public int Offset => (int)(Value & ((1 << OffsetBits) - 1));
}

/// <summary>
/// Writes the frames of a lane in batches. Callers append frames under a short lock. The first one that finds the writer idle starts it, and
/// it sends batches until none is left. Urgent frames are sent before other unsent data.
/// </summary>
/// <remarks>
/// <see cref="Append"/> copies the frame, so callers can reuse their buffers. Callers limit the queue: while <see cref="HasRoom"/> is false,
/// they wait in <see cref="WaitForRoomAsync"/>. Each of them can exceed the limit by one frame.
/// </remarks>
internal sealed class LaneWriter : IThreadPoolWorkItem, IDisposable
{
    private const int MaxWriteBytes = 64 * 1024;
    private const int InitialBytes = 4 * 1024;
    private const int UrgentBytes = 256;

    private readonly ITransportStream _stream;
    private readonly int _maxQueuedBytes;
    private readonly Action<Exception> _onFailed;
    private readonly Lock _gate = new();
    private PooledBufferWriter _pending;
    private PooledBufferWriter _sending;
    private PooledBufferWriter _urgent;
    private int _lastBatchBytes;
    private long _batch;
    private volatile int _queuedBytes;
    private bool _active;
    private bool _disposed;
    private Exception? _failure;
    private TaskCompletionSource? _room;

    public LaneWriter(ITransportStream stream, int maxQueuedBytes, MemoryAccount memory, Action<Exception> onFailed)
    {
        _stream = stream;
        _pending = new(InitialBytes) { Memory = memory };
        _sending = new(InitialBytes) { Memory = memory };
        _urgent = new(UrgentBytes) { Memory = memory };
        stream.Prioritize();
        stream.AllowInlineWrites();
        _maxQueuedBytes = maxQueuedBytes;
        _onFailed = onFailed;
    }

    /// <summary>Bytes that the transport hasn't taken yet; 0 after the lane has failed.</summary>
    public int QueuedBytes => _queuedBytes;

    /// <summary>Whether the queue is below its limit. Also true after the lane has failed.</summary>
    public bool HasRoom => _queuedBytes < _maxQueuedBytes;

    /// <summary>Whether frames are waiting for the next write.</summary>
    public bool HasBatch => _pending.Count > 0;

    /// <summary>Memory in use by the queue.</summary>
    public int BufferBytes
    {
        get
        {
            lock (_gate)
            {
                return _pending.Capacity + _sending.Capacity + _urgent.Capacity;
            }
        }
    }

    /// <summary>Appends a frame. Returns false if the lane has failed.</summary>
    /// <param name="inline">
    /// Whether an idle writer sends on the calling thread, which has the lowest latency. Otherwise it sends a moment later, so that frames of
    /// other calls can join the batch.
    /// </param>
    /// <exception cref="OutOfMemoryException">Nothing was appended, and the ticket wasn't set. The lane still works.</exception>
    public bool Append(
        in FrameHeader header, ReadOnlySpan<byte> extension, ReadOnlySpan<byte> payload, bool inline, out FrameTicket ticket)
    {
        var size = FrameHeader.Size + extension.Length + payload.Length;
        bool start;
        lock (_gate)
        {
            if (_failure is not null || _disposed)
            {
                ticket = FrameTicket.Refused;
                return false;
            }

            var span = _pending.GetSpan(size);
            ticket = new FrameTicket(_batch, _pending.Count);
            header.Write(span);
            extension.CopyTo(span[FrameHeader.Size..]);
            payload.CopyTo(span[(FrameHeader.Size + extension.Length)..]);
            _pending.Advance(size);
            _queuedBytes += size;
            start = !_active;
            _active = true;
        }

        Start(start, inline);
        return true;
    }

    /// <summary>Sends a frame without extension and payload before all other unsent frames.</summary>
    /// <remarks>Without memory for the frame, the lane fails, because the peer would wait for the frame forever.</remarks>
    public void AppendUrgent(in FrameHeader header)
    {
        bool start;
        lock (_gate)
        {
            if (_failure is not null || _disposed)
            {
                return;
            }

            try
            {
                header.Write(_urgent.GetSpan(FrameHeader.Size));
            }
            catch (OutOfMemoryException e)
            {
                Abort(e);
                Report(e);
                return;
            }

            _urgent.Advance(FrameHeader.Size);
            _queuedBytes += FrameHeader.Size;
            start = !_active;
            _active = true;
        }

        Start(start, inline: false);
    }

    /// <summary>Withdraws a frame that wasn't sent yet, by changing it to padding.</summary>
    /// <returns>Whether the frame was withdrawn.</returns>
    public bool TryWithdraw(FrameTicket ticket)
    {
        lock (_gate)
        {
            if (ticket.Batch != _batch || _disposed || _failure is not null)
            {
                return false;
            }

            _pending.Written[ticket.Offset + FrameHeader.LengthFieldSize] = (byte)FrameType.Padding;
            return true;
        }
    }

    /// <summary>Whether a frame was never passed to the transport. Also valid after the lane has failed.</summary>
    public bool IsUnsent(FrameTicket ticket)
    {
        lock (_gate)
        {
            return ticket == FrameTicket.Refused || ticket.Batch == _batch;
        }
    }

    /// <summary>Stops sending. After this, the result of <see cref="IsUnsent"/> doesn't change any more.</summary>
    public void Abort(Exception reason)
    {
        lock (_gate)
        {
            End(reason);
            if (!_active)
            {
                ReturnBuffers();
            }
        }
    }

    /// <summary>Waits until the queue is below its limit or the lane has failed.</summary>
    public Task WaitForRoomAsync()
    {
        lock (_gate)
        {
            if (HasRoom || _failure is not null || _disposed)
            {
                return Task.CompletedTask;
            }

            _room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _room.Task;
        }
    }

    void IThreadPoolWorkItem.Execute() => Send();

    public void Dispose()
    {
        lock (_gate)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
            _queuedBytes = 0;
            ReleaseWaiters();
            if (!_active)
            {
                ReturnBuffers();
            }
        }
    }

    private void Start(bool start, bool inline)
    {
        if (!start)
        {
            return;
        }

        if (inline)
        {
            Send();
        }
        else if (!InlineDispatcher.TryAddSend(this))
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>Sends until the queue is empty. Continues asynchronously if the transport can't take more data.</summary>
    private void Send()
    {
        while (TakeBatch())
        {
            ValueTask write;
            try
            {
                write = WriteBatch();
            }
            catch (Exception e)
            {
                Fail(e);
                return;
            }

            if (!write.IsCompletedSuccessfully)
            {
                _ = FinishAsync(write);
                return;
            }

            write.GetAwaiter().GetResult();
            BatchSent();
        }
    }

    private async Task FinishAsync(ValueTask write)
    {
        try
        {
            await write.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fail(e);
            return;
        }

        BatchSent();
        Send();
    }

    private ValueTask WriteBatch() => _sending.Count <= MaxWriteBytes
        ? _stream.WriteAsync(_sending.WrittenMemory, endStream: false)
        : WriteLargeBatchAsync();

    private async ValueTask WriteLargeBatchAsync()
    {
        var rest = _sending.WrittenMemory;
        while (!rest.IsEmpty)
        {
            var size = Math.Min(rest.Length, MaxWriteBytes);
            await _stream.WriteAsync(rest[..size], endStream: false).ConfigureAwait(false);
            rest = rest[size..];
        }
    }

    private bool TakeBatch()
    {
        lock (_gate)
        {
            if (_disposed || _failure is not null)
            {
                _active = false;
                ReturnBuffers();
                return false;
            }

            if (_urgent.Count > 0)
            {
                (_urgent, _sending) = (_sending, _urgent);
                return true;
            }

            if (_pending.Count == 0)
            {
                // An idle lane has no buffers. When it's used again, it rents buffers of the size of its last batch.
                _active = false;
                _pending.InitialCapacity = _sending.InitialCapacity = Math.Clamp(_lastBatchBytes, InitialBytes, MaxWriteBytes);
                ReturnBuffers();
                return false;
            }

            (_pending, _sending) = (_sending, _pending);
            _batch++;
            return true;
        }
    }

    private void BatchSent()
    {
        lock (_gate)
        {
            _lastBatchBytes = _sending.Count;
            _queuedBytes = _failure is null && !_disposed ? _queuedBytes - _sending.Count : 0;
            _sending.Reset(MaxWriteBytes);
            if (HasRoom)
            {
                ReleaseWaiters();
            }
        }
    }

    private void Fail(Exception exception)
    {
        lock (_gate)
        {
            _active = false;
            End(exception);
            ReturnBuffers();
        }

        Report(exception);
    }

    private void Report(Exception failure)
    {
        if (failure.IsOutOfMemory())
        {
            // Memory can run out under a lock or on an engine's thread, and the end of a connection runs user code.
            ThreadPool.UnsafeQueueUserWorkItem(_onFailed, failure, preferLocal: false);
        }
        else
        {
            _onFailed(failure);
        }
    }

    private void End(Exception reason)
    {
        _failure ??= reason;
        _queuedBytes = 0;
        ReleaseWaiters();
    }

    private void ReleaseWaiters()
    {
        _room?.TrySetResult();
        _room = null;
    }

    private void ReturnBuffers()
    {
        _pending.Dispose();
        _sending.Dispose();
        _urgent.Dispose();
    }
}
