namespace RpcNet.Server.Internal;

/// <summary>Remembers how a method has answered, in fixed memory. Rates are answers per second.</summary>
internal sealed class AnswerHistory
{
    /// <summary>In latencies: the last moments before a collapse, and much more than a hiccup.</summary>
    private const double ShortMemory = 0.25;
    private const double LongMemory = 32;

    /// <summary>If fewer calls overlap, the averages reach further back.</summary>
    private const int MinOverlap = 64;

    /// <summary>The first answers are the quickest, and come in bursts. Records count after this many calls and latencies.</summary>
    private const int SettlingCalls = 16;
    private const int SettlingLatencies = 3;

    /// <summary>If a server starts under overload, even its first calls share a processor. This much is their own work.</summary>
    private const double EarlyWorkShare = 0.6;

    private MovingRatio _capacity;
    private MovingRatio _rate;
    private MovingRatio _latency;
    private MovingRatio _timeout;
    private (TimeSpan At, long Answers)? _last;
    private double _peakRate;
    private TimeSpan? _bestEarlyLatency;
    private TimeSpan? _bestLatency;
    private long _calls;

    /// <summary>
    /// The rate when the method was last well. As BBR does for a path, each call counts the answers between its own
    /// arrival and its end. While calls queue up, that's the method's capacity. Otherwise it's about its load.
    /// </summary>
    public double Capacity => _capacity.Value;

    /// <summary>The highest rate that the method has lately kept up for a while.</summary>
    public double UsualRate => Math.Max(_peakRate, _rate.Value);

    /// <summary>A call weighs as much as its latency, so cheap calls hardly count.</summary>
    public TimeSpan UsualLatency => TimeSpan.FromSeconds(_latency.Value);

    /// <summary>The harmonic mean, which a few calls without a deadline hardly move.</summary>
    public TimeSpan UsualTimeout => TimeSpan.FromSeconds(_timeout.Value);

    /// <summary>The lowest <see cref="UsualLatency"/> so far. Until that has settled, the first answers stand in.</summary>
    public TimeSpan? BestLatency => _bestLatency ?? _bestEarlyLatency * EarlyWorkShare;

    /// <summary>Latencies during an overload say nothing about how quick the method can be.</summary>
    public void OnTrial() => _bestLatency = TimeSpan.Zero;

    /// <param name="answers"><see cref="MethodLoad.Answers"/>, including this call.</param>
    public void Add(in CallEnd end, long answers, bool isWell, TimeSpan now)
    {
        var seconds = end.Waited.TotalSeconds;
        var overlap = answers - end.AnswersBefore;
        var callsPerLatency = Math.Max(MinOverlap, overlap);
        if (isWell)
        {
            _capacity.Add(overlap, seconds, kept: 1 - (1 / (ShortMemory * callsPerLatency)));
        }

        var kept = 1 - (1 / (LongMemory * callsPerLatency));
        _latency.Add(seconds * seconds, seconds, kept);
        _timeout.Add(1, 1 / end.Timeout.TotalSeconds, kept);
        if (_last is { } last)
        {
            _rate.Add(answers - last.Answers, (now - last.At).TotalSeconds, kept);
        }

        _last = (now, answers);
        _calls++;
        var isSettled = _calls > Math.Max(SettlingCalls, SettlingLatencies * Math.Max(overlap, Capacity * _latency.Value));
        if (isSettled)
        {
            _peakRate = Math.Max(_rate.Value, _peakRate * kept);
        }

        // Waiting for threads isn't the method's own work.
        ref var best = ref isSettled ? ref _bestLatency : ref _bestEarlyLatency;
        if (end.PoolDelay == TimeSpan.Zero && (best is null || UsualLatency < best))
        {
            best = UsualLatency;
        }
    }

    /// <summary>The ratio of two sums in which older terms fade.</summary>
    private struct MovingRatio
    {
        private double _numerator;
        private double _denominator;

        public readonly double Value => _denominator > 0 ? _numerator / _denominator : 0;

        public void Add(double numerator, double denominator, double kept)
        {
            _numerator = (kept * _numerator) + numerator;
            _denominator = (kept * _denominator) + denominator;
        }
    }
}
