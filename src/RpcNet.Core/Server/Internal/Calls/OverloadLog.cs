using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Server.Internal;

/// <summary>Logs what overload control decides about one method, with its reasons and figures.</summary>
internal sealed partial class OverloadLog(string method, TimeProvider time, ILogger logger) : IOverloadObserver
{
    /// <summary>The advice doesn't change, and following it takes a deployment.</summary>
    private static readonly TimeSpan AdviceInterval = TimeSpan.FromMinutes(5);

    private readonly LogLimiter _refusals = LogLimiter.ForCalls(time);
    private readonly LogLimiter _advice = new(time, AdviceInterval);

    public void OnRefused()
    {
        if (_refusals.ShouldLog(out var suppressed))
        {
            LogRefused(logger, method, suppressed + 1);
        }
    }

    public void OnTrial(OverloadEvidence evidence, int limit)
    {
        var before = evidence.Capacity + evidence.CheapAnswers;
        LogTrial(logger, method, limit, evidence.AllArrivals, evidence.AllAnswers, before, evidence.Patience.TotalMilliseconds);
    }

    public void OnChanged(LimitChange change)
    {
        var reason = Explain(change);
        if (change.From == change.To)
        {
            LogLimitChanged(logger, method, change.Limit, reason);
        }
        else
        {
            LogStateChanged(logger, method, change.From, change.To, reason, change.Limit);
        }
    }

    public void OnNoTrial(OverloadEvidence evidence, OverloadRules objections)
    {
        if (_advice.ShouldLog(out _))
        {
            var limit = "[RpcConcurrencyLimit] with the size of that resource";
            if (evidence.Capacity > 0)
            {
                limit = $"[RpcConcurrencyLimit({MeasuredLimit.LimitForLatency(evidence, MeasuredLimit.QuickLatency)})]";
            }

            var patience = evidence.Patience.TotalMilliseconds;
            LogNoTrial(logger, method, evidence.AllArrivals, evidence.AllAnswers, patience, Explain(objections), limit);
        }
    }

    private static string Explain(LimitChange change)
    {
        var latency = (long?)change.Latency?.TotalMilliseconds;
        return change.Reason switch
        {
            LimitReason.BacklogGone => "the calls from before the limit are out of the way",
            LimitReason.CallsAreQuick => $"calls take only {latency} ms",
            LimitReason.CallsAreSlow => $"calls take {latency} ms or more",
            LimitReason.CanariesAnswered => "new calls are answered in spite of the older calls",
            LimitReason.BacklogStays => "the calls from before the limit don't end",
            LimitReason.StillSlow => $"fewer calls at a time still take {latency} ms or more",
            LimitReason.NoQueue => "more calls at a time bring more answers",
            LimitReason.NotReached => "the load has fallen below the limit, or no call ends",
            LimitReason.CheapCallsLost => "the limit costs more cheap calls than it saves others",
            _ => "the limit has expired",
        };
    }

    private static string Explain(OverloadRules objections) => objections switch
    {
        _ when objections.HasFlag(OverloadRules.Backoff) => "its last trial didn't help",
        _ when objections.HasFlag(OverloadRules.SlowWork) => "calls have always needed about half of that time or more",
        _ when objections.HasFlag(OverloadRules.UsualLoad) => "the load hasn't risen, so a slow dependency is more likely",
        _ => "a limit might lose more answers than it gains",
    };

    [LoggerMessage(1130, LogLevel.Warning,
        "{Method} is overloaded, and refuses the calls that it can't answer in time ({Count} since the last message)")]
    private static partial void LogRefused(ILogger logger, string method, long count);

    [LoggerMessage(1133, LogLevel.Information,
        "Overload control of {Method} goes from Off to Holding, and tries a limit of {Limit}. Of {Arrivals:0.#} calls a "
        + "second, {Answers:0.#} are answered, down from {Capacity:0.#}. Callers give up after {PatienceMs:0} ms")]
    private static partial void LogTrial(
        ILogger logger, string method, int limit, double arrivals, double answers, double capacity, double patienceMs);

    [LoggerMessage(1134, LogLevel.Information,
        "Overload control of {Method} goes from {From} to {To}, because {Reason} (limit: {Limit})")]
    private static partial void LogStateChanged(
        ILogger logger, string method, OverloadState from, OverloadState to, string reason, int limit);

    [LoggerMessage(1135, LogLevel.Debug, "Overload control of {Method} sets the limit to {Limit}, because {Reason}")]
    private static partial void LogLimitChanged(ILogger logger, string method, int limit, string reason);

    [LoggerMessage(1136, LogLevel.Warning,
        "{Method} gets {Arrivals:0.#} calls a second and answers {Answers:0.#}. The other callers give up after "
        + "{PatienceMs:0} ms. Overload control sets no limit, because {Reason}. If the calls queue up for a resource, "
        + "try {Limit}")]
    private static partial void LogNoTrial(
        ILogger logger, string method, double arrivals, double answers, double patienceMs, string reason, string limit);
}
