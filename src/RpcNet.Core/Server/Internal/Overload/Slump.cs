namespace RpcNet.Server.Internal;

/// <summary>
/// A time in which a method's callers give up and no answer is quick. It collects the evidence that tells overload from
/// long polls and slow dependencies (docs/internals/overload.md). Times are seconds.
/// </summary>
internal sealed class Slump
{
    /// <summary>An answer is quick if it takes less than this share of the callers' patience.</summary>
    private const double QuickShare = 0.6;

    private readonly bool _wasAnswering;
    private readonly bool _hadSlowed;
    private readonly int _firstCrowd;
    private double _lastGiveUp;
    private int _giveUps;
    private int _atDeadline;
    private int _withoutThread;
    private int _answers;
    private double _crowd;

    // A row of calls that ran on without their callers, and ended in the order of their arrival.
    private int _rowLength;
    private double _rowFirst;
    private double _rowLast;

    // The count of answers starts again when the load rises, so that a mild past doesn't hide a collapse.
    private double _countedSince;
    private double _countedCrowd;

    /// <param name="first">The first call whose caller gave up.</param>
    public Slump(double now, in CallEnd first, AnswerHistory history)
    {
        Since = now;
        Patience = Math.Max(first.GaveUp!.Value, AnswerHistory.Shortest);
        _countedSince = now;
        _countedCrowd = first.Crowd;
        _crowd = first.Crowd;
        _wasAnswering = history.Last.Number > 0 && now - history.Last.Time < Patience;

        // While a queue grows, answers keep coming, each later than the one before and with more calls ahead of it.
        var quick = history.LastBelow(QuickShare * Patience);
        var answers = history.Last.Number - quick.Number;
        _hadSlowed = _wasAnswering && answers > 0;
        _firstCrowd = first.Crowd;
        var hasKeptAnswering = answers >= 2 && now - quick.Time > Patience / 3 && now - history.Last.Time < Patience / 2;
        var hasGrown = quick.Number > 0 && first.Crowd > 1.2 * quick.Crowd;
        Capacity = hasKeptAnswering && hasGrown ? answers / (now - quick.Time) : 0;
    }

    public double Since { get; }

    /// <summary>How long callers wait before they give up.</summary>
    public double Patience { get; private set; }

    /// <summary>Answers per second while the queue grew; 0 if no queue was seen to grow.</summary>
    public double Capacity { get; }

    public int GiveUps => _giveUps;

    public double Crowd => _crowd;

    /// <summary>A call with a longer timeout outlasts the queue. Nobody knows that of callers who cancel.</summary>
    public double SafeTimeout => 2 * _atDeadline > _giveUps ? 1.5 * Patience : double.PositiveInfinity;

    /// <summary>Answers per second.</summary>
    public double Goodput(double now) => _answers / Math.Max(now - _countedSince, Patience / 8);

    /// <summary>Whether the call shows that the slump is over, or that more patient callers have one of their own.</summary>
    public bool EndsWith(double now, in CallEnd end) => end.IsAnswered
        ? end.Latency < QuickShare * Patience
        : end.GaveUp > 2 * Patience || now - _lastGiveUp > 4 * Patience;

    public void Add(double now, in CallEnd end)
    {
        // Without a free thread, the server also learns late that a caller has left. So such an answer may reach nobody.
        var hadNoThread = end.Queued > QuickShare * Patience;
        _answers += end.IsAnswered && !hadNoThread ? 1 : 0;
        if (end.GaveUp is not { } waited || waited < Patience / 2)
        {
            return;
        }

        _lastGiveUp = now;
        _giveUps++;
        _atDeadline += waited > 0.8 * end.Timeout ? 1 : 0;
        _withoutThread += hadNoThread ? 1 : 0;
        _rowLength = Math.Abs(end.Latency - _rowLast) < _rowLast / 4 ? _rowLength + 1 : 0;
        _rowFirst = _rowLength == 0 ? end.Latency : _rowFirst;
        _rowLast = end.Latency;
        Patience += (Math.Max(waited, AnswerHistory.Shortest) - Patience) / Math.Min(_giveUps, 32);
        _crowd += (end.Crowd - _crowd) / 16;
        if (_crowd > 1.5 * _countedCrowd && HasLongCount(now))
        {
            _countedCrowd = _crowd;
            _countedSince = now;
            _answers = 0;
        }
    }

    /// <summary>Whether there's evidence that fewer calls in progress would get more answers.</summary>
    public bool ShowsWaste(double now)
    {
        // The square root is the standard deviation of a count.
        var expected = Capacity * (now - _countedSince);
        var hasCollapsed = _answers < (0.8 * expected) - (2.5 * Math.Sqrt(expected)) && !HasLongCount(now);

        // With few answers, the capacity is unknown. But a limit can't lose much once they have all but stopped.
        var hasChoked = _hadSlowed && _crowd > 2 * _firstCrowd && _giveUps > 32 * (_answers + 2.0) && now - Since > 2 * Patience;
        var lacksThreads = 2 * _withoutThread > _giveUps;
        var worksForNobody = _rowLength >= 32 && _rowLast > Patience + Math.Max(_rowFirst, Patience);
        return now - Since >= Patience / 16 && (hasCollapsed || hasChoked || lacksThreads || worksForNobody);
    }

    /// <summary>Whether answers come as often as before, as when long polls wait in line for messages.</summary>
    public bool KeepsPace(double now) =>
        Capacity > 0 && _answers >= 8 && now - _countedSince > Patience && !HasLongCount(now) && Goodput(now) > 0.8 * Capacity;

    /// <summary>Whether the slump began with that of another method, which probably waits for the same resource.</summary>
    public bool BeganWith(double other) => _wasAnswering && Math.Abs(Since - other) < Patience && _giveUps > 2 * _answers;

    /// <summary>Whether nearly all callers have been giving up for a while.</summary>
    public bool IsDeep(double now) => now - Since > Patience && _giveUps > 16 + (4.0 * _answers);

    /// <summary>If answers become rare only this long after callers began to give up, that has another cause.</summary>
    private bool HasLongCount(double now) => now - _countedSince > 2 * Patience && Capacity * (now - _countedSince) > 64;
}
