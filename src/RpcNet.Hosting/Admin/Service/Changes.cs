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
        if (answers.Values.Any(static answer => answer.Report.Methods is null))
        {
            // Only other watchers were there when the members were asked.
            return null;
        }

        var before = _counted;
        _counted = answers;
        if (before is null && answers.Values.Any(static answer => answer.Report.Calls is null))
        {
            return null;
        }

        return new Traffic
        {
            Methods = [.. answers.SelectMany(a => FindRecent(a.Value, before?.GetValueOrDefault(a.Key), static r => r.Methods))],
            Callers = [.. answers.SelectMany(a => FindRecent(a.Value, before?.GetValueOrDefault(a.Key), static r => r.OwnCalls))],
            UnmeasuredCallers = [.. live.Where(static m => m.Problem is not null).Select(static m => m.Info.Id)],
            Calls = request.Calls > 0 ? List(live, answers) : null,
        };
    }

    private CallLists List(List<ObservedMember> live, Dictionary<NodeIdentity, Answer> answers)
    {
        var lists = answers.Values.Select(static answer => answer.Report.Calls).OfType<CallLists>().ToList();
        var unlisted = live.Where(m => answers.GetValueOrDefault(m.Identity)?.Report.Calls is null);
        return CallLists.Join(lists, Math.Min(request.Calls, CallLists.MaxCalls)) with { Unlisted = [.. unlisted.Select(static m => m.Info.Id)] };
    }

    private static IEnumerable<MethodTraffic> FindRecent(Answer now, Answer? before, Func<MemberReport, List<MethodTraffic>?> getRows)
    {
        if (now.Report.Calls is not null)
        {
            return getRows(now.Report) ?? [];
        }

        // A member of 0.6 reports counts that only grow.
        return before is null || ReferenceEquals(before, now) ? [] : Subtract(now, before, getRows);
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
