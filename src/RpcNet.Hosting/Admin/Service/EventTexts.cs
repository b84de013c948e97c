using RpcNet.Balancing;
using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>Words each change of the cluster as one sentence without a full stop.</summary>
internal static class EventTexts
{
    /// <summary>Returns null for an event that isn't worth showing.</summary>
    public static (AdminEventKind Kind, string Text)? Describe(ClusterEvent change, Func<NodeId, string> getName) => change switch
    {
        NodeJoined e => (AdminEventKind.Joined, $"{e.Member.Name} joined at {e.Member.Address}"),
        NodeLeft e => (AdminEventKind.Left, $"{e.Member.Name} left"),
        NodeFailed e => (AdminEventKind.Failed, $"{e.Member.Name} failed"),
        NodeSuspect e => (AdminEventKind.Suspected, $"{e.Member.Name} doesn't answer {getName(e.Accuser)}"),
        NodeRecovered e => (AdminEventKind.Recovered, $"{e.Member.Name} answers again"),
        TagsChanged e => (AdminEventKind.TagsChanged, $"{e.Member.Name} {DescribeTags(e.PreviousTags, e.Member.Tags)}"),
        NodeIdConflict e => (AdminEventKind.Other, $"A process at {e.OtherAddress} uses the same node id as {e.Member.Name}"),
        PartitionDetected e => (
            AdminEventKind.Partition,
            $"The cluster split, and this side ({Wording.Count(e.Reachable.Length, "member")}, {(e.HasQuorum ? "with" : "without")} the quorum) can't reach {List(e.Unreachable)}"),
        PartitionHealed e => (AdminEventKind.Partition, $"The split is over{(e.Missing.IsEmpty ? "" : $", but {List(e.Missing)} didn't come back")}"),
        QuorumChanged { HasQuorum: true } => (AdminEventKind.Quorum, "This side of the cluster has the quorum"),
        QuorumChanged e => (AdminEventKind.Quorum, $"This side of the cluster lost the quorum{(e.Missing.IsEmpty ? "" : $" because it can't reach {List(e.Missing)}")}"),
        _ => null,
    };

    /// <summary>Words what somebody did to a member.</summary>
    public static string Describe(MemberAction action, string member) => action.Kind switch
    {
        MemberActionKind.Drain => $"{member} was drained by {action.By}",
        MemberActionKind.Resume => $"{member} was resumed by {action.By}",
        MemberActionKind.Evict => $"{member} was evicted by {action.By}",
        MemberActionKind.CancelCall => $"The call {action.Call} at {member} was cancelled by {action.By}",
        _ => $"The tags of {member} were changed by {action.By}",
    };

    /// <summary>Words a change of one agent, or of several at once.</summary>
    public static string Describe(AgentChange change, List<KnownAgent> agents, string hub)
    {
        var isOne = agents.Count == 1;
        var subject = $"The {(isOne ? "agent" : "agents")} {Wording.List(agents.Select(static a => a.Name))}";
        return (change, isOne) switch
        {
            (AgentChange.Connected, true) => $"{subject} connected to {hub} from {agents[0].Address}",
            (AgentChange.Connected, false) => $"{subject} connected to {hub}",
            (AgentChange.Renewed, true) => $"{subject} has a new certificate",
            (AgentChange.Renewed, false) => $"{subject} have new certificates",
            (AgentChange.Stopped, _) => $"{subject} stopped",
            _ => $"{subject} went missing",
        };
    }

    private static string List(IEnumerable<ClusterMember> members) => Wording.List(members.Select(static m => m.Name));

    private static string DescribeTags(IReadOnlyDictionary<string, string> before, IReadOnlyDictionary<string, string> now)
    {
        var (wasDraining, isDraining) = (MemberConditions.IsDraining(before), MemberConditions.IsDraining(now));
        var isReady = before.ContainsKey(StateTags.Starting) && !now.ContainsKey(StateTags.Starting);
        var keys = before.Keys.Union(now.Keys).Where(k => before.GetValueOrDefault(k) != now.GetValueOrDefault(k))
            .Where(k => !(k == StateTags.Draining && wasDraining != isDraining) && !(k == StateTags.Starting && isReady))
            .Where(static k => k != StateTags.Unhealthy)
            .Order(StringComparer.Ordinal).ToLookup(now.ContainsKey);
        string?[] parts =
        [
            isReady ? "is ready" : null,
            wasDraining == isDraining ? null : isDraining ? "gets no new calls" : "gets calls again",
            DescribeHealth(MemberConditions.FailingChecksOf(before), MemberConditions.FailingChecksOf(now)),
            keys[true].Any() ? $"now has {NameTags(keys[true].Select(k => $"{k}={now[k]}"))}" : null,
            keys[false].Any() ? $"no longer has {NameTags(keys[false])}" : null,
        ];
        return string.Join(" and ", parts.OfType<string>().DefaultIfEmpty("published its tags again"));
    }

    private static string? DescribeHealth(string? failedBefore, string? failing)
    {
        if (failing == failedBefore)
        {
            return null;
        }

        return failing is null ? "is healthy again" : MemberConditions.DescribeFailing(failing);
    }

    private static string NameTags(IEnumerable<string> tags) => tags.ToList() is var all && all.Count == 1 ? $"the tag {all[0]}" : $"the tags {string.Join(", ", all)}";
}
