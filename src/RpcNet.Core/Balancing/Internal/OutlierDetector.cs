using System.Collections.Concurrent;

namespace RpcNet.Balancing;

/// <summary>An endpoint to eject, and why.</summary>
internal readonly record struct Outlier(RpcEndpoint Endpoint, string Reason, EjectionCause Cause);

/// <summary>
/// Compares how a target's endpoints do with one method, over the same time. So an error that all of them give, or a method that is slow
/// everywhere, makes none an outlier.
/// </summary>
internal sealed class OutlierDetector(EndpointPauses pauses)
{
    /// <summary>The calls that endpoints need on average before their shares of failures are compared.</summary>
    private const int MinCalls = 50;

    /// <summary>An endpoint is ejected when its share of failures exceeds the others' by this much, and significantly.</summary>
    private const double ExcessFailureShare = 0.05;

    /// <summary>Standard deviations. Endpoints are compared every second, so three would be reached by chance every few minutes.</summary>
    private const double Significance = 5;

    /// <summary>With fewer, the normal distribution makes chance look significant.</summary>
    private const int MinFailures = 10;

    /// <summary>A window stays open up to this many calls for each endpoint while a difference isn't significant yet.</summary>
    private const int MaxCalls = 2000;

    /// <summary>An endpoint is slow when its calls take this many times the median of the others, and at least 10 ms more.</summary>
    private const double SlowFactor = 5;

    private const int MinTimedCalls = 5;

    /// <summary>
    /// The calls that another endpoint needs to be part of the comparison. The number is small because an endpoint that fails immediately
    /// gets most of the calls, and the others take long to reach a higher one.
    /// </summary>
    private const int MinComparedCalls = 5;

    private static readonly TimeSpan MinSlowness = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<RpcEndpoint, CallStatistics> _statistics = new(ReferenceEqualityComparer.Instance);
    private long _errors;

    public EndpointPauses Pauses => pauses;

    public CallStatistics? Find(RpcEndpoint endpoint) => _statistics.GetValueOrDefault(endpoint);

    /// <summary>Counts a call between two timestamps, and returns its endpoint's statistics.</summary>
    public CallStatistics Record(RpcEndpoint endpoint, CallOutcome outcome, string? affinityKey, long startedAt, long now)
    {
        var errors = outcome == CallOutcome.Answered ? Volatile.Read(ref _errors) : Interlocked.Increment(ref _errors);
        var statistics = _statistics.GetOrAdd(endpoint, static _ => new CallStatistics());
        statistics.Record(outcome, affinityKey, new Moment(startedAt, errors), new Moment(now, errors));
        return statistics;
    }

    /// <summary>Forgets an endpoint's calls, and starts a new window for the others.</summary>
    public void Forget(RpcEndpoint endpoint)
    {
        _statistics[endpoint] = Find(endpoint)?.Restart() ?? new CallStatistics();
        StartWindow();
    }

    /// <summary>Whether at least half of the other endpoints have done well since an endpoint's errors began.</summary>
    public bool OthersSucceed(CallStatistics failing)
    {
        var (succeeding, troubled) = (0, 0);
        var cleanCalls = 0;
        foreach (var (endpoint, other) in _statistics)
        {
            if (other != failing && endpoint.State == RpcEndpointState.Ready)
            {
                troubled += other.IsClean ? 0 : 1;
                cleanCalls += other.IsClean ? other.Counts.Calls : 0;
                succeeding += other.IsClean && other.LastSuccessStartedAt.IsAtOrAfter(failing.FirstErrorAt) ? 1 : 0;
            }
        }

        // If others have errors too, a few answers may be luck.
        return succeeding > 0 && succeeding >= troubled && cleanCalls >= MinComparedCalls * troubled;
    }

    /// <summary>Ends an interval and returns the outliers. The caller serializes access.</summary>
    public List<Outlier> Evaluate()
    {
        var outliers = new List<Outlier>();
        var windows = new List<(RpcEndpoint Endpoint, CallCounts Counts)>();
        foreach (var (endpoint, statistics) in _statistics)
        {
            if (endpoint.State == RpcEndpointState.Gone)
            {
                _statistics.TryRemove(endpoint, out _);
                pauses.Remove(endpoint);
            }
            else if (statistics.Counts is { Calls: >= MinComparedCalls } counts)
            {
                windows.Add((endpoint, counts));
            }
        }

        var calls = windows.Count == 0 ? 0 : windows.Average(static w => w.Counts.Calls);
        var isDecided = false;
        if (windows.Count > 1 && calls >= MinCalls)
        {
            isDecided = FindFailing(windows, outliers);
        }

        if (isDecided || calls >= MaxCalls)
        {
            StartWindow();
        }

        FindSlow(outliers);
        return outliers;
    }

    private void StartWindow()
    {
        foreach (var (_, statistics) in _statistics)
        {
            statistics.StartWindow();
        }
    }

    /// <returns>False if an endpoint fails more often than the others, but that may still be chance.</returns>
    private static bool FindFailing(List<(RpcEndpoint Endpoint, CallCounts Counts)> windows, List<Outlier> outliers)
    {
        var isDecided = true;
        var (allCalls, allFailures) = (windows.Sum(static w => (long)w.Counts.Calls), windows.Sum(static w => (long)w.Counts.Failures));
        foreach (var (endpoint, (calls, failures)) in windows)
        {
            var share = (double)failures / calls;
            var others = (double)(allFailures - failures) / (allCalls - calls);
            if (share - others < ExcessFailureShare)
            {
                continue;
            }

            var pooled = (double)allFailures / allCalls;
            var deviation = Math.Sqrt(pooled * (1 - pooled) * ((1.0 / calls) + (1.0 / (allCalls - calls))));
            if (calls < MinCalls || failures < MinFailures || share - others < Significance * deviation)
            {
                isDecided = false;
                continue;
            }

            outliers.Add(new(endpoint, FormattableString.Invariant(
                $"{share:P1} of its last {calls} calls failed, {others:P1} of the others'"), EjectionCause.Errors));
        }

        return isDecided;
    }

    private void FindSlow(List<Outlier> outliers)
    {
        var means = new List<(RpcEndpoint Endpoint, TimeSpan Mean)>();
        foreach (var (endpoint, statistics) in _statistics)
        {
            if (statistics.Durations.Take(MinTimedCalls) is { } mean)
            {
                means.Add((endpoint, mean));
            }
        }

        if (means.Count < 3)
        {
            return;
        }

        means.Sort(static (a, b) => a.Mean.CompareTo(b.Mean));
        for (var i = means.Count - 1; i > means.Count / 2; i--)
        {
            var (endpoint, mean) = means[i];

            // In a sorted list, this is the median of all endpoints except the one being checked.
            var others = means.Count - 1;
            var median = others % 2 == 1 ? means[others / 2].Mean : (means[(others / 2) - 1].Mean + means[others / 2].Mean) / 2;
            if (mean < median * SlowFactor || mean - median < MinSlowness)
            {
                break;
            }

            outliers.Add(new(endpoint, FormattableString.Invariant(
                $"its calls take {mean.TotalMilliseconds:0} ms (geometric mean), those of the others {median.TotalMilliseconds:0} ms"), EjectionCause.Slow));
        }
    }
}
