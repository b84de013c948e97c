namespace RpcNet.Balancing;

/// <summary>The recent calls of one method to one endpoint.</summary>
internal struct HealthRecord
{
    private double _durationLogs;

    /// <summary>The calls that have ended. Older calls count less.</summary>
    public double Calls { get; private set; }

    /// <summary>The part of <see cref="Calls"/> that has failed.</summary>
    public double Failures { get; private set; }

    public int FailuresInARow { get; private set; }

    /// <summary>
    /// The failure after which the other endpoints are compared: the first in a row, or else the previous one.
    /// </summary>
    public Moment ComparedSince { get; private set; }

    public Moment LastFailure { get; private set; }

    /// <summary>The affinity key of the last failed call.</summary>
    public string? LastFailedKey { get; private set; }

    /// <summary>The timestamp at which the last successful call started, with the number of its end.</summary>
    public Moment LastAnswer { get; private set; }

    /// <summary>The number of durations in <see cref="MeanDuration"/>.</summary>
    public int TimedCalls { get; private set; }

    /// <summary>The geometric mean of the successful calls' durations. A few long calls hardly change it.</summary>
    public readonly TimeSpan MeanDuration => TimeSpan.FromTicks((long)Math.Exp(_durationLogs / Math.Max(1, TimedCalls)));

    public void AddAnswer(Moment started, TimeSpan? duration)
    {
        Calls++;
        FailuresInARow = 0;
        LastAnswer = started;
        if (duration is { Ticks: var ticks })
        {
            _durationLogs += Math.Log(Math.Max(1, ticks));
            TimedCalls++;
        }
    }

    public void AddFailure(Moment now, string? affinityKey)
    {
        if (FailuresInARow <= 1)
        {
            ComparedSince = LastFailure;
        }

        Calls++;
        Failures++;
        FailuresInARow++;
        LastFailure = now;
        LastFailedKey = affinityKey;
    }

    /// <summary>Makes the calls so far count less.</summary>
    public void Halve()
    {
        Calls /= 2;
        Failures /= 2;
    }

    public void ClearDurations()
    {
        _durationLogs = 0;
        TimedCalls = 0;
    }
}

/// <summary>A timestamp, and the number of a method's ended calls, which orders what a coarse clock can't tell apart.</summary>
internal readonly record struct Moment(long Timestamp, long EndedCalls)
{
    public bool IsAfter(Moment other) => Timestamp >= other.Timestamp && EndedCalls > other.EndedCalls;
}
