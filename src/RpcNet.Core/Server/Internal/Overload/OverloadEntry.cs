using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>A call that arrives while its method has a measured limit.</summary>
/// <param name="onDecided">Told at most once whether the call starts or is refused. It must not call the controller.</param>
internal sealed class OverloadEntry(object caller, CallSpan span, Action<bool> onDecided)
{
    private TimeSpan? _latency;

    public object Caller => caller;

    public CallSpan Span => span;

    public Action<bool> OnDecided => onDecided;

    /// <summary>Null unless the call has got a slot or is a canary.</summary>
    public TimeSpan? StartedAt { get; set; }

    /// <summary>The calls that had a slot when this call got its slot, including itself; 0 without a slot.</summary>
    public int CallsAtStart { get; set; }

    public bool IsAnswered { get; private set; }

    /// <summary>The latency so far of a call that has got a slot, without its wait for the slot.</summary>
    public TimeSpan GetLatency(TimeSpan now) => _latency ?? now - StartedAt!.Value;

    public void End(in CallEnd end, TimeSpan now)
    {
        IsAnswered = end.Outcome == CallOutcome.Answered;
        if (now - StartedAt is { } run)
        {
            _latency = end.AddThreadWaits(run);
        }
    }
}
