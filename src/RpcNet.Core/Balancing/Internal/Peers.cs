namespace RpcNet.Balancing;

/// <summary>How the other ready endpoints do with a method, seen from one endpoint's <see cref="HealthRecord"/>.</summary>
internal struct Peers
{
    public double Calls { get; private set; }

    public double Failures { get; private set; }

    /// <summary>The endpoints that have failed a call since <see cref="HealthRecord.ComparedSince"/>.</summary>
    public int Failing { get; private set; }

    /// <summary>The remaining endpoints, including those that have had no call.</summary>
    public int Unaffected { get; private set; }

    public double UnaffectedCalls { get; private set; }

    public double UnaffectedFailures { get; private set; }

    /// <summary>The unaffected endpoints that have answered a call that started since then.</summary>
    public int Succeeding { get; private set; }

    /// <summary>Whether any endpoint has answered such a call, whatever its other calls did.</summary>
    public bool HaveAnswered { get; private set; }

    /// <summary>The endpoints that have calls in flight.</summary>
    public int Working { get; private set; }

    /// <summary>The median of the endpoints' mean durations; null unless durations are being compared.</summary>
    public TimeSpan? MedianDuration { get; init; }

    public void Add(in HealthRecord other, int callsInFlight, Moment since)
    {
        Calls += other.Calls;
        Failures += other.Failures;
        Working += Math.Clamp(callsInFlight, 0, 1);
        HaveAnswered |= other.LastAnswer.IsAfter(since);
        if (other.LastFailure.IsAfter(since))
        {
            Failing++;
            return;
        }

        Unaffected++;
        UnaffectedCalls += other.Calls;
        UnaffectedFailures += other.Failures;
        if (other.LastAnswer.IsAfter(since))
        {
            Succeeding++;
        }
    }
}
