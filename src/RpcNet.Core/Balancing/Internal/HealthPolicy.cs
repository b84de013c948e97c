namespace RpcNet.Balancing;

/// <summary>
/// Decides whether an endpoint is used, limited or avoided. It has no state, lock, clock or logger.
/// See design/decisions/0056-one-record-of-health.md.
/// </summary>
/// <remarks>
/// A limit is a cheap guess that tests itself: if the requests are at fault, the errors move to the other endpoints, and the
/// evidence goes. An ejection affects all methods, so it needs far more evidence, and fresh answers from the others.
/// </remarks>
internal static class HealthPolicy
{
    /// <summary>
    /// The failures that a comparison of failure rates needs for an ejection. Fewer may be one request, sent again.
    /// </summary>
    private const int FailuresToCompare = 5;

    /// <summary>Chance reaches this evidence in about 1 of 140 comparisons (2.4 standard deviations).</summary>
    private const double EvidenceToLimit = 3;

    /// <summary>
    /// Five standard deviations. Each failure causes a comparison, so three would often be reached by chance.
    /// </summary>
    private const double EvidenceToAvoid = 12.5;

    /// <summary>A smaller difference between failure rates isn't worth an endpoint's capacity.</summary>
    private const double ExcessFailureRate = 0.05;

    /// <summary>
    /// Others that have had no failure count as having answered this many calls, because their calls may be long.
    /// </summary>
    private const double PresumedCalls = 16;

    /// <summary>An endpoint that stays broken keeps 1/32 of its share, which shows when it works again.</summary>
    private const double RoundsAfterFailure = 32;

    /// <summary>Long enough for refusals to stay within the retry budget, and short enough to notice new room.</summary>
    private const double RoundsWhenFull = 8;

    /// <summary>Load alone rarely makes one of several equal endpoints this many times slower.</summary>
    private const double SlowFactor = 5;

    /// <summary>Smaller differences come from the network and the scheduler.</summary>
    private static readonly TimeSpan MinSlowness = TimeSpan.FromMilliseconds(10);

    /// <param name="outcome">What has just happened at the endpoint.</param>
    /// <param name="record">The endpoint's calls of the method, including that one.</param>
    /// <param name="others">The other endpoints' calls of the method.</param>
    /// <param name="unansweredCalls">See <see cref="CallHistory.UnansweredCalls"/>.</param>
    /// <param name="threshold"><see cref="RpcBalancingOptions.FailuresBeforeEjection"/>.</param>
    public static Verdict Judge(CallOutcome outcome, in HealthRecord record, in Peers others, int unansweredCalls, int threshold)
    {
        if (outcome == CallOutcome.Busy)
        {
            return new Verdict(HealthAction.Limit, "it's full") { Rounds = RoundsWhenFull };
        }

        if (threshold == 0)
        {
            return Use("FailuresBeforeEjection is 0");
        }

        if (outcome == CallOutcome.Answered)
        {
            return JudgeSpeed(record, others);
        }

        if (unansweredCalls >= threshold)
        {
            var cause = outcome == CallOutcome.Failed ? EjectionCause.Failing : EjectionCause.Disconnected;
            return Avoid(cause, $"{unansweredCalls} consecutive calls failed");
        }

        if (outcome == CallOutcome.Unreachable)
        {
            return Use("calls pass it over at no cost");
        }

        return JudgeFailures(record, others, threshold);
    }

    private static Verdict JudgeSpeed(in HealthRecord record, in Peers others)
    {
        var mean = record.MeanDuration;
        if (others.MedianDuration is not { } median || mean < median * SlowFactor || mean - median < MinSlowness)
        {
            return Use("it answers in time");
        }

        return Avoid(
            EjectionCause.Slow,
            $"its calls take {mean.TotalMilliseconds:0} ms (geometric mean), those of the others {median.TotalMilliseconds:0} ms");
    }

    private static Verdict JudgeFailures(in HealthRecord record, in Peers others, int threshold)
    {
        var inARow = record.FailuresInARow;

        // Failures end sooner than successes. So an endpoint that is at work counts as having answered at least one call.
        var otherCalls = Math.Max(others.Calls, others.Failures > 0 ? others.Failures + others.Working : PresumedCalls);
        var evidence = MeasureEvidence(record.Calls, record.Failures, otherCalls, others.Failures);
        var failsAlone = inARow >= threshold && others.Unaffected > 0
            && others.UnaffectedFailures <= ExcessFailureRate * others.UnaffectedCalls;

        // One failure may be a bad request. Keys are slow to move, because their owners have their data.
        var neededFailures = record.LastFailedKey is null ? 2 : threshold;
        if (!failsAlone && (evidence < EvidenceToLimit || Math.Round(record.Failures) < neededFailures))
        {
            return Use("it does as well as the others");
        }

        // The option promises this many tries. They're cut short only if the endpoint would attract the calls of others that work.
        var isFirstRun = inARow <= threshold && record.Failures < inARow + 1;
        var looksIdle = others.Working > 0 && !others.HaveAnswered;
        if (isFirstRun && inARow < threshold && !looksIdle)
        {
            return Use("it has tries left");
        }

        // Waiting for another endpoint has a price, so that part of the pause starts later, and doubles with each failure.
        // Where all endpoints fail some calls, an endpoint has many failures before the first doubt. So the evidence caps them.
        var limit = new Verdict(HealthAction.Limit, "it fails more calls than the others") { Rounds = RoundsAfterFailure };
        var provenExcess = Math.Min(Math.Round(record.Failures) - threshold, evidence - EvidenceToLimit);
        var excessFailures = Math.Max(provenExcess, inARow - threshold);
        if (excessFailures >= 0)
        {
            limit = limit with { FirmRounds = Math.Min(RoundsAfterFailure, Math.Pow(2, excessFailures)) };
        }

        // Failures in a row may be an outage of all endpoints that hasn't shown at the others yet.
        var othersSucceed = others.Succeeding > 0 && others.Succeeding >= others.Failing;
        if (failsAlone && othersSucceed)
        {
            // The first ejection lasts EjectionTime and no longer, however few calls there are.
            var rounds = isFirstRun ? 0 : limit.Rounds;
            var avoid = Avoid(EjectionCause.Errors, $"{inARow} consecutive calls failed");
            return avoid with { Rounds = rounds, FirmRounds = limit.FirmRounds };
        }

        var rate = record.Failures / record.Calls;
        var otherRate = others.Failures / otherCalls;
        var isProven = evidence >= EvidenceToAvoid && Math.Round(record.Failures) >= FailuresToCompare;
        var isUnreliable = isProven && rate - otherRate >= ExcessFailureRate;
        if (isUnreliable && (others.HaveAnswered || inARow == 1))
        {
            var avoid = Avoid(
                EjectionCause.Errors, $"{rate:P1} of its last {record.Calls:0} calls failed, {otherRate:P1} of the others'");
            return avoid with { Rounds = limit.Rounds, FirmRounds = limit.FirmRounds };
        }

        return limit;
    }

    /// <summary>
    /// The natural logarithm of how much better two failure rates explain the counts than one common rate; 0 unless the
    /// endpoint's rate is the higher one. This is half of the G-test's statistic.
    /// </summary>
    private static double MeasureEvidence(double calls, double failures, double otherCalls, double otherFailures)
    {
        if (failures * otherCalls <= otherFailures * calls)
        {
            return 0;
        }

        return LogLikelihood(calls, failures) + LogLikelihood(otherCalls, otherFailures)
            - LogLikelihood(calls + otherCalls, failures + otherFailures);
    }

    private static double LogLikelihood(double calls, double failures)
    {
        if (failures <= 0 || failures >= calls)
        {
            return 0;
        }

        var rate = failures / calls;
        return (failures * Math.Log(rate)) + ((calls - failures) * Math.Log(1 - rate));
    }

    private static Verdict Use(string reason) => new(HealthAction.Use, reason);

    private static Verdict Avoid(EjectionCause cause, FormattableString reason) =>
        new(HealthAction.Avoid, FormattableString.Invariant(reason)) { Cause = cause };
}
