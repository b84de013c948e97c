namespace RpcNet.Cluster.Swim;

/// <summary>
/// Tries to reach failed members, which finds the other side of a healed partition. Most of them have crashed and never answer. So a side with the quorum
/// tries one at a time, and a side that may be cut off tries all that it misses.
/// </summary>
/// <remarks>Called by the <see cref="SwimMachine"/>. Starts comparisons of tables.</remarks>
internal sealed class Reconnection(LocalNode node, PushPull pushPull, Votes votes, Quorum quorum, PartitionDetector partitions)
{
    /// <summary>The most attempts of a node in one interval. Each is a handshake.</summary>
    private const int MaxAttempts = 64;

    /// <summary>The most attempts for retired members besides those. They look for the cluster themselves, unless they have restarted without a seed.</summary>
    private const int MaxAttemptsForRetired = 8;

    /// <summary>Members that failed within this time of each other may be one side of a partition.</summary>
    private static readonly TimeSpan RecentFailures = TimeSpan.FromSeconds(30);

    /// <summary>Without a quorum rule, how long after the last failure a side that misses most members takes that for a partition.</summary>
    private static readonly TimeSpan SearchTime = TimeSpan.FromHours(1);

    private long _round;

    public void Attempt(TimeSpan now)
    {
        var failed = node.Members.Dead.Where(MayAnswer).ToList();
        var last = failed.Count == 0 ? now : failed.Max(static e => e.StateSince);
        var mayBeCutOff = node.Settings.Partition.Quorum == QuorumRule.Majority ? !quorum.IsHeld
            : !quorum.IsHeld || (now - last < SearchTime && (partitions.IsPartitioned || failed.Count >= node.LiveCount));
        var scale = mayBeCutOff ? 1 : Math.Max(1, node.LiveCount / 32.0);
        node.Timers[PeriodicTask.Reconnect] = now + node.Around(scale * node.Settings.ReconnectInterval);
        if (!node.IsActive || failed.Count == 0)
        {
            return;
        }

        // The other side of a partition usually failed last. Members that failed long before get every other attempt.
        _round++;
        failed.RemoveAll(e => _round % 2 == 1 && last - e.StateSince > RecentFailures);
        foreach (var member in (mayBeCutOff ? TakeOwnShare() : []).Union([failed[node.Random.Next(failed.Count)]]))
        {
            pushPull.SendDigest(member);
        }
    }

    private static bool MayAnswer(MemberEntry entry) => entry is { State: MemberState.Failed, Record: not null, IsReplaced: false };

    /// <summary>The nodes of a side divide the missing members among themselves, so that each is tried once in an interval.</summary>
    private IEnumerable<MemberEntry> TakeOwnShare()
    {
        var rank = (ulong)node.Members.LiveRecords().Count(r => r.Id < node.Id);
        var byCounting = node.Members.Dead
            .Where(e => MayAnswer(e) && e.Record!.RingHash % (ulong)node.LiveCount == rank)
            .ToLookup(e => votes[e.Id].Counts(isReached: false));
        return TakeInTurn([.. byCounting[true]], MaxAttempts).Concat(TakeInTurn([.. byCounting[false]], MaxAttemptsForRetired));
    }

    private IEnumerable<MemberEntry> TakeInTurn(MemberEntry[] members, int count) =>
        Enumerable.Range(0, Math.Min(count, members.Length)).Select(i => members[((_round * count) + i) % members.Length]);
}
