namespace RpcNet.Server.Internal;

/// <summary>
/// The calls that are in flight without a slot, mostly from before the limit. Until they have ended, a few new calls start
/// as canaries. If canaries are answered, the backlog isn't what makes calls fail.
/// </summary>
internal sealed class Backlog(OverloadEvidence evidence, MethodLoad load, TimeSpan start)
{
    /// <summary>Canaries take at most this share of the capacity, and at most this many start in a patience.</summary>
    private const double CanaryShare = 0.15;
    private const int MaxCanaries = 8;

    /// <summary>A streak of cheap answers counts if chance would give it this rarely.</summary>
    private const double Coincidence = 0.001;
    private const int ShortestStreak = 2;

    /// <summary>Holding may cost as many cheap calls as all calls that arrive in this many patiences.</summary>
    private const int Budget = 2;

    private readonly int _firstCount = load.InFlight;
    private readonly HashSet<OverloadEntry> _newCalls = [];
    private readonly Queue<OverloadEntry> _canaries = new();
    private readonly TimeSpan _start = start;
    private TimeSpan _nextCanaryAt = start;

    /// <summary>It never rises, so calls that are on their way to the limit don't take each other's slots.</summary>
    public int Count { get; private set; } = int.MaxValue;

    public TimeSpan ShrankAt { get; private set; } = start;

    /// <summary>Whether most of the calls from before the limit are still in flight.</summary>
    public bool IsMostlyLeft => 2 * (Count - _newCalls.Count) > _firstCount;

    /// <summary>The remaining calls no longer count against the limit.</summary>
    public void Forget() => Count = 0;

    /// <param name="queued">The calls that have a slot or wait for a slot.</param>
    public void Update(int queued, TimeSpan now)
    {
        var count = Math.Max(0, load.InFlight - queued);
        if (count < Count)
        {
            Count = count;
            ShrankAt = now;
        }
    }

    /// <summary>Adds a new call that starts without a slot.</summary>
    public void Add(OverloadEntry call) => _newCalls.Add(call);

    public void Remove(OverloadEntry call) => _newCalls.Remove(call);

    public bool HasCostTooMuch(TimeSpan now) =>
        evidence.CheapAnswers * ((now - _start) / evidence.Patience) > Budget * evidence.AllArrivals;

    public bool IsCanaryDue(TimeSpan now) => now >= _nextCanaryAt;

    public void AddCanary(OverloadEntry call, TimeSpan now)
    {
        var perPatience = Math.Clamp(CanaryShare * evidence.Capacity * evidence.Patience.TotalSeconds, 1, MaxCanaries);
        _nextCanaryAt = now + (evidence.Patience / perPatience);
        call.StartedAt = now;
        Add(call);
        _canaries.Enqueue(call);
        if (_canaries.Count > 2 * MaxCanaries)
        {
            _canaries.Dequeue();
        }
    }

    public bool AreCanariesAnswered(TimeSpan within, TimeSpan now)
    {
        var streak = 0;
        foreach (var call in _canaries)
        {
            if (!call.IsAnswered || call.GetLatency(now) > within)
            {
                streak = 0;
                continue;
            }

            streak++;
            var isChance = streak < ShortestStreak || Math.Pow(evidence.CheapAnswers / evidence.AllArrivals, streak) > Coincidence;
            if (!isChance || !CheapCalls.IsCheap(call.GetLatency(now), evidence.Patience))
            {
                return true;
            }
        }

        return false;
    }
}
