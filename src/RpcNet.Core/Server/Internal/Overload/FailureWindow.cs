namespace RpcNet.Server.Internal;

/// <summary>Counts a method's calls while its callers give up.</summary>
/// <param name="isFirst">Whether the method was well until now, and no trial has lately failed.</param>
internal sealed class FailureWindow(MethodLoad load, TimeSpan start, bool isFirst)
{
    /// <summary>Enough for a median that a few unusual callers don't move.</summary>
    private const int KeptCalls = 15;

    /// <summary>
    /// The method is well once three of four calls are answered, and a few more. After lasting failures, it takes many more.
    /// </summary>
    private const int AnswersPerGiveUp = 3;
    private const int LuckyAnswers = 6;

    /// <summary>In patiences. Calls that fail in one moment, as those of a lost client do, are no collapse.</summary>
    private const double ShortestLength = 0.25;

    /// <summary>A window ends after this many patiences and failures, so that a mild past doesn't hide a collapse.</summary>
    private const int FullLength = 4;
    private const int FullGiveUps = 64;

    /// <summary>In patiences of arrivals. If handlers end when their caller leaves, the backlog is at most one.</summary>
    private const double LongBacklog = 1.5;

    private readonly long _answersBefore = load.Answers;
    private readonly int _inFlightBefore = load.InFlight;
    private readonly CallEnd[] _latest = new CallEnd[KeptCalls];

    /// <summary>Of the latest calls that were given up, the call whose caller waited for the median time.</summary>
    private CallEnd _typical;
    private long _givenUp;
    private long _finishedLate;
    private long _costlyAnswers;

    public bool IsWell => Answers > (AnswersPerGiveUp * _givenUp) + (isFirst ? LuckyAnswers : FullGiveUps);

    public bool MostFail => _givenUp > Answers;

    private long Answers => load.Answers - _answersBefore;

    public void OnAnswered(in CallEnd end)
    {
        if (!CheapCalls.IsCheap(end.Waited, patience: _typical.Waited))
        {
            _costlyAnswers++;
        }
    }

    public void OnGivenUp(in CallEnd end)
    {
        _latest[_givenUp % KeptCalls] = end;
        _givenUp++;
        if (end.Outcome == CallOutcome.FinishedLate)
        {
            _finishedLate++;
        }

        Span<CallEnd> calls = stackalloc CallEnd[(int)Math.Min(_givenUp, KeptCalls)];
        _latest.AsSpan(0, calls.Length).CopyTo(calls);
        calls.Sort(static (a, b) => a.Waited.CompareTo(b.Waited));
        _typical = calls[calls.Length / 2];
    }

    /// <summary>Returns null while the window is too short.</summary>
    public OverloadEvidence? Summarize(AnswerHistory history, TimeSpan now)
    {
        var length = now - start;
        var patience = _typical.Waited;
        if (length <= patience * ShortestLength)
        {
            return null;
        }

        var seconds = length.TotalSeconds;
        var cheap = Math.Max(0, Answers - _costlyAnswers) / seconds;
        var arrivals = _costlyAnswers + _givenUp + load.InFlight - _inFlightBefore;
        return new OverloadEvidence
        {
            Length = length,
            Patience = patience,

            // Calls that have queued up at their client arrive with less time than they will have under a limit.
            Timeout = TimeSpan.FromTicks(Math.Clamp(history.UsualTimeout.Ticks, _typical.Timeout.Ticks, 2 * _typical.Timeout.Ticks)),

            // Calls that arrive in one moment would look like a high rate. So the calls in flight cap it, by Little's law.
            Arrivals = Math.Min(arrivals / seconds, load.InFlight / patience.TotalSeconds),
            Answers = _costlyAnswers / seconds,
            CheapAnswers = cheap,

            // A method can do at least what it finishes now, in time or not.
            Capacity = Math.Max(history.Capacity - cheap, (_costlyAnswers + _finishedLate) / seconds),
            RunsAbandonedCalls = load.InFlight > LongBacklog * arrivals * (patience / length),
            IsFirst = isFirst,
            IsComplete = length > patience * FullLength && _givenUp >= FullGiveUps,
        };
    }
}
