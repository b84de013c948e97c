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

    public override MemoryBudget Budget => _caller.Budget;

    /// <summary>Begins a call. A pooled object can begin another call after it was disposed.</summary>
    public CallMemory Open(MemoryAccount caller)
    {
        _caller = caller;
        _method = null;
        Reopen();
        return this;
    }

    /// <summary>Called only while nothing else uses this object.</summary>
    public void SetMethod(MethodMemory method)
    {
        if (Bytes > 0)
        {
            _method?.Add(-Bytes);
            method.Add(Bytes);
        }

        _method = method;
    }

    /// <summary>Whether the budget lets the call start.</summary>
    /// <param name="arrivingBytes">The length of a request that hasn't been read yet.</param>
    public bool IsAdmissible(long arrivingBytes = 0) => !Budget.IsFull(Bytes) || IsLight(arrivingBytes);

    /// <summary>Whether its caller holds little, or else its method: one connection can carry the calls of many users.</summary>
    /// <inheritdoc cref="IsAdmissible"/>
    public bool IsLight(long arrivingBytes = 0) =>
        Budget.IsLight(Math.Min(_caller.Bytes, _method?.Bytes ?? long.MaxValue) + arrivingBytes);

    public override void ThrowIfExhausted(long neededBytes = 0)
    {
        if (Budget.IsExhausted(Bytes) && !IsLight(neededBytes))
        {
            throw new MemoryExhaustedException();
        }
    }

    protected override void OnChanged(long before, long after)
    {
        _caller.Add(after - before);
        _method?.Add(after - before);
    }
}
