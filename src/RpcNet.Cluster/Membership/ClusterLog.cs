using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Cluster;

/// <summary>Event ids 3000 to 3999; an id is never reused.</summary>
internal static partial class ClusterLog
{
    [LoggerMessage(3000, LogLevel.Information, "Node {NodeId} (generation {Generation}) takes part in cluster '{Cluster}' at {Address}")]
    public static partial void Started(ILogger logger, NodeId nodeId, ulong generation, string cluster, IPEndPoint address);

    [LoggerMessage(3001, LogLevel.Information, "Node {Name} joined at {Address}")]
    public static partial void Joined(ILogger logger, string name, IPEndPoint address);

    [LoggerMessage(3002, LogLevel.Information, "Node {Name} left")]
    public static partial void Left(ILogger logger, string name);

    [LoggerMessage(3003, LogLevel.Information, "Node {Name} failed")]
    public static partial void Failed(ILogger logger, string name);

    [LoggerMessage(3004, LogLevel.Information, "Node {Name} is suspected by {Accuser} (phi {Phi})")]
    public static partial void Suspected(ILogger logger, string name, string accuser, object phi);

    [LoggerMessage(3005, LogLevel.Information, "Node {Name} recovered")]
    public static partial void Recovered(ILogger logger, string name);

    [LoggerMessage(3006, LogLevel.Debug, "Node {Name} has new tags")]
    public static partial void TagsChanged(ILogger logger, string name);

    [LoggerMessage(3007, LogLevel.Error, "Node id '{NodeId}' is also used by a process at {OtherAddress}; {Consequence}. Give each node its own RpcNet:Cluster:NodeId")]
    public static partial void Conflict(ILogger logger, NodeId nodeId, IPEndPoint? otherAddress, string consequence);

    [LoggerMessage(3008, LogLevel.Warning, "No seed in RpcNet:Cluster:Seeds answers ({Seeds}). The node keeps trying. Last reason: {Reason}")]
    public static partial void SeedsSilent(ILogger logger, string seeds, string reason);

    [LoggerMessage(3009, LogLevel.Warning, "The seed '{Seed}' in RpcNet:Cluster:Seeds has no address: {Reason}")]
    public static partial void SeedUnresolved(ILogger logger, string seed, string reason);

    [LoggerMessage(3010, LogLevel.Information, "A seed or a member has answered, so this node has joined the cluster")]
    public static partial void SeedAnswered(ILogger logger);

    [LoggerMessage(3011, LogLevel.Warning, "{Peer} refuses this node, or this node refuses it: {Reason}")]
    public static partial void Refused(ILogger logger, string peer, string reason);

    [LoggerMessage(3012, LogLevel.Warning, "This process was paused for {Duration}, so it suspects no other member for a while")]
    public static partial void Paused(ILogger logger, TimeSpan duration);

    [LoggerMessage(3013, LogLevel.Warning, "Partition: {Near} nodes on this side, {Far} unreachable; this side {Consequence}")]
    public static partial void Partitioned(ILogger logger, int near, int far, string consequence);

    [LoggerMessage(3014, LogLevel.Information, "Partition healed: {Returned} nodes are back, {Missing} are not")]
    public static partial void Healed(ILogger logger, int returned, int missing);

    [LoggerMessage(3015, LogLevel.Warning, "Dropped {Count} malformed gossip messages so far, the last from {Peer}: {Reason}")]
    public static partial void Malformed(ILogger logger, long count, IPEndPoint peer, string reason);

    [LoggerMessage(3016, LogLevel.Warning, "Dropped {Count} received gossip messages so far because {Limit} are waiting already")]
    public static partial void Overloaded(ILogger logger, long count, int limit);

    [LoggerMessage(3017, LogLevel.Debug, "No gossip connection to {Peer}: {Reason}")]
    public static partial void DialFailed(ILogger logger, IPEndPoint peer, string reason);

    [LoggerMessage(3018, LogLevel.Debug, "Gossip connection to {Peer} has ended: {Reason}")]
    public static partial void ConnectionLost(ILogger logger, IPEndPoint peer, string reason);

    [LoggerMessage(3019, LogLevel.Debug, "Gossip stream from {Peer} failed: {Reason}")]
    public static partial void StreamFailed(ILogger logger, IPEndPoint peer, string reason);

    [LoggerMessage(3020, LogLevel.Information, "Left cluster '{Cluster}'")]
    public static partial void LeftCluster(ILogger logger, string cluster);

    [LoggerMessage(3021, LogLevel.Critical, "The membership loop has failed, so this node has stopped taking part in the cluster")]
    public static partial void LoopFailed(ILogger logger, Exception exception);

    [LoggerMessage(3022, LogLevel.Warning, "Too few members confirmed in time that this node leaves; they may see it fail")]
    public static partial void LeaveTimedOut(ILogger logger);

    [LoggerMessage(3023, LogLevel.Warning, "Sending gossip to {Peer} failed in this process. The next message tries again")]
    public static partial void SendFailed(ILogger logger, IPEndPoint peer, Exception exception);

    [LoggerMessage(3030, LogLevel.Warning, "No gossip with {Peer}: one of the two nodes doesn't accept the other's certificate. {Reason}")]
    public static partial void Unauthorized(ILogger logger, IPEndPoint peer, string reason);

    [LoggerMessage(3031, LogLevel.Information, "No other seed answers ({Seeds}). This node is a seed too, so it starts as the first member and keeps trying the others")]
    public static partial void FirstNode(ILogger logger, string seeds);

    [LoggerMessage(3032, LogLevel.Warning, "Member {Name} has RpcNet:Cluster:Profile = {OtherProfile}, but this node, {NodeId}, has {Profile}. Set the same profile on all members, or failures are detected too late or where there are none")]
    public static partial void ProfilesDiffer(ILogger logger, string name, ClusterProfile otherProfile, NodeId nodeId, ClusterProfile profile);

    [LoggerMessage(3040, LogLevel.Warning, "Refused gossip from {Peer} and closed the connection: {Reason}")]
    public static partial void SenderRefused(ILogger logger, IPEndPoint peer, string reason);

    [LoggerMessage(3024, LogLevel.Error, "Reading gossip from {Peer} failed in this process, so the connection is closed")]
    public static partial void ReceiveFailed(ILogger logger, IPEndPoint peer, Exception exception);

    [LoggerMessage(3025, LogLevel.Warning, "This node has lost the quorum: its side of the cluster doesn't reach a majority. Failed members that count: {Missing}. Remove those that never return with RemoveFailedAsync")]
    public static partial void QuorumLost(ILogger logger, string missing);

    [LoggerMessage(3026, LogLevel.Information, "This node has the quorum: its side of the cluster may act")]
    public static partial void QuorumGained(ILogger logger);
}
