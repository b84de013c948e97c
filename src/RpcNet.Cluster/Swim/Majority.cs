namespace RpcNet.Cluster.Swim;

/// <summary>
/// Counts whether this side of the cluster reaches a majority. All members count until they leave, are removed or are retired,
/// crashed ones too. A newcomer never counts for a side, and counts against it if another side may have accepted it. So a majority is one
/// of every set of members that another side may believe in.
/// </summary>
/// <remarks>Reads other modules' state for <see cref="Quorum"/>. Has no state and no effects.</remarks>
internal sealed class Majority(
    LocalNode node, Acceptance acceptance, Votes votes, Suspicions suspicions, ReachabilityCheck reachability, Interruptions interruptions)
{
    public bool IsReached(TimeSpan now)
    {
        var count = Count(now);
        var all = count.Accepted + CountLostNewcomers(now);

        // When all members that count have left, those that are about to count again are all there is.
        return (all == 0 && node.IsAccepted) || (2 * count.AcceptedReached == all ? ReachesLowest(now) : 2 * count.AcceptedReached > all);
    }

    /// <summary>Whether these live members would be a majority if they were one side of a partition.</summary>
    public bool IsFormedBy(IReadOnlySet<NodeId> side)
    {
        var counted = node.Members.LiveRecords().Select(static r => r.Id)
            .Union([node.Id, .. node.Members.Dead.Where(static e => e.State == MemberState.Failed).Select(static e => e.Id)])
            .Where(id => side.Contains(id)
                ? (id == node.Id ? node.IsAccepted : acceptance.IsAccepted(id)) && votes[id].Counts(isReached: true)
                : CountsWhenLost(id))
            .ToList();
        return IsMoreThanHalf(side, counted);
    }

    /// <summary>Of two equal halves, the one with the lowest id is more than half.</summary>
    public static bool IsMoreThanHalf(IReadOnlySet<NodeId> side, IReadOnlyCollection<NodeId> all) =>
        2 * all.Count(side.Contains) is var twice && (twice > all.Count || (twice == all.Count && twice > 0 && side.Contains(all.Min())));

    /// <summary>The failed members that count.</summary>
    public IEnumerable<MemberEntry> FindMissing() =>
        node.Members.Dead.Where(e => e is { State: MemberState.Failed, Record: not null } && CountsWhenLost(e.Id));

    public MemberCount Count(TimeSpan now)
    {
        var isCutOff = IsCutOff(now);
        var members = node.LiveCount;
        var reached = isCutOff ? 1 : node.LiveCount;
        foreach (var entry in node.Members.Dead)
        {
            members += entry.State == MemberState.Failed ? 1 : 0;
        }

        if (!isCutOff)
        {
            foreach (var suspicion in suspicions.All)
            {
                reached -= IsLong(now, suspicion) && !reachability.IsUnreachable(suspicion.Suspect.Id) ? 1 : 0;
            }

            foreach (var id in reachability.Silent)
            {
                reached -= reachability.IsUnreachable(id) && node.Members.TryGet(id, out var silent) && silent.IsLive ? 1 : 0;
            }
        }

        var (accepted, acceptedReached) = (members, reached);
        foreach (var (id, newcomer) in acceptance.Newcomers)
        {
            if (!newcomer.Counts && node.Members.TryGet(id, out var entry))
            {
                accepted--;
                acceptedReached -= entry.IsLive && !isCutOff && !IsUnreachable(now, id) ? 1 : 0;
            }
        }

        foreach (var id in votes.Members)
        {
            node.Members.TryGet(id, out var entry);
            var isReached = entry is null || (entry.IsLive && !isCutOff && !IsUnreachable(now, id));
            if (entry?.State != MemberState.Left && !votes[id].Counts(isReached) && node.Settings.Partition.Quorum == QuorumRule.Majority)
            {
                var isAccepted = entry is null ? node.IsAccepted : acceptance.IsAccepted(id);
                reached -= isReached ? 1 : 0;
                accepted -= isAccepted ? 1 : 0;
                acceptedReached -= isAccepted && isReached ? 1 : 0;
            }
        }

        return node.IsAccepted ? new MemberCount(reached, accepted, acceptedReached) : new MemberCount(reached, accepted - 1, acceptedReached - 1);
    }

    private int CountLostNewcomers(TimeSpan now)
    {
        var lost = 0;
        foreach (var (id, newcomer) in acceptance.Newcomers)
        {
            if (!newcomer.Counts && CountsWhenLost(id) && node.Members.TryGet(id, out var entry))
            {
                lost += entry.State == MemberState.Failed || (entry.IsLive && (IsCutOff(now) || IsUnreachable(now, id))) ? 1 : 0;
            }
        }

        return lost;
    }

    private bool CountsWhenLost(NodeId id) => acceptance.MayBeAccepted(id) && votes[id].Counts(isReached: false);

    /// <summary>Of two equal halves, the one with the lowest id that counts is the majority. That may be a lost newcomer's.</summary>
    private bool ReachesLowest(TimeSpan now)
    {
        var isCutOff = IsCutOff(now);
        var isReached = node.IsAccepted && votes[node.Id].Counts(isReached: true);
        NodeId? lowest = isReached ? node.Id : null;
        foreach (var entry in node.Members.Dead)
        {
            if (entry.State == MemberState.Failed && !(entry.Id >= lowest) && CountsWhenLost(entry.Id))
            {
                (lowest, isReached) = (entry.Id, false);
            }
        }

        foreach (var record in node.Members.LiveRecords())
        {
            var answers = !isCutOff && !IsUnreachable(now, record.Id);
            if (!(record.Id >= lowest) && (answers ? acceptance.IsAccepted(record.Id) && votes[record.Id].Counts(isReached: true) : CountsWhenLost(record.Id)))
            {
                (lowest, isReached) = (record.Id, answers);
            }
        }

        return isReached;
    }

    private bool IsCutOff(TimeSpan now) =>
        reachability.IsMostSilent
        || (node.Members.Live.Count > 0 && now - interruptions.LastReceived > node.Settings.Partition.IsolationTimeout);

    private bool IsUnreachable(TimeSpan now, NodeId id) =>
        reachability.IsUnreachable(id) || (suspicions.Find(id) is { } suspicion && IsLong(now, suspicion));

    private bool IsLong(TimeSpan now, Suspicion suspicion) => now - suspicion.Started >= node.Settings.Partition.SettleTime;
}

/// <summary>
/// How many members are reached, the local node included; how many are accepted, and how many of those are reached.
/// </summary>
internal readonly record struct MemberCount(int Reached, int Accepted, int AcceptedReached);
