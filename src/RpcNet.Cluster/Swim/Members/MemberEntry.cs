namespace RpcNet.Cluster.Swim;

/// <summary>A row of the member table: what the local node knows of a member.</summary>
internal sealed class MemberEntry
{
    public MemberEntry(NodeId id, ulong generation, ulong incarnation, MemberState state, MemberRecord? record, TimeSpan now)
    {
        Id = id;
        Generation = generation;
        Incarnation = incarnation;
        State = state;
        Record = record;
        StateSince = now;
        Joined = now;
    }

    public NodeId Id { get; }

    public ulong Generation { get; set; }

    /// <summary>The life that the local node knew before this one.</summary>
    public ulong? PreviousGeneration { get; set; }

    /// <summary>The incarnation that <see cref="State"/> refers to. The record may have a lower one.</summary>
    public ulong Incarnation { get; set; }

    public MemberState State { get; set; }

    /// <summary>Null only for a failed or departed member that was never seen alive.</summary>
    public MemberRecord? Record { get; set; }

    /// <summary>
    /// What a failed member has said of itself since, while it isn't admitted again. It isn't asked about it when others tell that they have admitted it.
    /// </summary>
    public MemberRecord? Announced { get; set; }

    public TimeSpan StateSince { get; set; }

    /// <summary>When the local node has learned of this life of the member.</summary>
    public TimeSpan Joined { get; set; }

    /// <summary>The last incarnation that another node's table has called failed while the member was live here.</summary>
    public (ulong Generation, ulong Incarnation) CalledFailed { get; set; }

    /// <summary>Whether another process answers at the address of this failed member.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>The row's number, which doesn't change while it's in the table.</summary>
    public int Number { get; set; } = -1;

    public bool IsLive => State <= MemberState.Suspect;

    public NodeIdentity Identity => new(Id, Generation);
}
