using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>
/// One trial of a limit, until the limit is removed. The limit never rests: it's raised while calls are quick, and
/// halved when they're slow. If halving doesn't make them quick, their number isn't what slows them down.
/// </summary>
/// <remarks>Constants that are times are multiples of the callers' patience.</remarks>
internal sealed class MeasuredLimit
{
    public const double QuickLatency = 0.5;

    /// <summary>A raise aims at this latency, which leaves time for the wait for a slot and for the network.</summary>
    private const double HighLatency = 0.65;

    /// <summary>The first limit aims at this latency, so that calls are quick even at half the estimated capacity.</summary>
    private const double FirstLatency = QuickLatency / 2;

    /// <summary>One cut takes back a raise, and another allows for a capacity that has fallen.</summary>
    private const int CutsPerRaise = 2;

    /// <summary>A call waits for a thread to be read, dispatched, started, resumed and answered.</summary>
    private const int ThreadTurns = 5;

    /// <summary>Any call has ended by then, unless it ignores its token.</summary>
    private const double LongestStep = 1.5;

    /// <summary>A new trial costs about two patiences, or 2 % of this.</summary>
    private const int Lifetime = 100;

    /// <summary>A call whose timeout is longer by this factor outlasts the calls ahead of it.</summary>
    private const double PatientTimeout = 1.5;

    private readonly OverloadEvidence _evidence;
    private readonly IOverloadObserver _observer;
    private readonly OverloadRules _rules;
    private readonly MeasuredQueue _queue;
    private readonly Backlog _backlog;
    private readonly TimeSpan _expiresAt;
    private readonly CheapCalls _cheapCalls;
    private readonly LatencySlope _slope = new();
    private LimitRound? _round;

    /// <summary>Each raise earns the limit one round without proof.</summary>
    private bool _outlastsLull;

    /// <summary>The limit after the last raise; 0 until the first raise.</summary>
    private int _raisedLimit;
    private int _cutsLeft;
    private TimeSpan? _raiseAt;
    private TimeSpan? _poolBusyAt;

    public MeasuredLimit(OverloadEvidence evidence, MethodLoad load, IOverloadObserver observer, OverloadRules rules, TimeSpan now)
    {
        _evidence = evidence;
        _observer = observer;
        _rules = rules;
        _queue = new MeasuredQueue(load, Patience, call => _round?.Add(call));
        _backlog = new Backlog(evidence, load, now);
        _cheapCalls = new CheapCalls(Patience);
        _expiresAt = now + (Patience * Lifetime);
        Limit = LimitForLatency(evidence, FirstLatency);
    }

    public OverloadState State { get; private set; } = OverloadState.Holding;

    public int Limit { get; private set; }

    public TimeSpan Patience => _evidence.Patience;

    /// <summary>Whether halving the limit has made calls quick, and nothing shows that it costs answers.</summary>
    public bool HasHelped { get; private set; }

    /// <summary>Little's law: calls at a time = calls per second · latency.</summary>
    public static int LimitForLatency(OverloadEvidence evidence, double latency) =>
        (int)Math.Max(1, Math.Ceiling(evidence.Capacity * evidence.Patience.TotalSeconds * latency));

    public void Enter(OverloadEntry call, TimeSpan now)
    {
        if (Has(OverloadRules.PatientCalls) && call.Span.Timeout > _evidence.Timeout * PatientTimeout)
        {
            _backlog.Add(call);
            call.OnDecided(true);
        }
        else if (Has(OverloadRules.Canaries) && State == OverloadState.Holding && _backlog.IsCanaryDue(now))
        {
            _backlog.AddCanary(call, now);
            call.OnDecided(true);
        }
        else
        {
            _queue.Enter(call, now);
        }
    }

    public void Leave(OverloadEntry call, TimeSpan now)
    {
        if (call is { IsAnswered: false, StartedAt: not null })
        {
            _round?.OnGivenUp(call, now);
        }

        var isMeasured = _raisedLimit > 0 && call.CallsAtStart > 0;
        if (isMeasured && !CheapCalls.IsCheap(call.GetLatency(now), Patience))
        {
            _slope.Add(call.CallsAtStart, call.GetLatency(now));
        }

        if (HasHelped)
        {
            _cheapCalls.Add(call, now);
        }

        _backlog.Remove(call);
        _queue.Leave(call, now);
    }

    public void NotePoolDelay(TimeSpan delay, TimeSpan now)
    {
        if (delay * ThreadTurns > Patience * QuickLatency)
        {
            _poolBusyAt = now;
        }
    }

    public void Advance(TimeSpan now)
    {
        _backlog.Update(_queue.Count, now);
        if ((State == OverloadState.Holding ? JudgeBacklog(now) : JudgeRound(now)) is { } change)
        {
            Apply(change, now);
        }

        var slots = Math.Max(0, Limit - _backlog.Count);
        switch (State)
        {
            case OverloadState.Off:
                _queue.StartAll();
                break;
            case OverloadState.Shedding:
                _queue.Shed(slots, now);
                break;
            default:
                _queue.Hold(slots, new Outlook(Patience * HighLatency, Patience * QuickLatency, Patience), now);
                break;
        }
    }

    private LimitChange? JudgeBacklog(TimeSpan now)
    {
        if (_backlog.Count <= Limit)
        {
            return To(OverloadState.Probing, LimitReason.BacklogGone);
        }

        if (Has(OverloadRules.CheapCalls) && _backlog.HasCostTooMuch(now))
        {
            return To(OverloadState.Off, LimitReason.CheapCallsLost);
        }

        // The thread pool keeps no order, so canaries prove nothing while it's busy.
        if (!LacksThreads(now))
        {
            if (_backlog.IsMostlyLeft && _backlog.AreCanariesAnswered(within: Patience, now))
            {
                return To(OverloadState.Off, LimitReason.CanariesAnswered);
            }

            // Near the end of a real queue, canaries get through too. So the trial goes on.
            if (_backlog.AreCanariesAnswered(within: Patience * HighLatency / 2, now))
            {
                return To(OverloadState.Probing, LimitReason.CanariesAnswered);
            }
        }

        // New calls that wait for a thread hide that the backlog shrinks.
        var longestWait = Patience * (LacksThreads(now) ? ThreadTurns : LongestStep);
        return now - _backlog.ShrankAt > longestWait ? To(OverloadState.Off, LimitReason.BacklogStays) : null;
    }

    private LimitChange? JudgeRound(TimeSpan now)
    {
        if (_round!.FindLatency(now) is { } latency)
        {
            if (latency > Patience * QuickLatency)
            {
                return Cut(now) with { Latency = latency };
            }

            _raiseAt ??= ScheduleRaise(now);
            return now >= _raiseAt ? Raise(latency) with { Latency = latency } : null;
        }

        if (now - _round.Since <= Patience * LongestStep)
        {
            return null;
        }

        // Overload often comes in waves, so the limit gets one more round, in which it refuses nothing.
        if (Has(OverloadRules.Lulls) && _outlastsLull)
        {
            return To(OverloadState.Probing, LimitReason.NotReached) with { Limit = _raisedLimit };
        }

        return To(OverloadState.Off, LimitReason.NotReached);
    }

    /// <summary>
    /// Methods and servers that share a resource all cut when it's slow. They must also raise together, or else each
    /// would gain what another loses. So the raise after a cut waits for a round time of day.
    /// </summary>
    private TimeSpan ScheduleRaise(TimeSpan now)
    {
        var followsCut = State == OverloadState.Shedding && _cutsLeft < CutsPerRaise;
        if (!followsCut || !Has(OverloadRules.AlignedRaises))
        {
            return now;
        }

        var period = Math.Pow(2, Math.Round(Math.Log2(Patience.TotalSeconds)));
        return TimeSpan.FromSeconds(Math.Ceiling(now.TotalSeconds / period) * period);
    }

    private LimitChange Raise(TimeSpan latency)
    {
        var gain = Math.Min(2, Patience * HighLatency / latency);
        return To(State, LimitReason.CallsAreQuick) with { Limit = (int)Math.Ceiling(Limit * gain) };
    }

    private LimitChange Cut(TimeSpan now)
    {
        var half = (Limit + 1) / 2;

        // While work queues up for threads, fewer calls can't leave the processors idle.
        var needsProof = !LacksThreads(now);
        if (half == Limit || (needsProof && _cutsLeft <= 0))
        {
            return To(OverloadState.Off, LimitReason.StillSlow);
        }

        if (Has(OverloadRules.FlatLatency) && needsProof && State == OverloadState.Shedding && _slope.IsFlat)
        {
            return To(OverloadState.Off, LimitReason.NoQueue);
        }

        if (Has(OverloadRules.CheapCalls) && _cheapCalls.OutnumberAnswers)
        {
            return To(OverloadState.Off, LimitReason.CheapCallsLost);
        }

        if (Has(OverloadRules.Expiry) && now > _expiresAt)
        {
            return To(OverloadState.Off, LimitReason.Expired);
        }

        // No call is refused before some limit has made calls quick.
        return To(_raisedLimit > 0 ? OverloadState.Shedding : OverloadState.Probing, LimitReason.CallsAreSlow) with { Limit = half };
    }

    private void Apply(LimitChange change, TimeSpan now)
    {
        switch (change.Reason)
        {
            case LimitReason.CallsAreQuick:
                _raisedLimit = change.Limit;
                _cutsLeft = CutsPerRaise;
                _outlastsLull = true;
                HasHelped |= State == OverloadState.Shedding;
                break;
            case LimitReason.CanariesAnswered:
                _backlog.Forget();
                break;
            case LimitReason.NotReached:
                _outlastsLull = false;
                break;
            case LimitReason.CallsAreSlow:
                _cutsLeft--;
                _cheapCalls.RestartIfEnough();
                break;
            case LimitReason.CheapCallsLost or LimitReason.NoQueue:
                HasHelped = false;
                break;
        }

        State = change.To;
        Limit = change.Limit;
        _raiseAt = null;
        _slope.OnRoundEnded();
        _round = new LimitRound(Limit, Patience * QuickLatency, now);
        _observer.OnChanged(change);
    }

    private LimitChange To(OverloadState state, LimitReason reason) => new(State, state, reason, Limit, Latency: null);

    private bool LacksThreads(TimeSpan now) => now - _poolBusyAt < Patience;

    private bool Has(OverloadRules rule) => _rules.HasFlag(rule);
}
