using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>Finds what is new for one watcher, by comparing with what it was sent before.</summary>
internal sealed class Changes(WatchRequest request)
{
    private Dictionary<string, MemberInfo>? _sent;
    private Dictionary<NodeIdentity, Answer>? _counted;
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

    /// <summary>Joins the members' recent calls; null while the watcher has to wait for the next questions.</summary>
    private Traffic? Count(ClusterObserver.Round round)
    {
        // The last report of a member that doesn't answer is old.
        var live = round.Members.Where(static m => m.Info.State != MemberState.Failed).ToList();
        var answers = live.Select(static m => (m.Identity, Answer: m.Problem is null ? m.Last : null))
            .Where(static m => m.Answer is not null).ToDictionary(static m => m.Identity, static m => m.Answer!);
        var needsTotals = answers.Values.Where(answer => FindRecent(answer) is null).ToList();
        if (needsTotals.Exists(static answer => answer.Report.Methods is null))
        {
            // Only other watchers were there when the members were asked.
            return null;
        }

        var before = _counted;
        _counted = answers;
        if (before is null && needsTotals.Count > 0)
        {
            return null;
        }

        var members = answers.Select(a => FindRecent(a.Value) ?? Subtract(a.Value, before?.GetValueOrDefault(a.Key))).ToList();
        var unlisted = live.Where(m => !answers.TryGetValue(m.Identity, out var answer) || FindRecent(answer) is null);
        var lists = CallLists.Join([.. members.Select(static m => m.Calls).OfType<CallLists>()], Math.Min(request.Calls, CallLists.MaxCalls));
        return new Traffic
        {
            Methods = [.. members.SelectMany(static m => m.Methods)],
            Callers = [.. members.SelectMany(static m => m.Callers)],
            UnmeasuredCallers = [.. live.Where(static m => m.Problem is not null).Select(static m => m.Info.Id)],
            Calls = request.Calls > 0 ? lists with { Unlisted = [.. unlisted.Select(static m => m.Info.Id)] } : null,
        };
    }

    /// <summary>Returns null if the watcher or the member has 0.6, which knows only counts that grow.</summary>
    private Traffic? FindRecent(Answer answer) => request.Calls > 0 ? answer.Report.Recent : null;

    private static Traffic Subtract(Answer now, Answer? before)
    {
        if (before?.Report.Methods is null || ReferenceEquals(before, now))
        {
            return new Traffic();
        }

        return new Traffic
        {
            Methods = [.. Subtract(now, before, static r => r.Methods)],
            Callers = [.. Subtract(now, before, static r => r.OwnCalls)],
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
                    Refusals = null,
                    CancelledByServer = method.CancelledByServer - (previous?.CancelledByServer ?? 0),
                };
            }
        }
    }

    private static Dictionary<TKey, long> Subtract<TKey>(Dictionary<TKey, long> now, Dictionary<TKey, long>? before)
        where TKey : notnull =>
        now.Select(c => (c.Key, Calls: c.Value - (before?.GetValueOrDefault(c.Key) ?? 0))).Where(static c => c.Calls > 0).ToDictionary(static c => c.Key, static c => c.Calls);
}
