using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>Finds what is new for one watcher, by comparing with what it was sent before.</summary>
internal sealed class Changes(WatchRequest request)
{
    private const int MaxSamples = 100;

    private Dictionary<string, MemberInfo>? _sent;
    private Dictionary<NodeIdentity, Answer> _counted = [];
    private int _questions;
    private bool _hadQuorum;
    private List<string> _formerRoles = [];
    private long _ownEvents;
    private long _otherEvents;

    /// <summary>Returns the watcher's next message, or null if nothing has changed.</summary>
    /// <param name="round">What is known now.</param>
    /// <param name="journal">This member's events.</param>
    /// <param name="header">The message without changes.</param>
    public ClusterUpdate? Next(ClusterObserver.Round round, Journal journal, ClusterUpdate header)
    {
        var members = round.Members.Select(static m => m.Info).DistinctBy(static m => m.Id).ToDictionary(static m => m.Id);
        var update = header with
        {
            Members = [.. members.Values.Where(m => !ReferenceEquals(_sent?.GetValueOrDefault(m.Id), m))],
            Removed = [.. _sent?.Keys.Where(id => !members.ContainsKey(id)) ?? []],
            Events = request.Events
                ? [.. journal.ReadAfter(ref _ownEvents).Concat(round.Events.ReadAfter(ref _otherEvents)).OrderBy(static e => e.Time)]
                : [],
            Traffic = request.Traffic && round.Questions != _questions ? Count(round) : null,
        };
        var formerRoles = header.FormerRoles ?? [];
        var isNew = _sent is null || !_formerRoles.SequenceEqual(formerRoles) || update.Agents is not null
            || _hadQuorum != update.HasQuorum || update.Traffic is not null || update.Members.Count + update.Removed.Count + update.Events.Count > 0;
        (_sent, _hadQuorum, _formerRoles, _questions) = (members, update.HasQuorum, formerRoles, round.Questions);
        return isNew ? update : null;
    }

    /// <summary>The members' counts only grow. Returns their growth since the last time; null the first time.</summary>
    private Traffic? Count(ClusterObserver.Round round)
    {
        var before = _counted;
        _counted = round.Members.Select(static m => (m.Identity, Answer: m.Last)).Where(static m => m.Answer?.Report.Methods is not null)
            .ToDictionary(static m => m.Identity, static m => m.Answer!);
        if (before.Count == 0)
        {
            return null;
        }

        var grown = _counted.Where(c => before.TryGetValue(c.Key, out var old) && !ReferenceEquals(old, c.Value)).ToList();
        return new Traffic
        {
            Methods = [.. grown.SelectMany(c => Subtract(c.Value, before[c.Key], static r => r.Methods))],
            Callers = [.. grown.SelectMany(c => Subtract(c.Value, before[c.Key], static r => r.OwnCalls))],
            UnmeasuredCallers =
            [
                .. round.Members.Where(static m => m.Info.State != MemberState.Failed && m.Problem is not null)
                    .Select(static m => m.Info.Id),
            ],
            Samples = [.. grown.SelectMany(static c => c.Value.Report.Samples)
                .OrderBy(static s => !CallTotals.IsError(s.Status)).ThenByDescending(static s => s.Time).Take(MaxSamples)],
        };
    }

    private static IEnumerable<MethodTraffic> Subtract(Answer now, Answer before, Func<MemberReport, List<MethodTraffic>?> getRows)
    {
        var old = (getRows(before.Report) ?? []).ToDictionary(static m => (m.Target, m.Method));
        foreach (var method in getRows(now.Report) ?? [])
        {
            var previous = old.GetValueOrDefault((method.Target, method.Method));
            var calls = Subtract(method.Calls, previous?.Calls);
            if (calls.Count + method.Running + method.Waiting > 0)
            {
                yield return method with
                {
                    Interval = now.At - before.At,
                    Calls = calls,
                    Durations = Subtract(method.Durations, previous?.Durations),
                    Refused = method.Refused - (previous?.Refused ?? 0),
                    CancelledByServer = method.CancelledByServer - (previous?.CancelledByServer ?? 0),
                };
            }
        }
    }

    private static Dictionary<TKey, long> Subtract<TKey>(Dictionary<TKey, long> now, Dictionary<TKey, long>? before)
        where TKey : notnull =>
        now.Select(c => (c.Key, Calls: c.Value - (before?.GetValueOrDefault(c.Key) ?? 0))).Where(static c => c.Calls > 0).ToDictionary(static c => c.Key, static c => c.Calls);
}
