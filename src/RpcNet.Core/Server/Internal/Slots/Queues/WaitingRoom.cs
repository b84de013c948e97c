namespace RpcNet.Server.Internal;

/// <summary>Counts what waits for one limit. If there's no room, it finds the claim that has to yield.</summary>
internal sealed class WaitingRoom(int maxWaiting, bool limitsClients)
{
    /// <summary>Bounds the number of calls that a client can report for a claim that has no limit.</summary>
    private const int MaxReported = 100_000;

    private readonly Dictionary<object, SlotCaller> _callers = [];

    /// <summary>The callers with a counted claim. Under overload, each new call looks for the heaviest.</summary>
    private readonly SortedSet<SlotCaller> _byWeight =
        new(Comparer<SlotCaller>.Create(static (a, b) => Nullable.Compare(a.Weight, b.Weight)));
    private long _counted;
    private long _weighings;
    private int _claims;
    private bool _limitsClients = limitsClients;

    public int MaxWaiting { get; set; } = maxWaiting;

    /// <summary>Besides its own waiting calls, a server has claims of calls that count at other servers.</summary>
    private long MaxClaims => (long)MaxWaiting * (SlotTickets.ServersPerCall + 1);

    public IEnumerable<SlotClaim> Claims => _callers.Values.SelectMany(static caller => caller.Claims);

    public bool HasMaxClaims => _claims >= MaxClaims;

    /// <param name="ahead">The calls that wait outside of the room.</param>
    public bool HasMaxCalls(int ahead) => _counted + ahead >= MaxWaiting;

    public bool Limits(SlotClaim claim) => _limitsClients || !claim.WaitsAtOwnClient;

    public void SetLimitsClients(bool limits)
    {
        var counts = Claims.Select(static claim => (Claim: claim, Calls: claim.Counted)).ToList();
        counts.ForEach(count => SetCounted(count.Claim, 0));
        _limitsClients = limits;
        counts.ForEach(count => SetCounted(count.Claim, count.Calls));
    }

    public bool HasCaller(object key) => _callers.ContainsKey(key);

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
        var change = (int)Math.Min(calls, Limits(claim) ? MaxClaims : MaxReported) - claim.Counted;
        claim.Counted += change;
        claim.Load.AddWaiting(change);
        if (Limits(claim))
        {
            claim.Caller!.Counted += change;
            _counted += change;
            Weigh(claim.Caller);
        }
    }

    /// <summary>Must follow each change of the caller's slots.</summary>
    public void Weigh(SlotCaller caller)
    {
        if (caller.Weight is not null)
        {
            _byWeight.Remove(caller);
            caller.Weight = null;
        }

        if (caller.Counted > 0)
        {
            caller.Weight = (caller.Calls, ++_weighings);
            _byWeight.Add(caller);
        }
    }

    /// <summary>Returns the newest counted claim of the caller with the most calls, if that caller has to yield.</summary>
    public SlotClaim? FindYieldingCall(object newcomer)
    {
        var node = FindYielding(_byWeight.Max, newcomer, static c => c.Calls)?.Claims.Last;
        while (node is not null && (node.Value.Counted == 0 || !Limits(node.Value)))
        {
            node = node.Previous;
        }

        return node?.Value;
    }

    /// <summary>Returns the newest claim of the caller with the most claims, if that caller has to yield.</summary>
    public SlotClaim? FindYieldingClaim(object newcomer)
    {
        var heaviest = _callers.Values.MaxBy(static c => c.Claims.Count);
        return FindYielding(heaviest, newcomer, static c => c.Claims.Count)?.Claims.Last?.Value;
    }

    /// <summary>Nobody yields if the two callers would only swap ranks.</summary>
    private SlotCaller? FindYielding(SlotCaller? heaviest, object newcomer, Func<SlotCaller, long> weigh)
    {
        var own = _callers.TryGetValue(newcomer, out var caller) ? weigh(caller) : 0;
        return heaviest is not null && weigh(heaviest) > own + 1 ? heaviest : null;
    }
}
