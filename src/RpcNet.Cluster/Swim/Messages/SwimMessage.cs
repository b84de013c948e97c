using System.Net;

namespace RpcNet.Cluster.Swim;

/// <summary>The kinds of messages. The numbers are those on the wire.</summary>
internal enum MessageKind : byte
{
    /// <summary>A probe of Target. Answered by Ack, or by Mismatch when another process runs at the address.</summary>
    Ping = 1,

    /// <summary>Answers a Ping. A helper passes it on with the asker's sequence number.</summary>
    Ack = 2,

    /// <summary>Asks a helper to probe Target at TargetAddress.</summary>
    PingRequest = 3,

    /// <summary>A helper has no answer from the target yet. Shows the asker that its own network works.</summary>
    Nack = 4,

    /// <summary>Another process than Target runs at this address. Has that process's record.</summary>
    Mismatch = 5,

    /// <summary>Updates only. Without updates, a notice that each member should have met Target.</summary>
    Gossip = 6,

    /// <summary>A Ping that's sent at a fixed interval, so that the accrual detector can count it.</summary>
    Heartbeat = 7,

    /// <summary>A new node's record and cluster name. Answered by JoinReply or Reject.</summary>
    Join = 8,

    /// <summary>The member table, in one or more messages.</summary>
    JoinReply = 9,

    /// <summary>The join is refused; Text says why.</summary>
    Reject = 10,

    /// <summary>The hash of the sender's table. Answered by SyncBuckets when the receiver's differs.</summary>
    SyncDigest = 11,

    /// <summary>A hash for each bucket of the table.</summary>
    SyncBuckets = 12,

    /// <summary>The rows of the buckets that differ, and the buckets wanted in return.</summary>
    SyncRows = 13,

    /// <summary>The receiver has the sender's node id.</summary>
    Conflict = 14,

    /// <summary>A monitor's complaint about Target to the other monitors: too few of its heartbeats arrive.</summary>
    Complaint = 15,
}

/// <summary>A message of the gossip protocol. Immutable once it's sent, so that simulated receivers can share it.</summary>
internal sealed class SwimMessage
{
    public static readonly MemberUpdate[] NoUpdates = [];

    public required MessageKind Kind { get; init; }

    /// <summary>The hash of the sender's cluster name.</summary>
    public required uint Cluster { get; init; }

    public required NodeIdentity From { get; init; }

    /// <summary>Where the sender takes answers. Only in messages that are answered.</summary>
    public IPEndPoint? ReplyTo { get; init; }

    /// <summary>Comes back with the answer. SyncDigest: the hash of the votes and the failed members.</summary>
    public uint Sequence { get; init; }

    public NodeIdentity Target { get; init; }

    public IPEndPoint? TargetAddress { get; init; }

    /// <summary>SyncDigest: the hash of the table. SyncBuckets: the hashes of its buckets.</summary>
    public ulong[] Hashes { get; init; } = [];

    /// <summary>SyncRows: the number of buckets.</summary>
    public int BucketCount { get; init; }

    /// <summary>SyncRows: the buckets wanted in return; empty for none.</summary>
    public int[] Wanted { get; init; } = [];

    /// <summary>
    /// Join: the cluster's name. Reject: the reason. JoinReply, SyncRows: what the sender says about the quorum.
    /// </summary>
    public string Text { get; init; } = string.Empty;

    public MemberUpdate[] Updates { get; init; } = NoUpdates;

    public override string ToString() => $"{Kind} #{Sequence} from {From} [{string.Join(", ", (object[])Updates)}]";
}
