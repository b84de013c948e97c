using System.Collections.Frozen;
using System.Net;

namespace RpcNet.Cluster.Swim;

/// <summary>How far the local node has come.</summary>
internal enum NodePhase : byte
{
    Created,
    Running,
    Leaving,
    Left,
}

/// <summary>
/// What the modules of a <see cref="SwimMachine"/> share: the settings, the member table, the timers, the local node's own record
/// and state, and the way to send messages. Everything else belongs to one module.
/// </summary>
internal sealed class LocalNode
{
    /// <summary>How long members must have called the local node failed before it's considered excluded.</summary>
    private static readonly TimeSpan ExclusionDelay = TimeSpan.FromSeconds(5);

    /// <summary>How long after the last such claim it still is.</summary>
    private static readonly TimeSpan ExclusionMemory = TimeSpan.FromSeconds(5);

    /// <summary>How many milliseconds a member's clock may be ahead of the local one.</summary>
    private const ulong MaxClockError = 24 * 60 * 60 * 1000;

    private readonly RecordFlags _fixedFlags;
    private readonly ulong _firstGeneration;
    private uint _sequence;
    private TimeSpan _firstCalledFailed = TimeSpan.FromDays(-1);
    private TimeSpan _lastCalledFailed = TimeSpan.FromDays(-1);

    public LocalNode(
        SwimSettings settings,
        NodeIdentity identity,
        IPEndPoint address,
        FrozenDictionary<string, string> tags,
        Random random,
        ISwimEffects effects,
        SwimRules rules)
    {
        Settings = settings;
        Random = random;
        Effects = effects;
        Rules = rules;
        Members = new MemberTable(random);
        Health = new LocalHealth(settings.MaxLocalHealth);
        ClusterHash = SwimMachine.ClusterHash(settings.ClusterName);
        _fixedFlags = RecordFlags.Votes | settings.HostFlags | settings.Profile switch
        {
            ClusterProfile.Local => RecordFlags.LocalProfile,
            ClusterProfile.Wan => RecordFlags.WanProfile,
            _ => RecordFlags.None,
        };
        _firstGeneration = identity.Generation;
        Record = new MemberRecord(identity.Id, identity.Generation, incarnation: 1, address, tags, _fixedFlags);
    }

    public SwimSettings Settings { get; }

    public SwimRules Rules { get; }

    public ISwimEffects Effects { get; }

    public Random Random { get; }

    public TimerQueue Timers { get; } = new();

    public SwimStatistics Statistics { get; } = new();

    public LocalHealth Health { get; }

    /// <summary>All members but the local one.</summary>
    public MemberTable Members { get; }

    /// <summary>Members that are alive or suspect, the local one included.</summary>
    public int LiveCount => Members.Live.Count + 1;

    /// <summary>Stands for the live members and their incarnations; equal tables have equal hashes.</summary>
    public ulong TableHash => Members.Fingerprint ^ Record.Fingerprint;

    /// <summary>The hash of the cluster's name that every message carries.</summary>
    public uint ClusterHash { get; }

    /// <summary>What the local node says of itself.</summary>
    public MemberRecord Record { get; private set; }

    public NodeId Id => Record.Id;

    public NodePhase Phase { get; set; }

    /// <summary>Whether a majority has accepted the local node, so that it counts for the quorum.</summary>
    public bool IsAccepted { get; set; }

    /// <summary>
    /// Whether another process has the local node's id, so that this one is silent; see <see cref="IdConflict"/>.
    /// </summary>
    public bool IsConflicted { get; set; }

    /// <summary>Whether this side may act for the cluster. <see cref="Quorum"/> decides.</summary>
    public bool HasQuorum { get; set; }

    /// <summary>Until when another process that may have the local node's id is expected to answer.</summary>
    public TimeSpan ContestedUntil { get; set; } = TimeSpan.MinValue;

    /// <summary>When the local node started. Earlier by the time that the computer was suspended.</summary>
    public TimeSpan Started { get; set; }

    /// <summary>Whether the local node takes part as a member.</summary>
    public bool IsActive => Phase == NodePhase.Running && !IsConflicted;

    /// <summary>Replaces the record by one with another incarnation; see <see cref="Dissemination.Publish"/>.</summary>
    public void Renew(ulong incarnation, FrozenDictionary<string, string> tags, RecordFlags flags, ulong? generation = null) =>
        Record = new MemberRecord(
            Id,
            generation ?? Record.Generation,
            incarnation,
            Record.Address,
            tags,
            _fixedFlags | flags | (IsAccepted ? RecordFlags.Accepted : RecordFlags.None));

    /// <summary>
    /// Notes that a member called the local node failed. They stop when it refutes, unless too little of what it sends arrives.
    /// </summary>
    public void NoteCalledFailed(TimeSpan now)
    {
        if (now - _lastCalledFailed > ExclusionMemory)
        {
            _firstCalledFailed = now;
        }

        _lastCalledFailed = now;
    }

    /// <summary>Whether the other members consider the local node failed although it refutes.</summary>
    public bool IsCalledFailed(TimeSpan now) =>
        now - _lastCalledFailed <= ExclusionMemory && _lastCalledFailed - _firstCalledFailed >= ExclusionDelay;

    /// <summary>A time in milliseconds since 1970, by the clock as it was at the start.</summary>
    public ulong TimeOfDay(TimeSpan time) => _firstGeneration + (ulong)(time - Started).TotalMilliseconds;

    /// <summary>Whether a generation, the time at which a process started, is later than clocks can be wrong.</summary>
    public bool IsFromFuture(TimeSpan now, ulong generation) =>
        generation > TimeOfDay(now) + MaxClockError;

    /// <summary>Whether a timer fires so late that answers may be waiting to be read.</summary>
    public bool IsLate(TimeSpan now, TimeSpan due) => Settings.PauseThreshold > TimeSpan.Zero && now - due > Settings.PauseThreshold / 2;

    /// <summary>A random part of a period.</summary>
    public TimeSpan Jitter(TimeSpan period) => period * Random.NextDouble();

    /// <summary>A period ± 10 %, so that nodes started together don't act together.</summary>
    public TimeSpan Around(TimeSpan period) => period * (0.9 + (0.2 * Random.NextDouble()));

    /// <summary>A number for a message whose answer must be recognised.</summary>
    public uint NextSequence() => ++_sequence;

    /// <param name="to">The receiver's address.</param>
    /// <param name="kind">The kind.</param>
    /// <param name="sequence">Comes back with the answer.</param>
    /// <param name="target">Whom the message is meant for or about.</param>
    /// <param name="targetAddress">Where a helper finds the target.</param>
    /// <param name="replyTo">Whether the receiver answers.</param>
    /// <param name="text">See <see cref="SwimMessage.Text"/>.</param>
    /// <param name="updates">Null for none.</param>
    public void Send(
        IPEndPoint to,
        MessageKind kind,
        uint sequence = 0,
        NodeIdentity target = default,
        IPEndPoint? targetAddress = null,
        bool replyTo = false,
        string text = "",
        MemberUpdate[]? updates = null) =>
        Effects.Send(to, new SwimMessage
        {
            Kind = kind,
            Cluster = ClusterHash,
            From = Record.Identity,
            ReplyTo = replyTo ? Record.Address : null,
            Sequence = sequence,
            Target = target,
            TargetAddress = targetAddress,
            Text = text,
            Updates = updates ?? SwimMessage.NoUpdates,
        });

    /// <summary>
    /// Asks a process for its record. Asked for another generation than its own, it answers with a Mismatch that has the record, unless it has given up its id.
    /// </summary>
    public void AskForRecord(IPEndPoint address, NodeId id, uint sequence) =>
        Send(address, MessageKind.Ping, sequence, new NodeIdentity(id, Generation: 0), replyTo: true);

    /// <summary>Asks a member for its table's row of another one. A few others come with it.</summary>
    public void SendRowRequest(MemberEntry receiver, NodeId subject) => SendRowRequest(receiver, 1024, (int)(StableHash.Of(subject.Value) & 1023));

    /// <summary>Asks a member for its whole table.</summary>
    public void SendTableRequest(MemberEntry receiver) => SendRowRequest(receiver, 1, 0);

    private void SendRowRequest(MemberEntry receiver, int bucketCount, int bucket) =>
        Effects.Send(receiver.Record!.Address, new SwimMessage
        {
            Kind = MessageKind.SyncRows,
            Cluster = ClusterHash,
            From = Record.Identity,
            ReplyTo = Record.Address,
            Target = receiver.Identity,
            BucketCount = bucketCount,
            Wanted = [bucket],
        });

    /// <summary>Sends one message without updates to several members.</summary>
    public void SendToAll(List<MemberEntry> receivers, MessageKind kind, NodeIdentity target)
    {
        var message = new SwimMessage { Kind = kind, Cluster = ClusterHash, From = Record.Identity, Target = target };
        foreach (var receiver in receivers)
        {
            Effects.Send(receiver.Record!.Address, message);
        }
    }
}
