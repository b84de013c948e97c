namespace RpcNet.Cluster.Leases;

/// <summary>Decides whether some members are enough to grant a lease.</summary>
/// <remarks>
/// Two groups that are enough share a member, whose promise lasts longer than the holder's deadline. The members agree on no value
/// and keep nothing on disk. See design/internals/membership.md.
/// </remarks>
internal interface ILeaseQuorum
{
    /// <summary>Returns why these members aren't enough, as the end of a sentence; null if they are.</summary>
    string? FindShortfall(IReadOnlySet<NodeId> side);
}
