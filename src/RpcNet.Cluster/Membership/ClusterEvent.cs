using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Net;

namespace RpcNet.Cluster;

/// <summary>Something that the local node has learned about its cluster.</summary>
/// <remarks>
/// Events come in the order in which the local node learned of the changes. For one id and generation, NodeJoined comes first,
/// then any number of NodeSuspect, NodeRecovered and TagsChanged, and then one NodeFailed or NodeLeft. After NodeFailed the same
/// generation may join again, after NodeLeft it can't.
/// </remarks>
/// <param name="Timestamp">When the local node learned it.</param>
public abstract record ClusterEvent(DateTimeOffset Timestamp);

/// <summary>An event about one member.</summary>
/// <param name="Timestamp">When the local node learned it.</param>
/// <param name="Member">The member after the event.</param>
public abstract record MemberEvent(DateTimeOffset Timestamp, ClusterMember Member) : ClusterEvent(Timestamp);

/// <summary>
/// All members. This is the first event of every subscription, and follows <see cref="EventsDropped"/>. Later events are changes
/// to it.
/// </summary>
/// <param name="Timestamp">When the snapshot was taken.</param>
/// <param name="Members">The members, including the local one, in order of id.</param>
public sealed record ClusterSnapshot(DateTimeOffset Timestamp, ImmutableArray<ClusterMember> Members)
    : ClusterEvent(Timestamp);

/// <summary>
/// The subscriber read too slowly, so its buffer overflowed and events were lost. A <see cref="ClusterSnapshot"/> with the
/// current members follows.
/// </summary>
/// <param name="Timestamp">When the subscriber was notified.</param>
/// <param name="Count">How many events were dropped.</param>
public sealed record EventsDropped(DateTimeOffset Timestamp, long Count) : ClusterEvent(Timestamp);

/// <summary>A node is now a member: it's new, has restarted with a higher generation, or is back after it had failed.</summary>
/// <param name="Timestamp">When the local node learned it.</param>
/// <param name="Member">The member.</param>
public sealed record NodeJoined(DateTimeOffset Timestamp, ClusterMember Member) : MemberEvent(Timestamp, Member);

/// <summary>A member has left the cluster.</summary>
/// <param name="Timestamp">When the local node learned it.</param>
/// <param name="Member">The member.</param>
public sealed record NodeLeft(DateTimeOffset Timestamp, ClusterMember Member) : MemberEvent(Timestamp, Member);

/// <summary>
/// A member has failed: it didn't refute a suspicion in time, most of its monitors missed its heartbeats, or it has restarted.
/// </summary>
/// <param name="Timestamp">When the local node learned it.</param>
/// <param name="Member">The member.</param>
public sealed record NodeFailed(DateTimeOffset Timestamp, ClusterMember Member) : MemberEvent(Timestamp, Member);

/// <summary>A member may have failed, and has some seconds to refute it.</summary>
/// <param name="Timestamp">When the local node learned it.</param>
/// <param name="Member">The member.</param>
/// <param name="Accuser">The node that reported it.</param>
/// <param name="Phi">φ at that moment, or null when the local node doesn't monitor the member.</param>
public sealed record NodeSuspect(DateTimeOffset Timestamp, ClusterMember Member, NodeId Accuser, double? Phi)
    : MemberEvent(Timestamp, Member);

/// <summary>A suspected member has refuted the suspicion.</summary>
/// <param name="Timestamp">When the local node learned it.</param>
/// <param name="Member">The member.</param>
public sealed record NodeRecovered(DateTimeOffset Timestamp, ClusterMember Member) : MemberEvent(Timestamp, Member);

/// <summary>A member has new tags.</summary>
/// <param name="Timestamp">When the local node learned it.</param>
/// <param name="Member">The member with its new tags.</param>
/// <param name="PreviousTags">The tags before.</param>
public sealed record TagsChanged(
    DateTimeOffset Timestamp,
    ClusterMember Member,
    FrozenDictionary<string, string> PreviousTags) : MemberEvent(Timestamp, Member);

/// <summary>
/// Two running processes have the same node id. The member keeps it, and the newcomer takes no part in the cluster until the member is gone.
/// </summary>
/// <param name="Timestamp">When the local node learned it.</param>
/// <param name="Member">The local member.</param>
/// <param name="OtherAddress">The address of the other process.</param>
/// <param name="LocalWins">Whether the local process keeps the id.</param>
public sealed record NodeIdConflict(DateTimeOffset Timestamp, ClusterMember Member, IPEndPoint OtherAddress, bool LocalWins)
    : MemberEvent(Timestamp, Member);

/// <summary>Many members became unreachable at about the same time.</summary>
/// <param name="Timestamp">When the local node concluded it.</param>
/// <param name="Reachable">The members on this side, including the local node.</param>
/// <param name="Unreachable">The members on the other side. Members that crashed together look the same.</param>
/// <param name="HasQuorum">Whether this side has the quorum.</param>
public sealed record PartitionDetected(
    DateTimeOffset Timestamp,
    ImmutableArray<ClusterMember> Reachable,
    ImmutableArray<ClusterMember> Unreachable,
    bool HasQuorum) : ClusterEvent(Timestamp);

/// <summary>The local node's side has gained or lost the quorum; see <see cref="IClusterMembership.HasQuorum"/>.</summary>
/// <param name="Timestamp">When the local node concluded it.</param>
/// <param name="HasQuorum">Whether it has the quorum now.</param>
/// <param name="Missing">
/// When the quorum was lost: the failed members that count. Remove those that never return with
/// <see cref="IClusterMembership.RemoveFailedAsync"/>.
/// </param>
public sealed record QuorumChanged(
    DateTimeOffset Timestamp,
    bool HasQuorum,
    ImmutableArray<ClusterMember> Missing) : ClusterEvent(Timestamp);

/// <summary>Members on the other side of a partition are back.</summary>
/// <param name="Timestamp">When the local node concluded it.</param>
/// <param name="Returned">The members that came back.</param>
/// <param name="Missing">Members on the other side that haven't come back. They count as failed.</param>
public sealed record PartitionHealed(
    DateTimeOffset Timestamp,
    ImmutableArray<ClusterMember> Returned,
    ImmutableArray<ClusterMember> Missing) : ClusterEvent(Timestamp);
