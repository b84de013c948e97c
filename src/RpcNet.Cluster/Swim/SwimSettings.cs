using RpcNet.Cluster.Phi;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// The protocol's intervals, multipliers and limits. Applications choose a <see cref="ClusterProfile"/>; the simulator and tests set single ones.
/// </summary>
/// <remarks>The defaults are those of <see cref="ClusterProfile.Lan"/>. <see cref="Create"/> has the others.</remarks>
internal sealed class SwimSettings
{
    /// <summary>What the settings belong to; members with another one are reported.</summary>
    public ClusterProfile Profile { get; private init; } = ClusterProfile.Lan;

    /// <summary>Nodes of different cluster names never exchange members.</summary>
    public string ClusterName { get; set; } = "rpcnet";

    /// <summary>What the node's record says about the process around the node.</summary>
    public RecordFlags HostFlags { get; set; }

    /// <summary>The period in which each node probes one of the members that follow it on the ring of hashed ids.</summary>
    public TimeSpan ProbeInterval { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a direct probe waits before helpers are asked. Shorter than <see cref="ProbeInterval"/>.</summary>
    public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How many helpers are asked to probe a member that didn't answer (SWIM's k).</summary>
    public int IndirectProbes { get; set; } = 3;

    /// <summary>The interval at which news is sent to random members; silent when there is none.</summary>
    public TimeSpan GossipInterval { get; set; } = TimeSpan.FromMilliseconds(200);

    /// <summary>To how many members news is sent at a time.</summary>
    public int GossipFanout { get; set; } = 3;

    /// <summary>
    /// Sets how long a suspect may refute: min = SuspicionMultiplier · max(1, log10 N) · ProbeInterval, max = 6 · min; see
    /// design/internals/failure-detection.md.
    /// </summary>
    public int SuspicionMultiplier { get; set; } = 4;

    /// <summary>Each node sends a piece of news RetransmitMultiplier · ceil(log10(N + 1)) times.</summary>
    public int RetransmitMultiplier { get; set; } = 4;

    /// <summary>The highest value of the local health multiplier (Lifeguard's S); 0 switches it off.</summary>
    public int MaxLocalHealth { get; set; } = 8;

    /// <summary>
    /// The period in which a node compares its table with that of a random member. Above 32 nodes it grows as
    /// PushPullInterval · (1 + log2(N / 32)).
    /// </summary>
    public TimeSpan PushPullInterval { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The period in which a node tries one random failed member, so that a healed partition is noticed. Above 32 nodes it grows as
    /// ReconnectInterval · N / 32, with which all nodes together still make as many attempts.
    /// </summary>
    public TimeSpan ReconnectInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The longest pause between two rounds over the seeds. Until a first member is found it starts at 250 ms and doubles.</summary>
    public TimeSpan SeedRetryInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a running cluster may need to find a restarted seed, which is a cluster of its own until then.</summary>
    public TimeSpan MeetingTime => 2 * SeedRetryInterval;

    /// <summary>
    /// How long departed members are remembered, so that old news doesn't revive them, and how long failed ones count for the quorum.
    /// </summary>
    public TimeSpan DeadMemberRetention { get; set; } = TimeSpan.FromHours(24);

    /// <summary>The most failed and departed members that are remembered; the oldest is forgotten first.</summary>
    public int MaxDeadMembers { get; set; } = 4096;

    /// <summary>The most members that a node accepts; further ones are ignored and counted.</summary>
    public int MaxMembers { get; set; } = 20_000;

    /// <summary>The most bytes that a node's own tags may take on the wire. Those of others may be larger.</summary>
    public int MaxTagBytes { get; set; } = 512;

    /// <summary>The most bytes of a message that carries news along. At least MaxTagBytes + 512.</summary>
    public int MaxMessageBytes { get; set; } = 1400;

    /// <summary>How long a leave may take before the node goes without it.</summary>
    public TimeSpan LeaveTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// A node whose timers are late by this much was paused: it drops its pending verdicts and gives all suspects as much time again. Zero
    /// switches the guard off.
    /// </summary>
    public TimeSpan PauseThreshold { get; set; } = TimeSpan.FromMilliseconds(500);

    public PhiSettings Phi { get; private init; } = new();

    public PartitionSettings Partition { get; private init; } = new();

    public QuarantineSettings Quarantine { get; private init; } = new();

    /// <summary>The settings of a profile.</summary>
    /// <remarks>
    /// The ratios follow memberlist's DefaultLocalConfig, DefaultLANConfig and DefaultWANConfig. The intervals are half of memberlist's, because a
    /// probe over a kept QUIC connection costs less.
    /// </remarks>
    public static SwimSettings Create(ClusterProfile profile) => profile switch
    {
        ClusterProfile.Local => new SwimSettings
        {
            Profile = profile,
            ProbeInterval = TimeSpan.FromMilliseconds(250),
            ProbeTimeout = TimeSpan.FromMilliseconds(100),
            IndirectProbes = 1,
            GossipInterval = TimeSpan.FromMilliseconds(100),
            SuspicionMultiplier = 3,
            PushPullInterval = TimeSpan.FromSeconds(5),
            ReconnectInterval = TimeSpan.FromSeconds(1),
            SeedRetryInterval = TimeSpan.FromSeconds(1),
            Phi = { AcceptablePause = TimeSpan.FromSeconds(1.5) },
            Partition =
            {
                SettleTime = TimeSpan.FromSeconds(1.5),
                IsolationTimeout = TimeSpan.FromSeconds(3),
                StableViewTime = TimeSpan.FromSeconds(5),
            },
            Quarantine = { Window = TimeSpan.FromSeconds(15), Probation = TimeSpan.FromSeconds(15) },
        },
        ClusterProfile.Wan => new SwimSettings
        {
            Profile = profile,
            ProbeInterval = TimeSpan.FromSeconds(2.5),
            ProbeTimeout = TimeSpan.FromSeconds(1.5),
            GossipInterval = TimeSpan.FromMilliseconds(500),
            GossipFanout = 4,
            SuspicionMultiplier = 6,
            PushPullInterval = TimeSpan.FromSeconds(30),
            ReconnectInterval = TimeSpan.FromSeconds(15),
            SeedRetryInterval = TimeSpan.FromSeconds(10),
            LeaveTimeout = TimeSpan.FromSeconds(10),
            Phi =
            {
                AcceptablePause = TimeSpan.FromSeconds(15),
                MinStandardDeviation = TimeSpan.FromMilliseconds(500),
            },
            Partition =
            {
                SettleTime = TimeSpan.FromSeconds(15),
                IsolationTimeout = TimeSpan.FromSeconds(30),
                StableViewTime = TimeSpan.FromSeconds(60),
            },
            Quarantine = { Window = TimeSpan.FromSeconds(60), Probation = TimeSpan.FromSeconds(60) },
        },
        _ => new SwimSettings(),
    };
}

/// <summary>The partition detector.</summary>
internal sealed class PartitionSettings
{
    /// <summary>Which side of a partition has the quorum.</summary>
    public QuorumRule Quorum { get; set; } = QuorumRule.Majority;

    /// <summary>The number of nodes that make a quorum under <see cref="QuorumRule.Static"/>.</summary>
    public int StaticQuorum { get; set; } = 1;

    /// <summary>The share of the last stable view that must be unreachable at once, and never fewer than two nodes.</summary>
    public double MinUnreachableShare { get; set; } = 0.25;

    /// <summary>
    /// How long the set of unreachable nodes must have been the same before it's reported. After three times as long it's reported even if it
    /// still changes, and again when it has grown.
    /// </summary>
    public TimeSpan SettleTime { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>A node that hears nobody at all for this long considers itself cut off.</summary>
    public TimeSpan IsolationTimeout { get; set; } = TimeSpan.FromSeconds(6);

    /// <summary>
    /// How long the membership must have been the same to count as the stable view that partitions are judged against, and how long a majority
    /// must have lasted before a lost quorum is regained.
    /// </summary>
    public TimeSpan StableViewTime { get; set; } = TimeSpan.FromSeconds(10);
}

/// <summary>
/// The quarantine of members that come and go all the time, or that most of their monitors keep finding unreachable although they refute. Needs at
/// least four live members.
/// </summary>
internal sealed class QuarantineSettings
{
    /// <summary>The share of a member's monitors whose complaint takes it out.</summary>
    public double Quorum { get; set; } = 0.6;

    /// <summary>The window over which a monitor judges how many of a member's heartbeats arrive. At least five heartbeats long.</summary>
    public TimeSpan Window { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>A monitor complains when less than this share of the window's heartbeats arrived.</summary>
    public double MinHeartbeatShare { get; set; } = 0.6;

    /// <summary>
    /// How long a failed member's heartbeats must reach one of its monitors without a gap before it's admitted again; doubled with each further
    /// failure. A restart, a pause that the member noticed itself, and the end of a partition need no probation.
    /// </summary>
    public TimeSpan Probation { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The longest probation; a member without a failure for twice this long starts afresh.</summary>
    public TimeSpan MaxProbation { get; set; } = TimeSpan.FromMinutes(30);
}
