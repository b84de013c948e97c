namespace RpcNet.Server.Internal;

/// <summary>
/// Compares the answers under a limit with those before it. The more harm a step can do, the more it asks for: keeping the
/// limit, serving the newest calls first, refusing calls. Times are seconds.
/// </summary>
/// <param name="limitedAt">When the limit was set.</param>
internal sealed class LimitTrial(Slump slump, double limitedAt)
{
    private readonly bool _isPlain = slump.IsPlain(limitedAt);
    private double _goodputBefore;
    private double _highestGoodputBefore;
    private long _answers;
    private long _giveUps;

    // The most calls in flight: ever, until the first judgement, and since the last one.
    private int _largestCrowd;
    private int _firstCrowd;
    private int _crowd;

    /// <summary>When the calls from before the limit were out of the way; infinite until then.</summary>
    public double Since { get; private set; } = double.PositiveInfinity;

    public bool IsMeasuring => double.IsFinite(Since);

    /// <summary>Answers per second under the limit.</summary>
    public double Goodput { get; private set; }

    /// <summary>Whether a call that started under the limit has succeeded.</summary>
    public bool HasAnswered { get; private set; }

    /// <summary>Whether more calls are known to have come than can be served. Until then, the limit must cost no call.</summary>
    public bool HasSeenTooMany => _giveUps >= 4 && _largestCrowd > 0.9 * Goodput * slump.Patience;

    /// <summary>Whether clearly more calls succeed than without the limit.</summary>
    public bool IsProven { get; private set; }

    /// <summary>Whether there has been enough time for a proof, without one.</summary>
    public bool IsOverdue { get; private set; }

    public bool MayRefuse { get; private set; }

    public void StartMeasuring(double now)
    {
        Since = now;
        _goodputBefore = slump.Goodput(now);
        _highestGoodputBefore = slump.HighestGoodput(now);
    }

    /// <param name="crowd">The running and waiting calls.</param>
    public void OnArrival(int crowd)
    {
        _crowd = Math.Max(_crowd, crowd);
        _largestCrowd = Math.Max(_largestCrowd, crowd);
    }

    public void OnEnded(in CallEnd end, bool wasLimited)
    {
        _giveUps += end.GaveUp > slump.Patience / 2 && !end.IsGuess ? 1 : 0;
        if (end.IsAnswered && wasLimited)
        {
            HasAnswered = true;
            _answers += IsMeasuring ? 1 : 0;
        }
    }

    /// <param name="isSteady">Whether the calls under the limit have lately succeeded, one after the other.</param>
    public void Judge(double now, bool isSteady)
    {
        // The square root is the standard deviation of a count.
        var elapsed = now - Since;
        var expected = _goodputBefore * elapsed;
        var sureAnswers = _answers - (3 * Math.Sqrt(_answers));
        var isPromising = _answers > (1.1 * expected) + Math.Sqrt(expected);
        Goodput = _answers / elapsed;
        IsProven |= isSteady && sureAnswers > 1.2 * expected;
        IsOverdue = !IsProven && elapsed > (isPromising ? 10 : 1.5) * slump.Patience;

        // A constant crowd is a fixed set of callers who call again at once, as long polls do. A refusal wouldn't help them.
        _firstCrowd = _firstCrowd == 0 ? _crowd : _firstCrowd;
        var hasCrowdChanged = _crowd > 0 && Math.Abs(_crowd - _firstCrowd) > 2 + (_firstCrowd / 10);
        _crowd = 0;

        // The more time has passed, the likelier something other than the limit has brought the gain.
        var sureGain = slump.IsYoung(limitedAt) && elapsed < 6 * slump.Patience ? 1.2 : 4;
        MayRefuse |= IsProven && (_isPlain || (hasCrowdChanged && sureAnswers > sureGain * _highestGoodputBefore * elapsed));
    }
}
