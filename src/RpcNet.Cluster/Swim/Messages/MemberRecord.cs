using System.Collections.Frozen;
using System.Net;
using RpcNet.Framing;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// What a node says about itself. In the whole cluster there is one record for each id, generation and incarnation.
/// </summary>
internal sealed class MemberRecord
{
    private int _wireSize;

    public MemberRecord(
        NodeId id,
        ulong generation,
        ulong incarnation,
        IPEndPoint address,
        FrozenDictionary<string, string> tags,
        RecordFlags flags = RecordFlags.None,
        byte minVersion = ClusterProtocol.MinVersion,
        byte maxVersion = ClusterProtocol.MaxVersion,
        UnknownFields? unknown = null)
    {
        Id = id;
        Generation = generation;
        Incarnation = incarnation;
        Address = address;
        Tags = tags;
        Flags = flags;
        MinVersion = minVersion;
        MaxVersion = maxVersion;
        Unknown = unknown;
        RingHash = StableHash.Of(id.Value);
        Fingerprint = StableHash.Mix(RingHash ^ StableHash.Mix(generation ^ StableHash.Mix(incarnation)));
    }

    public NodeId Id { get; }

    public ulong Generation { get; }

    public ulong Incarnation { get; }

    public IPEndPoint Address { get; }

    public FrozenDictionary<string, string> Tags { get; }

    public RecordFlags Flags { get; }

    public byte MinVersion { get; }

    public byte MaxVersion { get; }

    /// <summary>Fields that a later protocol version has added, passed on unchanged; null when there are none.</summary>
    public UnknownFields? Unknown { get; }

    /// <summary>The node's place on the ring of monitors, and its bucket in table digests.</summary>
    public ulong RingHash { get; }

    /// <summary>Stands for this version of the record in table digests.</summary>
    public ulong Fingerprint { get; }

    public NodeIdentity Identity => new(Id, Generation);

    public int WireSize => _wireSize == 0 ? _wireSize = SwimCodec.MeasureRecord(this) : _wireSize;

    /// <summary>The record with the note that an earlier life of the node was accepted, unless the node says so itself.</summary>
    public MemberRecord AsCounted() => Flags.HasFlag(RecordFlags.Accepted) || Flags.HasFlag(RecordFlags.Counted)
        ? this
        : new MemberRecord(Id, Generation, Incarnation, Address, Tags, Flags | RecordFlags.Counted, MinVersion, MaxVersion, Unknown);

    /// <summary>The node's timings.</summary>
    public ClusterProfile Profile => Flags.HasFlag(RecordFlags.WanProfile) ? ClusterProfile.Wan
        : Flags.HasFlag(RecordFlags.LocalProfile) ? ClusterProfile.Local
        : ClusterProfile.Lan;

    public static bool HaveSameTags(FrozenDictionary<string, string> a, FrozenDictionary<string, string> b) =>
        ReferenceEquals(a, b) || (a.Count == b.Count && a.All(tag => b.Keys.Contains(tag.Key) && b[tag.Key] == tag.Value));

    /// <summary>Returns why the node can't be a member beside the local one; null if it can.</summary>
    public string? FindRefusal()
    {
        if (MinVersion > ClusterProtocol.MaxVersion)
        {
            return $"protocol versions {MinVersion} to {MaxVersion} and {ClusterProtocol.MinVersion} to {ClusterProtocol.MaxVersion} do not overlap";
        }

        var isOld = MaxVersion < ClusterProtocol.MinVersion || !Flags.HasFlag(RecordFlags.Votes);
        return isOld ? OldPeers.Describe($"the node '{Id}'") : null;
    }
}

/// <summary>The encoded fields that this protocol version doesn't know.</summary>
internal sealed record UnknownFields(int Count, byte[] Bytes);

/// <summary>What else a record says. Unknown bits are passed on and ignored.</summary>
[Flags]
internal enum RecordFlags : byte
{
    None = 0,

    /// <summary>The node was paused or cut off, and refutes what others concluded from that.</summary>
    Resumed = 1,

    /// <summary>A majority has accepted the node, so that it counts for the quorum.</summary>
    Accepted = 2,

    /// <summary>The member that passes the record on knows that an earlier life of the node was accepted.</summary>
    Counted = 4,

    /// <summary>
    /// The node's profile is <see cref="ClusterProfile.Local"/>. Without this and <see cref="WanProfile"/> it's
    /// <see cref="ClusterProfile.Lan"/>.
    /// </summary>
    LocalProfile = 8,

    /// <summary>The node's profile is <see cref="ClusterProfile.Wan"/>.</summary>
    WanProfile = 16,

    /// <summary>The node counts members by their <see cref="Vote"/>, and asks a member before it gives that member's id to another process.</summary>
    /// <remarks>Every node sets it. One without it is refused.</remarks>
    Votes = 32,

    /// <summary>The node names itself and its cluster in its server's SETTINGS, and takes links that name both ends.</summary>
    NamesItself = 64,

    /// <summary>The node holds the connections of agents.</summary>
    AcceptsAgents = 128,
}
