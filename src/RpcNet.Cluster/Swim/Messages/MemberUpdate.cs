namespace RpcNet.Cluster.Swim;

/// <summary>What a message says about one member: its state at an incarnation. Immutable, and shared by messages.</summary>
internal sealed class MemberUpdate
{
    private int _wireSize;

    private MemberUpdate(MemberState state, NodeIdentity subject, ulong incarnation, NodeId accuser, MemberRecord? record)
    {
        State = state;
        Subject = subject;
        Incarnation = incarnation;
        Accuser = accuser;
        Record = record;
    }

    public MemberState State { get; }

    public NodeIdentity Subject { get; }

    public ulong Incarnation { get; }

    /// <summary>Suspect, Failed: who says so. Left: the member itself. Alive: empty.</summary>
    public NodeId Accuser { get; }

    /// <summary>Always set for Alive, and in table rows of live members. Its incarnation may be lower than the state's.</summary>
    public MemberRecord? Record { get; }

    /// <summary>Failed: whether most of the member's monitors agreed on it, rather than a suspicion expired.</summary>
    public bool IsVerdict { get; private init; }

    /// <summary>In table rows: whether the member counts for the quorum.</summary>
    public Vote Vote { get; private init; }

    public int WireSize => _wireSize == 0 ? _wireSize = SwimCodec.MeasureUpdate(this) : _wireSize;

    public static MemberUpdate Alive(MemberRecord record) =>
        new(MemberState.Alive, record.Identity, record.Incarnation, default, record);

    public static MemberUpdate Accuse(MemberState state, NodeIdentity subject, ulong incarnation, NodeId accuser, bool isVerdict = false) =>
        new(state, subject, incarnation, accuser, record: null) { IsVerdict = isVerdict };

    public static MemberUpdate Left(NodeIdentity subject, ulong incarnation) =>
        new(MemberState.Left, subject, incarnation, subject.Id, record: null);

    /// <summary>A row of the member table.</summary>
    public static MemberUpdate Row(MemberState state, NodeIdentity subject, ulong incarnation, NodeId accuser, MemberRecord? record, bool isVerdict = false) =>
        new(state, subject, incarnation, accuser, record) { IsVerdict = isVerdict };

    public MemberUpdate With(Vote vote) =>
        vote == Vote ? this : new(State, Subject, Incarnation, Accuser, Record) { IsVerdict = IsVerdict, Vote = vote };

    public override string ToString() => $"{State} {Subject}@{Incarnation}{(Accuser.IsEmpty ? "" : $" by {Accuser}")}";
}
