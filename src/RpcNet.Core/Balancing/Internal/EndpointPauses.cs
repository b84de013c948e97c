using System.Collections.Concurrent;

namespace RpcNet.Balancing;

/// <summary>
/// Keeps one method's next calls away from an endpoint that is full, or that has most of the errors. Such an endpoint
/// looks idle. A pause needs less evidence than an ejection: if the requests are at fault, the errors move with them.
/// </summary>
/// <remarks>Pauses are counted in calls, so they work at any rate. Racing threads may lose an update.</remarks>
internal sealed class EndpointPauses(TimeProvider time, RandomSource random)
{
    private const double KeptPerAnswer = 0.98;
    private const double PastKeptPerAnswer = 0.999;
    private const double TwoRecentErrors = 1.3;

    // A round has one call for each candidate.
    private const int MaxRounds = 32;
    private const int FullRounds = 8;
    private const int AnswersToRecover = 5;

    private readonly ConcurrentDictionary<RpcEndpoint, Entry> _entries = [];
    private long _calls;
    private long _lastEnd;
    private RpcEndpoint? _lastFailing;
    private bool _isAnsweredElsewhere;

    /// <summary>Counts a call, and returns the candidates that aren't paused. If all are, returns all.</summary>
    public EndpointSet Narrow(EndpointSet candidates)
    {
        if (_calls >= _lastEnd)
        {
            return candidates;
        }

        Interlocked.Increment(ref _calls);
        var rest = candidates.Without([.. _entries.Where(e => IsPaused(e.Key, e.Value)).Select(static e => e.Key)]);
        return rest.Count > 0 && rest.Count < candidates.Count ? rest : candidates;
    }

    public void OnAnswer(RpcEndpoint endpoint)
    {
        _isAnsweredElsewhere |= endpoint != _lastFailing;
        if (_entries.TryGetValue(endpoint, out var entry))
        {
            entry.Errors *= KeptPerAnswer;
            entry.PastErrors *= PastKeptPerAnswer;
            entry.InARow = 0;
            entry.Answers += IsPausedForErrors(entry) ? 0 : 1;
        }
    }

    /// <summary>For a while, the endpoint only gets a call when one of those that it has accepted has ended.</summary>
    public void OnBusy(RpcEndpoint endpoint, EndpointSet candidates)
    {
        var entry = _entries.GetOrAdd(endpoint, static _ => new Entry());
        entry.Accepted = endpoint.LocalInFlight - 1;

        // At a high rate, many calls are refused before the first refusal arrives. Each lengthens the pause.
        entry.FullUntil = _calls + (Math.Max(0, entry.FullUntil - _calls) * 7 / 8) + (FullRounds * candidates.Count);
        Extend(entry, entry.FullUntil);
    }

    /// <returns>How many pauses in a row the others had no error, and the endpoint failed again right afterwards.</returns>
    public int OnError(RpcEndpoint endpoint, EndpointSet candidates, string? affinityKey, int failuresBeforeEjection)
    {
        var entry = _entries.GetOrAdd(endpoint, static _ => new Entry());

        // Later errors in a pause are those of calls that found the others full.
        var isSameBurst = IsPausedForErrors(entry) && time.GetElapsedTime(entry.NotedAt).TotalSeconds < 1;
        if (isSameBurst || (affinityKey is not null && affinityKey == entry.LastKey))
        {
            return 0;
        }

        var isRelapse = entry.PausedUntil > 0 && entry.Answers < AnswersToRecover && _lastFailing == endpoint;
        entry.Relapses = isRelapse ? entry.Relapses + (_isAnsweredElsewhere ? 1 : 0) : 0;
        entry.Errors++;
        entry.PastErrors++;
        entry.InARow++;
        entry.Answers = 0;
        entry.LastKey = affinityKey;
        _lastFailing = endpoint;
        _isAnsweredElsewhere = false;

        // A pause must not move keys because of two errors, or put off the ejection for consecutive failures. But that
        // ejection needs the others' answers, so it comes too late while they run long calls.
        var others = candidates.Without([endpoint]).Endpoints.ToArray();
        var othersRunLongCalls = others.Any(static e => e is { Load: > 0, Latency.TotalSeconds: 0 or > 0.5 });
        var awaitsEjection = entry.Errors < entry.InARow + 0.5 && !othersRunLongCalls;
        var needed = awaitsEjection || affinityKey is not null ? failuresBeforeEjection : TwoRecentErrors;
        var excess = entry.Errors - ErrorsByChance(others) - needed;

        // Random, so that a pause doesn't fall in step with a bad request that comes regularly.
        var rounds = Math.Min(MaxRounds, 4 * Math.Pow(MaxRounds, excess)) * (0.75 + (random.NextDouble() / 2));
        entry.PausedUntil = excess < 0 ? 0 : _calls + (long)(rounds * candidates.Count);
        entry.TrialUntil = excess < 0 ? 0 : _calls + (long)(2 * rounds * candidates.Count);
        Extend(entry, entry.TrialUntil);
        return entry.Relapses;
    }

    public void Remove(RpcEndpoint endpoint) => _entries.TryRemove(endpoint, out _);

    private void Extend(Entry entry, long end)
    {
        entry.NotedAt = time.GetTimestamp();
        _lastEnd = Math.Max(_lastEnd, end);
    }

    private bool IsRecent(Entry entry) => time.GetElapsedTime(entry.NotedAt).TotalMinutes < Math.Clamp(entry.Errors, 1, 5);

    private bool IsPausedForErrors(Entry entry) => _calls < entry.PausedUntil && IsRecent(entry);

    private bool IsPaused(RpcEndpoint endpoint, Entry entry)
    {
        // After its pause the endpoint is idle, and would get the whole of the next burst.
        var isOnTrial = _calls < entry.TrialUntil && endpoint.LocalInFlight > entry.Answers;
        var isFull = _calls < entry.FullUntil && endpoint.LocalInFlight >= entry.Accepted;
        return (_calls < entry.PausedUntil || isOnTrial || isFull) && IsRecent(entry);
    }

    /// <summary>The recent errors that a healthy endpoint may have, judged by the median of the others.</summary>
    private double ErrorsByChance(RpcEndpoint[] others)
    {
        var called = others.Where(static e => e.HasAnswered || e.LocalInFlight > 0);
        double[] errors = [.. called.Select(e => _entries.GetValueOrDefault(e)?.Allowance ?? 0).Order()];
        return errors is [] ? double.PositiveInfinity : (errors[(errors.Length - 1) / 2] + errors[errors.Length / 2]) / 2;
    }

    private sealed class Entry
    {
        public double Errors;
        public double PastErrors;
        public int InARow;
        public long Answers;
        public int Relapses;
        public string? LastKey;
        public int Accepted;
        public long FullUntil;
        public long PausedUntil;
        public long TrialUntil;
        public long NotedAt;

        public double Allowance => 2 * (Errors + Math.Sqrt(PastErrors));
    }
}
