namespace RpcNet.Memory;

/// <summary>What one call holds: its buffers and its messages. They also count for its caller and its method.</summary>
internal sealed class CallMemory : MemoryCounter
{
    /// <summary>About what the objects of a call in a lane take, with its scope and a waiting handler.</summary>
    public const int LaneCallBytes = 2 << 10;

    /// <summary>The same for a call that has a stream or a web request.</summary>
    public const int StreamCallBytes = 4 << 10;

    private MemoryAccount _caller = null!;
    private MethodMemory? _method;
    private long _round;

    public override MemoryBudget Budget => _caller.Budget;

    /// <summary>Whether the budget lets the call start. A call whose method isn't known yet counts as heavy.</summary>
    public bool IsAdmissible => !Budget.IsFull || Budget.Admits(Bytes, _caller.Bytes, MethodBytes);

    private long MethodBytes => _method?.Bytes ?? long.MaxValue;

    /// <summary>Begins a call. A pooled object can begin another call after it was disposed.</summary>
    public CallMemory Open(MemoryAccount caller)
    {
        _caller = caller;
        _method = null;
        Reopen();
        return this;
    }

    /// <summary>Called at most once, while nothing else uses this object.</summary>
    public void SetMethod(MethodMemory method)
    {
        _method = method;
        if (Bytes > 0)
        {
            method.Add(Bytes);
        }
    }

    /// <inheritdoc cref="MethodMemory.TryStart"/>
    public bool TryStartStream(long round)
    {
        if (!_method!.TryStart(round, Budget))
        {
            return false;
        }

        _round = round;
        return true;
    }

    /// <summary>The call has received or sent a message of its stream, so its size now shows in the budget.</summary>
    public void OnItem<T>(in T item)
    {
        // A Stream begins with an empty chunk, which says nothing.
        if (_round != 0 && item is not RpcStreamChunk { Bytes.IsEmpty: true })
        {
            EndStart();
        }
    }

    public override void ThrowIfExhausted()
    {
        if (Budget.IsExhausted(Bytes) && !Budget.IsLight(MethodBytes))
        {
            throw new MemoryExhaustedException();
        }
    }

    protected override void OnChanged(long before, long after)
    {
        _caller.Add(after - before);
        _method?.Add(after - before);
        if (after == 0 && _round != 0)
        {
            EndStart();
        }
    }

    private void EndStart() => _method!.OnStarted(Interlocked.Exchange(ref _round, 0));
}
