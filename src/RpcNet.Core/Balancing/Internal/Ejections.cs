using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Balancing;

/// <summary>The ejections of one target: how many there may be, and how long they last. Used under the pool's lock.</summary>
internal sealed class Ejections(EndpointPool pool, RpcBalancingOptions options, ILogger logger)
{
    /// <summary>The largest share of the endpoints that may be ejected at the same time.</summary>
    private const double MaxEjectedShare = 0.5;

    /// <summary>
    /// The largest share that may be ejected for being slow; at least one endpoint. If overload makes the endpoints slow, each ejection
    /// makes it worse for the others.
    /// </summary>
    private const double MaxSlowShare = 0.1;

    /// <summary>An ejection counts as a repetition if the last one ended at most this many times EjectionTime ago.</summary>
    private const int RepetitionFactor = 5;

    /// <summary>An unreachable address is ejected for 1 s, and then for up to 2⁵ s.</summary>
    private const int MaxDoublings = 5;

    private static readonly TimeSpan MaxEjectionTime = TimeSpan.FromMinutes(5);

    private readonly Dictionary<RpcEndpoint, EndpointEjection> _latest = [];
    private readonly LogLimiter _refusalLog = LogLimiter.ForCalls(pool.Time);

    public bool IsEmpty => _latest.Count == 0;

    /// <summary>A copy of each endpoint's latest ejection.</summary>
    public KeyValuePair<RpcEndpoint, EndpointEjection>[] All => [.. _latest];

    /// <summary>Returns an endpoint's latest ejection, which may be over.</summary>
    public EndpointEjection? Find(RpcEndpoint endpoint) => _latest.GetValueOrDefault(endpoint);

    /// <summary>Ejects an endpoint, unless too many are ejected.</summary>
    /// <param name="inForce">For each endpoint of the target, the ejection that is in force, or null.</param>
    public void Begin(
        RpcEndpoint endpoint, EjectionCause cause, string reason, List<EndpointEjection?> inForce, EndpointNotices notices)
    {
        var ejected = inForce.Count(static e => e is not null);
        var slow = inForce.Count(static e => e is { Cause: EjectionCause.Slow });
        var areTooMany = cause != EjectionCause.Unreachable && ejected + 1 > MaxEjectedShare * inForce.Count;
        var areTooManySlow = cause == EjectionCause.Slow && slow + 1 > Math.Max(1, MaxSlowShare * inForce.Count);
        if (areTooMany || areTooManySlow)
        {
            _refusalLog.Log(count => RoutingLog.EjectionRefused(logger, endpoint.Name, reason, ejected, inForce.Count, count));
            return;
        }

        var earlier = 0;
        if (Find(endpoint) is { } last && pool.Time.GetElapsedTime(last.Until) <= options.EjectionTime * RepetitionFactor)
        {
            earlier = last.Count;
        }

        var duration = DurationOf(cause, earlier);
        _latest[endpoint] = new EndpointEjection(cause, reason, Timestamps.After(duration, pool.Time), earlier + 1);
        pool.StartTicking();
        RoutingMetrics.Ejections.Add(1);
        var notice = FormattableString.Invariant($"{reason}; for {duration.TotalSeconds:0.#} s");
        notices.Ejected.Add((endpoint, notice));
        pool.UpdateState(endpoint, notice, notices);
    }

    /// <summary>Lets an endpoint return with a slow start.</summary>
    public void End(RpcEndpoint endpoint, EndpointNotices notices)
    {
        if (Find(endpoint) is { IsOver: false } ejection)
        {
            _latest[endpoint] = ejection with { IsOver = true, Until = pool.Time.GetTimestamp() };
            endpoint.History.ClearUnansweredCalls();
            pool.UpdateState(endpoint, "its ejection is over", notices);
        }
    }

    /// <summary>Takes an ejection back. It causes no slow start, and doesn't lengthen the next one.</summary>
    public void Withdraw(RpcEndpoint endpoint, string reason, EndpointNotices notices)
    {
        _latest.Remove(endpoint);
        pool.UpdateState(endpoint, reason, notices);
    }

    private TimeSpan DurationOf(EjectionCause cause, int earlier)
    {
        if (cause == EjectionCause.Unreachable)
        {
            return TimeSpan.FromSeconds(1 << Math.Min(earlier, MaxDoublings));
        }

        return TimeSpan.FromTicks(Math.Min(options.EjectionTime.Ticks * (earlier + 1), MaxEjectionTime.Ticks));
    }
}
