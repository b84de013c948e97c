using System.Collections.Immutable;

namespace RpcNet.Cluster.Leases;

/// <summary>The number of members that the application has stated, unless two separate groups could each reach it.</summary>
/// <param name="node">The local member.</param>
/// <param name="number">See <see cref="ClusterOptions.StaticQuorum"/>.</param>
/// <param name="majority">Must agree too, because replacements for members behind a partition could reach the number; null for none.</param>
internal sealed class StatedQuorum(ClusterNode node, int number, KnownMajority? majority) : ILeaseQuorum
{
    private const string Key = $"{ClusterOptions.SectionName}:{nameof(ClusterOptions.StaticQuorum)}";

    /// <summary>
    /// Members that have run together and are too many for the number. After a split, the live members no longer show that. Other
    /// failed members don't matter, or each crash of a member with a random id would bring the job closer to a stop.
    /// </summary>
    private ImmutableHashSet<NodeId> _tooMany = [];

    public string? FindShortfall(IReadOnlySet<NodeId> side)
    {
        var alive = node.Members.Where(static m => m.State == MemberState.Alive).Select(static m => m.Id).ToList();
        if (AreTooMany(alive.Count))
        {
            _tooMany = _tooMany.Union(alive);
            return DescribeTooSmall(alive.Count);
        }

        ForgetDeparted();
        var elsewhere = _tooMany.Except(side);
        if (elsewhere.Count >= number)
        {
            return $"{DescribeTooSmall(_tooMany.Count)}; if {string.Join(", ", elsewhere.Order())} have ended, run rpcnet evict";
        }

        if (side.Count < number)
        {
            return $"this member reaches only {side.Count} of the {number} members that {Key} asks for";
        }

        return majority?.FindShortfall(side);
    }

    private bool AreTooMany(int members) => members >= 2 * number;

    private void ForgetDeparted()
    {
        if (!_tooMany.IsEmpty)
        {
            var remaining = _tooMany.Intersect(node.ListLiveAndFailed());
            _tooMany = AreTooMany(remaining.Count) ? remaining : [];
        }
    }

    private string DescribeTooSmall(int members) =>
        $"{Key} = {number} is too small for {members} members, because two groups could each reach it; set it to {(members / 2) + 1}";
}
