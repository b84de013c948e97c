namespace RpcNet.Server.Internal;

/// <summary>Counts what waits for one limit. If there's no room, it finds the claim that has to yield.</summary>
internal sealed class WaitingRoom(int maxWaiting)
{
    private readonly Dictionary<object, SlotCaller> _callers = [];
    private long _counted;
    private int _claims;

    /// <summary>Besides its own waiting calls, a server has claims of calls that count at other servers.</summary>
    private long MaxClaims => (long)maxWaiting * (SlotTickets.ServersPerCall + 1);

    public bool HasMaxClaims => _claims >= MaxClaims;

    /// <param name="ahead">The calls that wait outside of the room.</param>
    public bool HasMaxCalls(int ahead) => _counted + ahead >= maxWaiting;

    public SlotCaller GetCaller(object key)
    {
        if (!_callers.TryGetValue(key, out var caller))
        {
            caller = new SlotCaller(key);
            _callers.Add(key, caller);
        }

        return caller;
    }

    public void ForgetIfIdle(SlotCaller caller)
    {
        if (caller is { Slots: 0, Claims.Count: 0 })
        {
            _callers.Remove(caller.Key);
        }
    }

    public void Add(SlotClaim claim)
    {
        claim.Caller = GetCaller(claim.CallerKey);
        claim.Node = claim.Caller.Claims.AddLast(claim);
        _claims++;
    }

    public void Remove(SlotClaim claim)
    {
        SetCounted(claim, 0);
        claim.Caller!.Claims.Remove(claim.Node!);
        ForgetIfIdle(claim.Caller);
        claim.Caller = null;
        _claims--;
    }

    /// <summary>The count may exceed MaxWaiting, because the calls of a lost server go on waiting at the others.</summary>
    public void SetCounted(SlotClaim claim, int calls)
    {
        var change = (int)Math.Min(calls, MaxClaims) - claim.Counted;
        claim.Counted += change;
        claim.Caller!.Counted += change;
        claim.Load.AddWaiting(change);
        _counted += change;
    }

    /// <summary>Returns the newest counted claim of the caller with the most calls, if that caller has to yield.</summary>
    public SlotClaim? FindYieldingCall(object newcomer)
    {
        var node = FindHeavier(newcomer, static c => c.Calls, static c => c.Counted > 0)?.Claims.Last;
        while (node is { Value.Counted: 0 })
        {
            node = node.Previous;
        }

        return node?.Value;
    }

    /// <summary>Returns the newest claim of the caller with the most claims, if that caller has to yield.</summary>
    public SlotClaim? FindYieldingClaim(object newcomer) =>
        FindHeavier(newcomer, static c => c.Claims.Count, static _ => true)?.Claims.Last?.Value;

    /// <summary>Nobody yields if the two callers would only swap ranks.</summary>
    private SlotCaller? FindHeavier(object newcomer, Func<SlotCaller, long> weigh, Func<SlotCaller, bool> canYield)
    {
        var own = _callers.TryGetValue(newcomer, out var caller) ? weigh(caller) : 0;
        return _callers.Values.Where(c => weigh(c) > own + 1 && canYield(c)).MaxBy(weigh);
    }
}
