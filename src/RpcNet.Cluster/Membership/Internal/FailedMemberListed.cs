namespace RpcNet.Cluster.Membership;

/// <summary>
/// The table has a new or changed row for a failed member. Unlike <see cref="NodeFailed"/>, this also tells of a member that the
/// local node has never seen alive. Applications don't get it.
/// </summary>
internal sealed record FailedMemberListed(DateTimeOffset Timestamp, ClusterMember Member) : MemberEvent(Timestamp, Member);
