using RpcNet.Cluster.Swim;
using Answers = System.Collections.Generic.Dictionary<RpcNet.Cluster.NodeId, RpcNet.Cluster.Leases.LeaseAnswer>;

namespace RpcNet.Cluster.Leases;

/// <summary>Decides whether the members that granted a request about one lease are enough.</summary>
/// <remarks>
/// Two majorities share a member, whose promise lasts longer than the holder's deadline. The members agree on no value and keep
/// nothing on disk, so this is only as good as the cluster's own count of a majority. See design/internals/membership.md.
/// </remarks>
internal sealed class LeaseMajority(ClusterNode node, LeasePromises promises, string name)
{
    /// <summary>How long members that join at the same moment need to hear of each other.</summary>
    private static readonly TimeSpan GossipTime = TimeSpan.FromSeconds(1);

    /// <summary>Whether asking the members can lead to a lease.</summary>
    public bool IsPossible => node.HasQuorum || IsUnbroken;

    /// <summary>
    /// Whether this member is in the cluster in which the job runs, and knows of no failure. A quick deployment leaves only members
    /// that don't count yet, and no quorum for some seconds. But then there is no other side either.
    /// </summary>
    /// <remarks>A renewal can reach a restarted member that hasn't joined. It knows of no failure only because it knows nobody.</remarks>
    private bool IsUnbroken => promises.HasSeenHolder(name) && node.Uptime >= GossipTime && node.Loop.Read(static (machine, now) =>
        machine.KnowsMembers && machine.Majority.IsTheRule && machine.Exclusion(now) is null
        && machine.Table.Dead.All(static e => e.State != MemberState.Failed));

    /// <summary>A majority's answers show more than HasQuorum does, which stays false for a while after a short pause.</summary>
    public bool MayKeep(Answers granted) => IsMajority(granted) || (AreAll(granted) && IsUnbroken);

    public bool MayTake(Answers granted) =>
        (AreAll(granted) && IsUnbroken) || (node.HasQuorum && IsSettled(granted) && ExcludesHolder(granted));

    /// <summary>Says why the answers aren't enough.</summary>
    public NoMajorityException Explain(Answers granted)
    {
        if (!node.HasQuorum)
        {
            return new("this side of the cluster has no quorum", isExpected: node.Uptime < node.MeetingTime);
        }

        if (!IsMajority(granted))
        {
            return new($"only {granted.Count} of {node.Members.Length} members agree, which is no majority");
        }

        var reason = IsSettled(granted)
            ? "members have just started or left, so a lease that they promised may still last"
            : $"the cluster is less than {node.MeetingTime.TotalSeconds} s old, and waits for members that may run it already";
        return new(reason, isExpected: true);
    }

    private static bool IsSettled(Answers granted) => granted.Values.Any(static a => a.IsSettled);

    private bool AreAll(Answers granted) => node.Members.All(m => granted.ContainsKey(m.Id));

    /// <summary>
    /// A member that has just restarted or left may have taken a promise with it. So the others must be a majority in spite of it,
    /// or else no member may be left who could be the holder.
    /// </summary>
    private bool ExcludesHolder(Answers granted)
    {
        var informed = granted.Where(static a => a.Value.IsInformed).ToDictionary();
        if (IsMajority(informed, granted.Values.Max(static a => a.Leaves)))
        {
            return true;
        }

        // Restarted members have forgotten the holder too, so they can't tell that it's missing.
        var rule = node.Settings.Partition;
        var wouldMissHolder = rule.Quorum == QuorumRule.Static
            ? informed.Count >= rule.StaticQuorum || granted.Count >= (2 * rule.StaticQuorum) - 1
            : informed.Values.Any(static a => !a.Abstains);
        return wouldMissHolder && IsMajority(granted) && AreAll(granted)
            && !node.Loop.Read(static (machine, _) => machine.Majority.FindMissing().Any());
    }

    /// <summary>The second condition decides beside members that keep no promises, and where the cluster has no rule.</summary>
    /// <param name="further">How many count against the answers, besides the present members.</param>
    private bool IsMajority(Answers granted, int further = 0)
    {
        var side = granted.Keys.ToHashSet();
        var voters = node.Members.Where(m => !granted.GetValueOrDefault(m.Id).Abstains).Select(static m => m.Id);
        return node.Loop.Read((machine, _) => machine.Majority.IsFormedBy(side, further))
            && Majority.IsMoreThanHalf(side, [.. voters], further);
    }
}
