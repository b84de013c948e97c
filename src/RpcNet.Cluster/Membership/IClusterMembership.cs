using System.Collections.Immutable;

namespace RpcNet.Cluster;

/// <summary>The members of the cluster as the local node knows them, and the local node's own membership.</summary>
/// <remarks>All members can be called concurrently and at any time, including before the join and after the leave.</remarks>
public interface IClusterMembership
{
    /// <summary>The local node.</summary>
    ClusterMember Local { get; }

    /// <summary>
    /// All members that are alive or suspect, including the local one, in order of id. An immutable snapshot: reading takes no
    /// lock, and the same array is returned until something changes.
    /// </summary>
    ImmutableArray<ClusterMember> Members { get; }

    /// <summary>
    /// Whether this side of the cluster has the quorum. By default it does while it reaches more than half of all members,
    /// including crashed ones until they return or are removed. Two sides of a partition never have the quorum at the same time,
    /// except for the seconds until the smaller side notices the partition. An application that must not act on both sides stops
    /// writing while this is false. See docs/run-a-cluster/members.md.
    /// </summary>
    bool HasQuorum { get; }

    /// <summary>
    /// Why the other members currently exclude the local node: another process has the same node id, or too few of this node's
    /// messages arrive. Null when they don't. An excluded node keeps trying to come back.
    /// </summary>
    string? Exclusion { get; }

    /// <summary>The members that <paramref name="filter"/> accepts, in order of id.</summary>
    ImmutableArray<ClusterMember> MembersWithTags(Func<ClusterMember, bool> filter);

    /// <summary>The members that have all of these tags with exactly these values, in order of id.</summary>
    ImmutableArray<ClusterMember> MembersWithTags(params ReadOnlySpan<KeyValuePair<string, string>> tags);

    /// <summary>The member with this id, or null when no live or suspect member has it.</summary>
    ClusterMember? Find(NodeId id);

    /// <summary>
    /// Subscribes. The first event is a <see cref="ClusterSnapshot"/>; nothing is missed between it and the second. The buffer
    /// holds 1,024 events; when a slow reader lets it overflow, it receives
    /// <see cref="EventsDropped"/> and a new snapshot. The sequence ends when the node is disposed.
    /// Without a cancellation token, it also ends when a hosted service holds up the host's stop.
    /// </summary>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    IAsyncEnumerable<ClusterEvent> SubscribeAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until the members fulfil <paramref name="condition"/>, and returns them. The condition is called for the current members and after each
    /// change, and must be quick.
    /// </summary>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The node was disposed, or a wait without a token held up the stop.</exception>
    ValueTask<ImmutableArray<ClusterMember>> WaitForAsync(
        Func<ImmutableArray<ClusterMember>, bool> condition,
        CancellationToken cancellationToken = default);

    /// <summary>Replaces the local node's tags. All members learn of it.</summary>
    /// <exception cref="ArgumentException">The tags take more than 512 bytes. The message says how many.</exception>
    ValueTask UpdateTagsAsync(IReadOnlyDictionary<string, string> tags, CancellationToken cancellationToken = default);

    /// <summary>Sets one tag of the local node, or removes it when <paramref name="value"/> is null.</summary>
    /// <exception cref="ArgumentException">As for <see cref="UpdateTagsAsync"/>.</exception>
    ValueTask SetTagAsync(string key, string? value, CancellationToken cancellationToken = default);

    /// <summary>
    /// Adds seeds ("host:port") to the configured ones and waits until the node is connected with another member, or is the
    /// first: a seed that no other seed answers. Seeds are tried forever, and their names are looked up again each time.
    /// Cancelling only ends the wait.
    /// </summary>
    /// <exception cref="FormatException">A seed is not of the form "host:port".</exception>
    /// <exception cref="ObjectDisposedException">The node is disposed or has failed.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    ValueTask JoinAsync(IEnumerable<string> seeds, CancellationToken cancellationToken = default);

    /// <summary>
    /// Leaves the cluster. Completes when enough members have confirmed it, or after three seconds (ten with
    /// <see cref="ClusterProfile.Wan"/>). Can be called again. Afterwards <see cref="Members"/> no longer changes.
    /// </summary>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    ValueTask LeaveAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes a failed member that never comes back, so that it no longer counts for the quorum. All members learn of it. If the
    /// member still runs on the other side of a partition, it returns as a new member.
    /// </summary>
    /// <remarks>
    /// Only remove members whose processes have ended. On the smaller side of a partition, removing the members on the other side
    /// gives both sides the quorum.
    /// </remarks>
    /// <returns>False when no failed member has this id.</returns>
    /// <exception cref="InvalidOperationException">The member is alive.</exception>
    /// <exception cref="ObjectDisposedException">The node is disposed.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    ValueTask<bool> RemoveFailedAsync(NodeId id, CancellationToken cancellationToken = default);

    /// <summary>
    /// How likely a member has failed, as φ: 0 right after a message from it; at 1 the chance that it's alive and only late is 10
    /// %, at 8 it's 10⁻⁸. Null when the local node doesn't monitor the member or has too few heartbeats.
    /// </summary>
    double? GetPhi(NodeId id);
}
