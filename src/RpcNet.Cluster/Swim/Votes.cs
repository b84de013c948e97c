namespace RpcNet.Cluster.Swim;

/// <summary>The <see cref="Vote"/> of each member whose vote has ever changed, the local node included.</summary>
/// <remarks><see cref="Retirement"/> changes votes, table rows carry them, and <see cref="Majority"/> counts by them. Has no effects.</remarks>
internal sealed class Votes(LocalNode node)
{
    /// <summary>How far above the known one a vote may be. Otherwise a false claim could use up all numbers.</summary>
    private const ulong MaxLeap = 1 << 20;

    private readonly Dictionary<NodeId, (Vote Vote, TimeSpan Since)> _votes = [];

    public Dictionary<NodeId, (Vote Vote, TimeSpan Since)>.KeyCollection Members => _votes.Keys;

    /// <summary>The members whose new votes haven't been passed on.</summary>
    public HashSet<NodeId> Unsent { get; } = [];

    public Vote this[NodeId id] => _votes.GetValueOrDefault(id).Vote;

    /// <summary>When the local node learned of a member's present vote.</summary>
    public TimeSpan Since(NodeId id) => _votes.GetValueOrDefault(id).Since;

    /// <summary>Takes the vote of a known member if it's newer.</summary>
    public void Merge(TimeSpan now, NodeId id, Vote vote)
    {
        var known = this[id].Number;
        if (vote.Number > known && (id == node.Id || node.Members.TryGet(id, out _)))
        {
            _votes[id] = (new Vote(Math.Min(vote.Number, known + MaxLeap)), now);
            Unsent.Add(id);
        }
    }

    public void Forget(NodeId id) => _votes.Remove(id);

    /// <summary>
    /// Stands for what decides the quorum besides the live members: the votes, and the failed members that count. It's 0 when there are none.
    /// </summary>
    public uint ComputeHash(IEnumerable<MemberEntry> failed)
    {
        var hash = failed.Aggregate(0UL, static (sum, entry) => sum ^ entry.Record!.RingHash);
        foreach (var (id, (vote, _)) in _votes)
        {
            if (!node.Members.TryGet(id, out var entry) || (entry.State != MemberState.Left && entry.Record?.Generation == entry.Generation))
            {
                hash ^= StableHash.Mix(StableHash.Of(id.Value) + vote.Number);
            }
        }

        return (uint)hash;
    }
}
