namespace RpcNet.Balancing;

/// <summary>
/// Keeps one method's calls away from an endpoint that would otherwise look idle. After a failure, calls skip the endpoint for a
/// pause, and then one call tries it, as in a circuit breaker. A full endpoint gets only as many calls as it had accepted.
/// </summary>
/// <remarks>
/// Pauses are counted in ended calls, so they work at any rate, and waiting calls don't use them up. Selection reads this without
/// a lock. A torn read misplaces one call.
/// </remarks>
internal struct CallLimit
{
    /// <summary>
    /// With few calls, a round ends after this time. The longest pause is then about as long as the longest ejection.
    /// </summary>
    private const double SecondsPerRound = 10;

    /// <summary>A trial that takes longer isn't failing fast, or will never report, so the next one may start.</summary>
    private const double TrialSeconds = 1;

    /// <summary>
    /// At a high rate, many calls are refused before the first refusal arrives. Each keeps this much of the last one's
    /// time.
    /// </summary>
    private const double KeptPerRefusal = 7.0 / 8;

    private Moment _pauseEnd;
    private Moment _firmPauseEnd;
    private long _nextTrialAt;
    private Moment _fullEnd;
    private int _accepted;

    /// <summary>Whether the endpoint must answer a call before it gets its share again.</summary>
    public bool IsOnTrial { get; private set; }

    /// <summary>Whether the limit also applies to calls that must then wait for a slot.</summary>
    public bool IsFirm { get; private set; }

    public void Pause(in Verdict verdict, Moment failure, int endpoints, long frequency)
    {
        _pauseEnd = After(failure, verdict.Rounds, endpoints, frequency);
        _firmPauseEnd = After(failure, Math.Min(verdict.Rounds, verdict.FirmRounds), endpoints, frequency);
        _nextTrialAt = long.MinValue;
        IsOnTrial = true;
        IsFirm = verdict.FirmRounds > 0;
    }

    public void Fill(in Verdict verdict, int accepted, Moment now, int endpoints, long frequency)
    {
        var kept = (long)(Math.Max(0, _fullEnd.EndedCalls - now.EndedCalls) * KeptPerRefusal);
        _fullEnd = After(now with { EndedCalls = now.EndedCalls + kept }, verdict.Rounds, endpoints, frequency);
        _accepted = accepted;
    }

    public void StartTrial(Moment now, long frequency) => _nextTrialAt = now.Timestamp + (long)(TrialSeconds * frequency);

    /// <summary>
    /// Ends the trial if the answered call started after the failure. On a clock that hasn't moved since, as in a test
    /// cluster, only the start of a trial shows that.
    /// </summary>
    public void OnAnswer(long startedAt, long failedAt)
    {
        var hasTrialStarted = _nextTrialAt != long.MinValue;
        if (startedAt > failedAt || (startedAt == failedAt && hasTrialStarted))
        {
            EndTrial();
        }
    }

    public void EndTrial()
    {
        IsOnTrial = false;
        IsFirm = false;
    }

    public readonly bool IsInForce(Moment now) => IsOnTrial || IsBefore(now, _fullEnd);

    /// <summary>Whether a call that can use another endpoint skips this one.</summary>
    public readonly bool IsSkipped(Moment now, int callsInFlight)
    {
        var isFull = IsBefore(now, _fullEnd) && callsInFlight >= _accepted;
        return isFull || (IsOnTrial && (IsBefore(now, _pauseEnd) || HasTrial(now)));
    }

    public readonly bool IsFirmlyPaused(Moment now) => IsFirm && IsBefore(now, _firmPauseEnd);

    public readonly bool HasTrial(Moment now) => now.Timestamp < _nextTrialAt;

    private static bool IsBefore(Moment now, Moment end) => now.EndedCalls < end.EndedCalls && now.Timestamp < end.Timestamp;

    private static Moment After(Moment start, double rounds, int endpoints, long frequency) =>
        new(start.Timestamp + (long)(rounds * SecondsPerRound * frequency), start.EndedCalls + (long)(rounds * endpoints));
}
