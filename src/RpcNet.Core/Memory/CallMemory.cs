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
    private long _bytesAtStart;
    private bool _isStarting;
    private bool _isStream;

    public override MemoryBudget Budget => _caller.Budget;

    /// <summary>Whether the budget lets the call start. A call whose method isn't known yet counts as heavy.</summary>
    public bool IsAdmissible => !Budget.IsFull || Budget.Admits(Bytes, _caller.Bytes, MethodBytes);

    /// <inheritdoc cref="MethodMemory.IsLarge"/>
    public bool IsOfLargeMethod => _method!.IsLarge;

    /// <inheritdoc cref="MethodMemory.LargeCalls"/>
    public long LargeCallsOfMethod => _method!.LargeCalls;

    private long MethodBytes => _method?.Bytes ?? long.MaxValue;

    /// <summary>Begins a call. A pooled object can begin another call after it was disposed.</summary>
    public CallMemory Open(MemoryAccount caller)
    {
        _caller = caller;
        _method = null;
        _isStarting = false;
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

    /// <summary>Starts a unary call that is expected to be small.</summary>
    public void Start() => Start(round: 0, isStream: false);

    /// <inheritdoc cref="MethodMemory.TryStart"/>
    public bool TryStart(long round, bool isStream)
    {
        if (!_method!.TryStart(round, Budget))
        {
            return false;
        }

        Start(round, isStream);
        return true;
    }

    /// <summary>The call has received or sent a message of its stream, so its size now shows in the budget.</summary>
    public void OnItem<T>(in T item)
    {
        // A Stream begins with an empty chunk, which says nothing.
        if (_isStarting && item is not RpcStreamChunk { Bytes.IsEmpty: true })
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
        var hasLargeResponse = !_isStream && after - _bytesAtStart >= MethodMemory.LargeBytes;
        var leavesItsGroup = after == 0 && _round != 0;
        if (_isStarting && (hasLargeResponse || leavesItsGroup))
        {
            EndStart();
        }
    }

    private void Start(long round, bool isStream)
    {
        _round = round;
        _isStream = isStream;
        _bytesAtStart = Bytes;
        _isStarting = true;
    }

    private void EndStart()
    {
        // A stream's two directions can get here together.
        if (Interlocked.Exchange(ref _isStarting, false))
        {
            _method!.OnSizeKnown(_round, growth: Bytes - _bytesAtStart);
        }
    }
}
