namespace RpcNet.Balancing;

/// <summary>The outcomes and durations of one method's calls to one endpoint.</summary>
/// <remarks>Racing threads may lose an update. That only delays a decision.</remarks>
internal sealed class CallStatistics
{
    /// <summary>The weight of one call in <see cref="ErrorShare"/>.</summary>
    private const double Weight = 0.02;

    private int _calls;
    private int _failures;
    private int _errorsInARow;
    private string? _lastErrorKey;

    /// <summary>Durations of successful calls.</summary>
    public MeanWindow Durations { get; } = new();

    /// <summary>The calls of the current window.</summary>
    public CallCounts Counts => new(Volatile.Read(ref _calls), Volatile.Read(ref _failures));

    /// <summary>Errors since the last success. Repeated errors with one affinity key count once, since no other server sees that key.</summary>
    public int ErrorsInARow => Volatile.Read(ref _errorsInARow);

    /// <summary>As <see cref="ErrorsInARow"/>, but only a success ends it.</summary>
    public int Streak { get; private set; }

    public long LastErrorAt { get; private set; }

    /// <summary>When the first of <see cref="ErrorsInARow"/> arrived.</summary>
    public Moment FirstErrorAt { get; private set; }

    /// <summary>When the last successful call started.</summary>
    public Moment LastSuccessStartedAt { get; private set; }

    /// <summary>The smoothed share of errors in about the last 50 calls.</summary>
    public double ErrorShare { get; private set; }

    /// <summary>Whether the endpoint has had hardly any errors lately, and its last call succeeded.</summary>
    public bool IsClean => ErrorsInARow == 0 && ErrorShare < Weight / 2;

    public void Record(CallOutcome outcome, string? affinityKey, Moment startedAt, Moment now)
    {
        if (outcome == CallOutcome.Error && affinityKey is not null && affinityKey == _lastErrorKey)
        {
            return;
        }

        Interlocked.Increment(ref _calls);
        switch (outcome)
        {
            case CallOutcome.Answered:
                _errorsInARow = 0;
                Streak = 0;
                LastSuccessStartedAt = startedAt;
                ErrorShare = ErrorShare < Weight / 100 ? 0 : ErrorShare * (1 - Weight);
                break;
            case CallOutcome.Error or CallOutcome.Failed:
                Interlocked.Increment(ref _failures);
                ErrorShare += (1 - ErrorShare) * Weight;
                _lastErrorKey = affinityKey;
                Streak++;
                LastErrorAt = now.Timestamp;
                if (Interlocked.Increment(ref _errorsInARow) == 1)
                {
                    FirstErrorAt = now;
                }

                break;
        }
    }

    public CallStatistics Restart() => new() { Streak = Streak, LastErrorAt = LastErrorAt };

    /// <summary>Clears <see cref="Counts"/>.</summary>
    public void StartWindow()
    {
        Volatile.Write(ref _calls, 0);
        Volatile.Write(ref _failures, 0);
    }
}

/// <summary>A timestamp, with the number of errors so far, which orders events that a coarse or virtual clock can't tell apart.</summary>
internal readonly record struct Moment(long Timestamp, long Errors)
{
    public bool IsAtOrAfter(Moment other) => Timestamp >= other.Timestamp && Errors >= other.Errors;
}

/// <summary>The outcomes of the calls of a window.</summary>
internal readonly record struct CallCounts(int Calls, int Failures);

/// <summary>
/// The geometric mean of the durations in a window. Unlike the arithmetic mean, it hardly changes because of a few long calls. When all
/// calls take longer by some factor, it grows by the same factor.
/// </summary>
internal sealed class MeanWindow
{
    private const double Scale = 1 << 20;

    private long _logs;
    private int _count;

    public void Add(TimeSpan? duration)
    {
        if (duration is { Ticks: var ticks })
        {
            Interlocked.Add(ref _logs, (long)(Math.Log2(Math.Max(1, ticks)) * Scale));
            Interlocked.Increment(ref _count);
        }
    }

    /// <summary>
    /// Once the window has <paramref name="minCount"/> durations, ends it and returns their mean; before that, returns null.
    /// </summary>
    public TimeSpan? Take(int minCount)
    {
        if (Volatile.Read(ref _count) < minCount)
        {
            return null;
        }

        var count = Interlocked.Exchange(ref _count, 0);
        var logs = Interlocked.Exchange(ref _logs, 0);
        return count == 0 ? null : TimeSpan.FromTicks((long)Math.Pow(2, logs / Scale / count));
    }
}
