namespace RpcNet.Server.Internal;

/// <summary>Watches how a method's calls end, and says whether a limit is worth a trial.</summary>
internal sealed class OverloadDetector(MethodLoad load, bool isStream, OverloadRules rules)
{
    /// <summary>A trial may put at most this share of the calls at risk: of the cheap calls, and of the others.</summary>
    private const double AnsweredShare = 0.25;

    /// <summary>A limit can't be relied on to answer more than this share of the capacity.</summary>
    private const double CollapsedShare = 0.8;

    /// <summary>The estimate of the capacity can be too low by this factor.</summary>
    private const double CapacityError = 1.1;

    /// <summary>In patiences. Most calls must be quick under a limit, so the mean must be a little quicker than that.</summary>
    private const double LongestWork = 0.9 * MeasuredLimit.QuickLatency;

    /// <summary>Chance moves a count by this many standard deviations in less than 1 % of the cases.</summary>
    private const double Deviations = 2.5;

    /// <summary>A trial can delay a stream for about its length. Nobody expects to wait longer for a first item.</summary>
    private static readonly TimeSpan LongStream = TimeSpan.FromSeconds(30);

    private readonly AnswerHistory _history = new();
    private FailureWindow? _window;

    /// <summary>Arrivals per second at which callers gave up without the answers falling, as with long polls.</summary>
    private double _toleratedLoad;

    /// <summary>Forgets the failures under the limit.</summary>
    public void OnTrialEnded()
    {
        _window = null;
        _toleratedLoad = 0;
        _history.OnTrial();
    }

    public void OnAnswered(in CallEnd end, TimeSpan now)
    {
        _window?.OnAnswered(end);
        CloseWindowIfWell();
        if (_window is not { MostFail: true })
        {
            _history.Add(end, load.Answers, isWell: _window is null, now);
        }
    }

    /// <summary>Returns the evidence and the rules that speak against a trial, or null if it's too early to tell.</summary>
    /// <param name="isRetry">Whether a trial has lately failed.</param>
    public (OverloadEvidence Evidence, OverloadRules Objections)? OnGivenUp(in CallEnd end, bool isRetry, TimeSpan now)
    {
        CloseWindowIfWell();
        _window ??= new FailureWindow(load, now, isFirst: !isRetry);
        _window.OnGivenUp(end);
        if (_window.Summarize(_history, now) is not { } evidence)
        {
            return null;
        }

        var objections = FindObjections(evidence) & rules;
        if (evidence.IsComplete)
        {
            _window = new FailureWindow(load, now, isFirst: false);
            if (objections.HasFlag(OverloadRules.AnswersHoldUp))
            {
                _toleratedLoad = evidence.Arrivals;
            }
        }

        return (evidence, objections);
    }

    private OverloadRules FindObjections(OverloadEvidence e)
    {
        var objections = OverloadRules.None;
        var isSurge = Exceeds(_history.UsualRate - e.CheapAnswers);
        var isLongLived = e.Patience > LongStream || _history.UsualLatency > LongStream;
        AddIf(OverloadRules.LongStreams, isStream && isLongLived);
        AddIf(OverloadRules.WithinCapacity, !Exceeds(e.Capacity));
        AddIf(OverloadRules.ToleratedLoad, !Exceeds(_toleratedLoad));
        AddIf(OverloadRules.AnswersHoldUp, e.Answers >= (CollapsedShare * e.Capacity) - Noise(e.Capacity));
        AddIf(OverloadRules.MuchToLose, e.Answers >= AnsweredShare * e.Arrivals);
        AddIf(OverloadRules.MuchToLose, e.CheapAnswers >= AnsweredShare * e.AllArrivals);
        AddIf(OverloadRules.SlowWork, _history.BestLatency > e.Patience * LongestWork);

        // Calls that share a processor finish few while they pile up, so only the first trial can show their capacity.
        var isStartOfSurge = isSurge && e.IsFirst;
        AddIf(OverloadRules.LittleToGain, !isStartOfSurge && (!e.IsComplete || e.Capacity < 2 * e.AllAnswers));

        // At the usual load, a dependency is the likely cause. Only a clear case is worth a short trial.
        AddIf(OverloadRules.UsualLoad, !isSurge && (e.RunsAbandonedCalls || e.Arrivals < 2 * e.Capacity));
        return objections;

        void AddIf(OverloadRules rule, bool applies)
        {
            if (applies)
            {
                objections |= rule;
            }
        }

        bool Exceeds(double rate) => e.Arrivals > (CapacityError * rate) + Noise(rate + e.CheapAnswers);

        // The standard deviation of a count is its square root.
        double Noise(double rate) => Deviations * Math.Sqrt(Math.Max(0, rate) / e.Length.TotalSeconds);
    }

    private void CloseWindowIfWell()
    {
        if (_window is { IsWell: true })
        {
            _window = null;
            _toleratedLoad = 0;
        }
    }
}
