using RpcNet.Cluster.Swim;

namespace RpcNet.Cluster.Leases;

/// <summary>
/// A majority of the members that this member knows. It needs no setting, but a seed that restarts behind a partition knows only
/// itself, and is a second majority. So only in Development is it enough by itself.
/// </summary>
internal sealed class KnownMajority(ClusterNode node) : ILeaseQuorum
{
    public string? FindShortfall(IReadOnlySet<NodeId> side)
    {
        var isMajority = Majority.IsMoreThanHalf(side, [.. node.Members.Select(static m => m.Id)])
            && node.Loop.Read((machine, _) => machine.KnowsMembers && OutweighsFailed(machine.Majority, side));
        return isMajority ? null : "this side of the cluster has no quorum";
    }

    /// <summary>Newcomers don't make up for failed members. Without a failure they count, so a quick deployment doesn't stop the job.</summary>
    private static bool OutweighsFailed(Majority majority, IReadOnlySet<NodeId> side) =>
        !majority.FindMissing().Any() || majority.IsFormedBy(side);
}
