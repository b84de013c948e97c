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
    private readonly int _quickCrowd;
    private double _lastGiveUp;
    private int _giveUps;
    private int _atDeadline;
    private int _withoutThread;
    private int _answers;
    private double _crowd;

    // Counts that fade within about one patience.
    private double _recentAnswers;
    private double _recentGiveUps;
    private double _lastEnd;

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
        _lastEnd = now;
        _countedSince = now;
        _countedCrowd = first.Crowd;
        _crowd = first.Crowd;
        _wasAnswering = history.Last.Number > 0 && now - history.Last.Time < Patience;

        // While a queue grows, answers keep coming, each later than the one before and with more calls ahead of it.
        var quick = history.LastBelow(QuickShare * Patience);
        var answers = history.Last.Number - quick.Number;
        _hadSlowed = _wasAnswering && answers > 1;
        _firstCrowd = first.Crowd;
        _quickCrowd = quick.Crowd;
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

    public bool LacksThreads => 2 * _withoutThread > _giveUps;

    private bool WorksForNobody => _rowLength >= 32 && _rowLast > Patience + Math.Max(_rowFirst, Patience);

    /// <summary>Answers per second, lately.</summary>
    public double Goodput(double now) => _recentAnswers / RecentTime(now);

    /// <summary>The most answers per second that the method may really have been giving, if it only had bad luck lately.</summary>
    public double HighestGoodput(double now) => (_recentAnswers + (2 * Math.Sqrt(_recentAnswers))) / RecentTime(now);

    /// <summary>Whether the call shows that the slump is over, or that more patient callers have one of their own.</summary>
    public bool EndsWith(double now, in CallEnd end) => end.IsAnswered
        ? end.Latency < QuickShare * Patience
        : end.GaveUp > 2 * Patience || now - _lastGiveUp > 4 * Patience;

    public void Add(double now, in CallEnd end)
    {
        // Without a free thread, the server also learns late that a caller has left. So a late answer may reach nobody.
        var hadNoThread = end.Queued > Patience / 3;
        var answers = end.IsAnswered && !(hadNoThread && end.Latency > QuickShare * Patience) ? 1 : 0;
        var kept = Math.Exp((_lastEnd - now) / Patience);
        _lastEnd = now;
        _answers += answers;
        _recentAnswers = (kept * _recentAnswers) + answers;
        _recentGiveUps *= kept;
        if (end.GaveUp is not { } waited || waited < Patience / 2)
        {
            return;
        }

        _lastGiveUp = now;
        _giveUps++;
        _recentGiveUps++;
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

        // With few answers, the capacity is uncertain. But a limit can't lose much once most calls fail.
        var hasChoked = Capacity * Patience > 6
            ? _crowd > 2 * _quickCrowd && IsDeep(now) && Goodput(now) < 0.7 * Capacity
            : _hadSlowed && _crowd > 2 * _firstCrowd && _giveUps > 32 * (_answers + 2.0) && now - Since > 2 * Patience;
        return now - Since >= Patience / 16 && (hasCollapsed || hasChoked || LacksThreads || WorksForNobody);
    }

    /// <summary>Whether the evidence is of a kind that long polls don't give by chance.</summary>
    public bool IsPlain(double now) => LacksThreads || WorksForNobody || (IsYoung(now) && Goodput(now) < Capacity / 4);

    public bool IsYoung(double now) => now - Since < 3 * Patience;

    /// <summary>Whether answers come as often as before, as when long polls wait in line for messages.</summary>
    public bool KeepsPace(double now) =>
        Capacity > 0 && _answers >= 8 && now - _countedSince > Patience && !HasLongCount(now) && Goodput(now) > 0.8 * Capacity;

    /// <summary>Whether the method was answering until a short while ago, and now most calls fail.</summary>
    public bool IsSudden(double now) => _wasAnswering && IsYoung(now) && _giveUps > 2 * _answers;

    /// <summary>Whether nearly all callers have been giving up for a while.</summary>
    public bool IsDeep(double now) => now - Since > Patience && _giveUps > 16 && _recentGiveUps > 4 + (4 * _recentAnswers);

    private double RecentTime(double now) => Patience * Math.Max(1 - Math.Exp((Since - now) / Patience), 0.125);

    /// <summary>If answers become rare only this long after callers began to give up, that has another cause.</summary>
    private bool HasLongCount(double now) => now - _countedSince > 2 * Patience && Capacity * (now - _countedSince) > 64;
}
