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

    /// <summary>If calls queue up, even the smallest raise makes them slower by more than this factor.</summary>
    private const double SameLatency = 1.2;

    /// <summary>The limit can be halved twice from its peak, but not three times. So it can't starve the method.</summary>
    private const int DeepestCut = 6;

    /// <summary>A call waits for a thread to be read, dispatched, started, resumed and answered.</summary>
    private const int ThreadTurns = 5;

    /// <summary>Any call has ended by then, unless it ignores its token.</summary>
    private const double LongestStep = 1.5;

    /// <summary>A new trial costs about two patiences, or 2 % of this.</summary>
    private const int Lifetime = 100;

    /// <summary>A call whose timeout is longer by this factor outlasts the calls ahead of it.</summary>
    private const double PatientTimeout = 1.5;

    /// <summary>A few calls wait even while others are refused, so that a light caller can take a heavy one's place.</summary>
    private const int SlotsPerWaitingCall = 8;

    private readonly OverloadEvidence _evidence;
    private readonly IOverloadObserver _observer;
    private readonly OverloadRules _rules;
    private readonly MeasuredQueue _queue;
    private readonly Backlog _backlog;
    private readonly TimeSpan _expiresAt;
    private CheapCalls _cheapCalls;
    private LimitRound? _round;
    private LimitChange _lastChange;

    /// <summary>The highest limit since calls were clearly quick; 0 until the first raise.</summary>
    private int _peak;

    /// <summary>Whether work has queued up for threads since the last change. Fewer calls can't leave the processors idle then.</summary>
    private bool _lacksThreads;

    public MeasuredLimit(OverloadEvidence evidence, MethodLoad load, IOverloadObserver observer, OverloadRules rules, TimeSpan now)
    {
        _evidence = evidence;
        _observer = observer;
        _rules = rules;
        _queue = new MeasuredQueue(load, Patience, call => _round?.Add(call));
        _backlog = new Backlog(evidence, load, now);
        _cheapCalls = new CheapCalls(Patience);
        _expiresAt = now + (Patience * Lifetime);
        Limit = Fit(evidence, FirstLatency);
    }

    public OverloadState State { get; private set; } = OverloadState.Draining;

    public int Limit { get; private set; }

    public TimeSpan Patience => _evidence.Patience;

    /// <summary>Whether halving the limit has made calls quick, without costing answers.</summary>
    public bool HasHelped { get; private set; }

    /// <summary>Little's law: calls at a time = calls per second · latency.</summary>
    public static int Fit(OverloadEvidence evidence, double latency) =>
        (int)Math.Max(1, Math.Ceiling(evidence.Capacity * evidence.Patience.TotalSeconds * latency));

    public void Enter(OverloadEntry call, TimeSpan now)
    {
        if (Has(OverloadRules.PatientCalls) && call.Span.Timeout > _evidence.Timeout * PatientTimeout)
        {
            _backlog.Add(call);
            call.OnDecided(true);
        }
        else if (Has(OverloadRules.Canaries) && State == OverloadState.Draining && _backlog.IsCanaryDue(now))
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

        if (HasHelped)
        {
            _cheapCalls.Add(call, now);
        }

        _backlog.Remove(call);
        _queue.Leave(call, now);
    }

    public void NotePoolDelay(TimeSpan delay) => _lacksThreads |= delay * ThreadTurns > Patience * QuickLatency;

    public void Advance(TimeSpan now)
    {
        _backlog.Update(_queue.Count, now);
        if ((State == OverloadState.Draining ? JudgeDrain(now) : JudgeRound(now)) is { } change)
        {
            Apply(change, now);
        }

        var slots = Math.Max(0, Limit - _backlog.Count);
        switch (State)
        {
            case OverloadState.Off:
                _queue.Flush(starts: true);
                break;
            case OverloadState.Shedding:
                _queue.Resize(slots, maxWaiting: 1 + (Limit / SlotsPerWaitingCall), outlook: null, now);
                break;
            default:
                // MaxConcurrentCalls bounds the waiting calls. Those that can still finish in time start first.
                var outlook = new Outlook(Patience * HighLatency, Patience * QuickLatency, Patience);
                _queue.Resize(slots, maxWaiting: int.MaxValue, outlook, now);
                break;
        }
    }

    private LimitChange? JudgeDrain(TimeSpan now)
    {
        if (_backlog.Count <= Limit)
        {
            return To(OverloadState.Probing, LimitReason.Drained);
        }

        // The thread pool keeps no order, and new calls wait there before they reach the limit.
        if (!_lacksThreads && _backlog.IsOvertaken(now))
        {
            return To(OverloadState.Off, LimitReason.CanariesAnswered);
        }

        var longestWait = Patience * (_lacksThreads ? ThreadTurns : LongestStep);
        return now - _backlog.ShrankAt > longestWait ? To(OverloadState.Off, LimitReason.BacklogStays) : null;
    }

    private LimitChange? JudgeRound(TimeSpan now)
    {
        if (_round!.FindLatency(now) is { } latency)
        {
            var change = latency <= Patience * QuickLatency ? Raise(latency) : Cut(now);
            return change with { Latency = latency };
        }

        if (now - _round.Since <= Patience * LongestStep)
        {
            return null;
        }

        // Overload often comes in waves, so the limit gets one more round, in which it refuses nothing.
        if (Has(OverloadRules.Lulls) && _peak > 0 && _lastChange.Reason != LimitReason.NotReached)
        {
            return To(OverloadState.Probing, LimitReason.NotReached) with { Limit = _peak };
        }

        return To(OverloadState.Off, LimitReason.NotReached);
    }

    private LimitChange Raise(TimeSpan latency)
    {
        var gain = Math.Min(2, Patience * HighLatency / latency);
        var wasFree = _lastChange.Reason == LimitReason.CallsAreQuick && latency < _lastChange.Latency * SameLatency;
        if (Has(OverloadRules.FastRaise) && wasFree && !HasHelped)
        {
            gain = 2;
        }

        return To(State, LimitReason.CallsAreQuick) with { Limit = (int)Math.Ceiling(Limit * gain) };
    }

    private LimitChange Cut(TimeSpan now)
    {
        var half = (Limit + 1) / 2;
        var mayCut = _lacksThreads || (_peak > 0 && half * DeepestCut >= _peak);
        if (!mayCut || half == Limit)
        {
            return To(OverloadState.Off, LimitReason.StillSlow);
        }

        if (Has(OverloadRules.CheapCalls) && _cheapCalls is { HasEnough: true, OutnumberAnswers: true })
        {
            return To(OverloadState.Off, LimitReason.CheapCallsRefused);
        }

        if (Has(OverloadRules.Expiry) && now > _expiresAt)
        {
            return To(OverloadState.Off, LimitReason.Expired);
        }

        return To(OverloadState.Shedding, LimitReason.CallsAreSlow) with { Limit = half };
    }

    private void Apply(LimitChange change, TimeSpan now)
    {
        if (change is { From: OverloadState.Probing, To: OverloadState.Shedding })
        {
            _queue.Flush(starts: false);
        }

        switch (change.Reason)
        {
            case LimitReason.CallsAreQuick:
                // Calls that are quick only by chance must not let the limit sink step by step.
                var isClear = change.Latency * SameLatency < Patience * QuickLatency;
                _peak = isClear ? change.Limit : Math.Max(_peak, change.Limit);
                HasHelped |= _lastChange.Reason == LimitReason.CallsAreSlow;
                break;
            case LimitReason.CallsAreSlow when _cheapCalls.HasEnough:
                _cheapCalls = new CheapCalls(Patience);
                break;
            case LimitReason.CheapCallsRefused:
                HasHelped = false;
                break;
        }

        State = change.To;
        Limit = change.Limit;
        _lastChange = change;
        _lacksThreads = false;
        _round = new LimitRound(Limit, Patience * QuickLatency, now);
        _observer.OnChanged(change);
    }

    private LimitChange To(OverloadState state, LimitReason reason) => new(State, state, reason, Limit, Latency: null);

    private bool Has(OverloadRules rule) => _rules.HasFlag(rule);
}
