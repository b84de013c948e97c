using System.Collections.Frozen;
using System.Net;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// What the state machine wants to be done. It calls these methods while it handles an input; they must not call it.
/// </summary>
internal interface ISwimEffects
{
    /// <summary>Sends a message. It may be lost.</summary>
    void Send(IPEndPoint to, SwimMessage message);

    /// <summary>
    /// Whether recent messages to this address may not have left this process yet, so that silence says nothing about the
    /// receiver.
    /// </summary>
    bool IsHeldUp(IPEndPoint to) => false;

    /// <summary>
    /// There was no answer from this address. The path to it may be what's broken, so another one is tried while the receiver can still prove that
    /// it's alive.
    /// </summary>
    void Doubt(IPEndPoint to)
    {
    }

    /// <summary>Others tell of a process that is silent or has left, and this node never knew it as a member. May be repeated.</summary>
    void Overlooked(NodeIdentity process)
    {
    }

    /// <summary>Reports an event.</summary>
    void Notify(in SwimEvent e);

    /// <summary>A row of the member table has changed.</summary>
    void Changed(MemberEntry entry);

    /// <summary>Looks up the seeds' addresses and passes them to <see cref="SwimMachine.SeedsResolved"/>.</summary>
    void ResolveSeeds();

    /// <summary>A peer refuses the local node, or belongs to another cluster.</summary>
    void Refused(IPEndPoint? peer, string reason);
}

/// <summary>The kinds of <see cref="SwimEvent"/>.</summary>
internal enum SwimEventKind : byte
{
    Joined,
    Left,
    Failed,
    Suspected,
    Recovered,
    TagsChanged,
    Conflict,
    SeedAnswered,
    LeaveCompleted,
    Paused,
    PartitionDetected,
    PartitionHealed,
    LocalChanged,
    QuorumChanged,
}

/// <summary>An event of the state machine.</summary>
internal readonly struct SwimEvent(SwimEventKind kind)
{
    public SwimEventKind Kind { get; } = kind;

    public MemberRecord? Record { get; init; }

    public NodeId Accuser { get; init; }

    public double? Phi { get; init; }

    public FrozenDictionary<string, string>? PreviousTags { get; init; }

    public IPEndPoint? Address { get; init; }

    /// <summary>
    /// Conflict: the local node keeps the id. PartitionDetected, QuorumChanged: this side has the quorum. LeaveCompleted: others
    /// have confirmed it.
    /// </summary>
    public bool Favourable { get; init; }

    public TimeSpan Duration { get; init; }

    /// <summary>Partition events: the members on this side, or those that came back.</summary>
    public MemberRecord[] Near { get; init; } = [];

    /// <summary>
    /// Partition events: the members on the other side, or those still missing. QuorumChanged: the failed members that count.
    /// </summary>
    public MemberRecord[] Far { get; init; } = [];
}
