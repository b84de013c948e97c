using System.Collections.Concurrent;

namespace RpcNet.Balancing;

/// <summary>
/// Keeps one method's record for each endpoint of a target, asks <see cref="HealthPolicy"/>, and applies its limits.
/// </summary>
/// <remarks>All members may be called concurrently. Selection takes no lock.</remarks>
internal sealed class MethodHealth(TimeProvider time, RpcBalancingOptions options)
{
    /// <summary>
    /// All counts are halved at this many calls for each endpoint. That's enough to prove a failure rate of 5 %.
    /// </summary>
    private const int CallsToFade = 512;

    /// <summary>
    /// They're also halved at this many failures for each endpoint, so that a past outage doesn't hide a new fault.
    /// </summary>
    private const int FailuresToFade = 32;

    /// <summary>With fewer durations, one slow call decides the mean.</summary>
    private const int MinTimedCalls = 5;

    /// <summary>With few calls, the counts are halved this often: the time of the longest ejection.</summary>
    private static readonly TimeSpan HalfLife = TimeSpan.FromMinutes(5);

    /// <summary>
    /// A limit without a trial ends after this time. It outlasts every ejection, so that a returning endpoint is tried
    /// first.
    /// </summary>
    private static readonly TimeSpan MaxLimitTime = 2 * HalfLife;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<RpcEndpoint, Entry> _entries = new(ReferenceEqualityComparer.Instance);
    private volatile Entry[] _limited = [];
    private long _endedCalls;
    private double _calls;
    private double _failures;
    private long _fadedAt = time.GetTimestamp();

    public bool HasLimits => _limited.Length > 0;

    private Moment Now => new(time.GetTimestamp(), Volatile.Read(ref _endedCalls));

    public HealthRecord Find(RpcEndpoint endpoint) => _entries.GetValueOrDefault(endpoint)?.Record ?? default;

    public void AddAnswer(RpcEndpoint endpoint, TimeSpan? duration, long startedAt, string? affinityKey, EndpointSet candidates)
    {
        lock (_gate)
        {
            var entry = EntryOf(endpoint);
            entry.Record.AddAnswer(new Moment(startedAt, ++_endedCalls), duration);
            if (affinityKey is not null)
            {
                entry.FailingKeys.Remove(affinityKey);
            }

            entry.Limit.OnAnswer(startedAt, entry.Record.LastFailure.Timestamp);
            Count(failures: 0, candidates);
        }
    }

    /// <summary>Records any other outcome, and applies the limit. The caller logs the verdict and ejects.</summary>
    /// <param name="isNew">Whether the endpoint had no limit before.</param>
    public Verdict AddFault(RpcEndpoint endpoint, CallOutcome outcome, string? affinityKey, EndpointSet candidates, out bool isNew)
    {
        lock (_gate)
        {
            var entry = EntryOf(endpoint);
            _endedCalls++;
            isNew = !entry.Limit.IsInForce(Now);
            Verdict verdict;
            if (outcome == CallOutcome.Busy)
            {
                verdict = HealthPolicy.Judge(outcome, entry.Record, default, unansweredCalls: 0, options.FailuresBeforeEjection);
                entry.Limit.Fill(verdict, accepted: endpoint.LocalInFlight - 1, Now, candidates.Count, time.TimestampFrequency);
            }
            else
            {
                if (IsNewFailure(entry, outcome, affinityKey))
                {
                    entry.Record.AddFailure(Now, affinityKey);
                    Count(failures: 1, candidates);
                    ReviewOneLimit(entry, candidates);
                }

                NoteFailingKey(entry, affinityKey);
                verdict = Judge(entry, outcome, candidates);
                ApplyPause(entry, verdict, candidates);
            }

            if (entry.Limit.IsInForce(Now) && Array.IndexOf(_limited, entry) < 0)
            {
                _limited = [.. _limited, entry];
            }

            return verdict;
        }
    }

    /// <summary>Returns the candidates without those that calls skip now. If calls skip all, returns all.</summary>
    public EndpointSet Narrow(EndpointSet candidates)
    {
        var rest = candidates.Without([.. FindSkipped()]);
        return rest.Count > 0 && rest.Count < candidates.Count ? rest : candidates;
    }

    /// <summary>Returns the endpoints that a call skips if it can run elsewhere.</summary>
    public List<RpcEndpoint> FindSkipped()
    {
        var now = Now;
        List<RpcEndpoint> skipped = [];
        foreach (var entry in _limited)
        {
            if (entry.Limit.IsSkipped(now, entry.Endpoint.LocalInFlight))
            {
                skipped.Add(entry.Endpoint);
            }
        }

        return skipped;
    }

    /// <summary>Returns the endpoints that a call skips even if it must then wait for a slot.</summary>
    public List<RpcEndpoint> FindFirmlySkipped()
    {
        var now = Now;
        List<RpcEndpoint> skipped = [];
        foreach (var entry in _limited)
        {
            var limit = entry.Limit;
            if (limit.IsFirmlyPaused(now) || (limit.IsFirm && limit.HasTrial(now)))
            {
                skipped.Add(entry.Endpoint);
            }
        }

        return skipped;
    }

    public void OnSelected(RpcEndpoint endpoint)
    {
        if (_entries.TryGetValue(endpoint, out var entry) && entry.Limit.IsOnTrial)
        {
            entry.Limit.StartTrial(Now, time.TimestampFrequency);
        }
    }

    /// <summary>Drops an endpoint's record and limit.</summary>
    public void Forget(RpcEndpoint endpoint)
    {
        lock (_gate)
        {
            if (_entries.TryRemove(endpoint, out var entry))
            {
                _limited = Array.FindAll(_limited, other => other != entry);
            }
        }
    }

    /// <summary>
    /// Lets old calls and limits expire, and returns the verdicts on the endpoints that may be slow, the slowest first.
    /// </summary>
    public List<(RpcEndpoint Endpoint, Verdict Verdict)> Tick()
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_fadedAt) >= HalfLife)
            {
                Fade();
            }

            foreach (var entry in _limited)
            {
                if (time.GetElapsedTime(entry.Record.LastFailure.Timestamp) > MaxLimitTime)
                {
                    entry.Limit.EndTrial();
                }
            }

            _limited = Array.FindAll(_limited, entry => entry.Limit.IsInForce(Now));
            return CompareDurations();
        }
    }

    /// <summary>Failures with one cause count once: those of one affinity key, and those of one lost connection.</summary>
    private static bool IsNewFailure(Entry entry, CallOutcome outcome, string? affinityKey) => outcome switch
    {
        CallOutcome.Unreachable => false,
        CallOutcome.Lost => entry.Endpoint.History.UnansweredCalls <= 1,
        _ => affinityKey is null || (affinityKey != entry.Record.LastFailedKey && !FailsAlone(entry, affinityKey)),
    };

    /// <summary>Whether the key's last call has failed too, and the endpoint has answered others since.</summary>
    private static bool FailsAlone(Entry entry, string affinityKey) =>
        entry.FailingKeys.TryGetValue(affinityKey, out var failedAt) && entry.Record.LastAnswer.EndedCalls > failedAt;

    private void NoteFailingKey(Entry entry, string? affinityKey)
    {
        if (entry.FailingKeys.Count >= FailuresToFade)
        {
            entry.FailingKeys.Clear();
        }

        if (affinityKey is not null)
        {
            entry.FailingKeys[affinityKey] = _endedCalls;
        }
    }

    private Entry EntryOf(RpcEndpoint endpoint) => _entries.GetOrAdd(endpoint, static e => new Entry(e));

    private Verdict Judge(Entry entry, CallOutcome outcome, EndpointSet candidates)
    {
        Peers others = default;
        foreach (var other in candidates.Endpoints)
        {
            if (other != entry.Endpoint)
            {
                others.Add(Find(other), other.Load, entry.Record.ComparedSince);
            }
        }

        return HealthPolicy.Judge(outcome, entry.Record, others, entry.Endpoint.History.UnansweredCalls, options.FailuresBeforeEjection);
    }

    private void ApplyPause(Entry entry, in Verdict verdict, EndpointSet candidates)
    {
        if (verdict is { Rounds: 0, FirmRounds: 0 })
        {
            entry.Limit.EndTrial();
            return;
        }

        entry.Limit.Pause(verdict, entry.Record.LastFailure, candidates.Count, time.TimestampFrequency);
    }

    /// <summary>
    /// A failure elsewhere may show that a limit was wrong. The limits take turns, so that the work stays linear.
    /// </summary>
    private void ReviewOneLimit(Entry failed, EndpointSet candidates)
    {
        var limited = Array.FindAll(_limited, entry => entry != failed && entry.Limit.IsOnTrial);
        if (limited.Length == 0)
        {
            return;
        }

        var reviewed = limited[_endedCalls % limited.Length];
        if (Judge(reviewed, CallOutcome.Error, candidates).Action == HealthAction.Use)
        {
            reviewed.Limit.EndTrial();
        }
    }

    private void Count(int failures, EndpointSet candidates)
    {
        _calls++;
        _failures += failures;
        var endpoints = Math.Max(1, candidates.Count);
        if (_calls >= CallsToFade * endpoints || _failures >= FailuresToFade * endpoints)
        {
            Fade();
        }
    }

    /// <summary>All records fade together, so that they cover the same time.</summary>
    private void Fade()
    {
        _calls /= 2;
        _failures /= 2;
        _fadedAt = time.GetTimestamp();
        foreach (var (endpoint, entry) in _entries)
        {
            entry.Record.Halve();
            if (endpoint.State == RpcEndpointState.Gone)
            {
                _entries.TryRemove(endpoint, out _);
            }
        }
    }

    private List<(RpcEndpoint Endpoint, Verdict Verdict)> CompareDurations()
    {
        var timed = _entries.Select(static e => e.Value).Where(static e => e.Record.TimedCalls >= MinTimedCalls)
            .OrderBy(static e => e.Record.MeanDuration).ToList();
        List<(RpcEndpoint, Verdict)> verdicts = [];
        for (var i = timed.Count - 1; i > timed.Count / 2; i--)
        {
            // The median of all endpoints except one from the slower half.
            var median = (timed[(timed.Count / 2) - 1].Record.MeanDuration + timed[(timed.Count - 1) / 2].Record.MeanDuration) / 2;
            var others = new Peers { MedianDuration = median };
            var verdict = HealthPolicy.Judge(
                CallOutcome.Answered, timed[i].Record, others, unansweredCalls: 0, options.FailuresBeforeEjection);
            verdicts.Add((timed[i].Endpoint, verdict));
        }

        timed.ForEach(static entry => entry.Record.ClearDurations());
        return verdicts;
    }

    private sealed class Entry(RpcEndpoint endpoint)
    {
        public HealthRecord Record;
        public CallLimit Limit;

        public RpcEndpoint Endpoint => endpoint;

        /// <summary>The affinity keys whose last call has failed, with the number of that call's end.</summary>
        public Dictionary<string, long> FailingKeys { get; } = [];
    }
}
