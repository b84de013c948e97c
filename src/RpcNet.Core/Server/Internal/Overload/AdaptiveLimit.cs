namespace RpcNet.Server.Internal;

/// <summary>
/// The number of calls that an overloaded method runs at a time. By Little's law,
/// limit = throughput · target latency. The target is a share of the callers' patience, so it can't drift. Times are seconds.
/// </summary>
internal sealed class AdaptiveLimit
{
    private const double TargetShare = 0.4;
    private const double LongWorkShare = 0.75;
    private const int ThreadWaitWeight = 4;
    private const int MinCalls = 1;

    private readonly double _patience;
    private readonly bool _lacksThreads;
    private double _target;
    private double _lastOnTarget;
    private double _callsOnTarget;
    private double _lastArrival;
    private double _arrivalRate;
    private int _steadyRounds;
    private Round _round;

    public AdaptiveLimit(Slump slump, double now)
    {
        Trial = new LimitTrial(slump, now);
        _lacksThreads = slump.LacksThreads;
        _patience = slump.Patience;
        _target = TargetShare * _patience;
        Calls = Math.Max(2, slump.Capacity > 0 ? slump.Capacity * _target : slump.Crowd / 16);
    }

    public double Calls { get; private set; }

    /// <summary>The calls that the method can answer before their callers give up.</summary>
    public double Servable => _patience * Math.Max(Calls / _target, _lacksThreads ? LongWorkShare * Trial.Goodput : 0);

    public LimitTrial Trial { get; }

    /// <summary>Whether the method works at its capacity, and is offered more.</summary>
    public bool IsExceeded { get; private set; }

    /// <summary>Whether the limit has turned out not to help.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>How many calls in a row have come after an unusual pause, so that the load may have fallen.</summary>
    public int Lulls { get; private set; }

    public void StartMeasuring(double now)
    {
        Trial.StartMeasuring(now);
        _lastOnTarget = now;
        _callsOnTarget = Calls;
        _round = new Round { Since = now };
    }

    public void OnArrival(double now)
    {
        Lulls = (now - _lastArrival) * _arrivalRate > 1.5 ? Lulls + 1 : 0;
        _lastArrival = now;
        _round.Arrivals++;
    }

    /// <param name="crowd">The running calls when the call started, including itself.</param>
    public void OnEnded(double now, double startedAt, int crowd, in CallEnd end)
    {
        // Waiting for threads weighs more: it delays all other work, and keeps no order. Older calls waited for the backlog.
        var latency = now - startedAt + (now - end.Latency >= Trial.Since ? ThreadWaitWeight * end.Queued : 0);
        _round.Ends++;

        // A call that was given up early doesn't show how long it would have taken.
        if (startedAt >= Trial.Since && (end.IsAnswered || (end.GaveUp is not null && latency > _target)))
        {
            _round.Fastest = _round.Samples == 0 ? latency : Math.Min(_round.Fastest, latency);
            _round.Samples++;
            _round.Answers += end.IsAnswered ? 1 : 0;
            _round.Latency += latency;
            _round.Crowd += crowd;
        }
    }

    /// <summary>Adjusts the limit, if enough has happened since the last time.</summary>
    /// <param name="isFull">Whether the limit has lately kept a call from starting.</param>
    public void Update(double now, bool isFull)
    {
        var elapsed = now - _round.Since;
        if (!Trial.IsMeasuring || elapsed < (_round.Samples >= Math.Clamp(Calls, 2, 8) ? _patience / 5 : 1.5 * _patience))
        {
            return;
        }

        if (_round.Samples > 0)
        {
            Adjust(now, Math.Max(_round.Latency / _round.Samples, 1e-6), isFull);
        }
        else
        {
            HasFailed = isFull;
            IsExceeded = false;
        }

        // It falls slowly, so that a lower load counts as a lull until the queue has emptied.
        _arrivalRate = Math.Max(_round.Arrivals / elapsed, 0.9 * _arrivalRate);
        Trial.Judge(now, isSteady: _steadyRounds >= 2);
        HasFailed |= Trial.IsOverdue && isFull;
        _round = new Round { Since = now };
    }

    private void Adjust(double now, double latency, bool isFull)
    {
        if (latency <= _target)
        {
            _lastOnTarget = now;
            _callsOnTarget = Calls;
        }
        else if (now - _lastOnTarget > 3 * _patience && Calls <= Math.Max(MinCalls, _callsOnTarget / 2))
        {
            // Fewer calls haven't made answers quick, so the work itself takes that long.
            HasFailed = latency > LongWorkShare * _patience;
            _target = latency > 1.2 * _target ? LongWorkShare * _patience : _target;
        }

        HasFailed |= !Trial.IsProven && latency > LongWorkShare * _patience && now - Trial.Since > _patience;

        // A cut goes below the target. Then a queue can't stay above it for long.
        var fitting = _round.Crowd / _round.Samples * _target / latency * (latency > _target ? 0.9 : 1);
        var growth = !isFull ? 1 : latency < _target / 4 ? 3 : 1.2;
        Calls = Math.Clamp(fitting, latency > _target ? MinCalls : Calls, growth * Calls);

        // If a call can overtake the others, a refused one might have done so too. But the thread pool keeps no order.
        var isSteady = (_lacksThreads || _round.Fastest > _target / 8) && 4 * _round.Answers >= 3 * _round.Samples;
        _steadyRounds = isSteady ? _steadyRounds + 1 : 0;
        IsExceeded = isSteady && latency > _target / 3 && _round.Arrivals > _round.Ends;
    }

    private struct Round
    {
        public double Since;
        public int Arrivals;
        public int Ends;
        public int Samples;
        public int Answers;
        public double Fastest;
        public double Latency;
        public double Crowd;
    }
}
