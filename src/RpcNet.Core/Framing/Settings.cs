using System.Buffers;
using Nerdbank.MessagePack;
using RpcNet.Queues;
using RpcNet.Transports.Liveness;

namespace RpcNet.Framing;

/// <summary>The content of SETTINGS, the first frame of each side. Unknown keys are ignored, and missing ones have default values.</summary>
internal readonly record struct PeerSettings(
    int MaxInlinePayloadBytes,
    int MaxMessageBytes,
    int MaxMetadataBytes,
    int MaxCallsPerConnection,
    int MaxLanes,
    int Decompresses = 0,
    int HostId = 0,
    bool SendsAccepted = false,
    PauseSettings Pauses = default,
    bool ReadsArgumentForms = false,
    bool ReadsForwarded = false,
    MemberHashes Member = default,
    uint? Clock = null,
    bool AcceptsUsers = false,
    string? MemberId = null,
    SlotSettings? Slots = null,
    bool IsUnhealthy = false,
    ushort? OwnAddress = null,
    TimeSpan? PauseTimeout = null,
    int? SpareCalls = null,
    long Process = 0)
{
    public const int MaxBytes = 4096;

    private const int MinIdleMilliseconds = 100;

    public static PeerSettings Default { get; } = From(new RpcLimits());

    public static PeerSettings From(RpcLimits limits, RpcCompressionOptions? compression = null) => new(
        limits.InlinePayloadBytes,
        limits.MessageBytes,
        limits.MetadataBytes,
        limits.CallsPerConnection,
        limits.Lanes,
        compression is null ? 0 : PayloadCompression.GetSetting(compression));

    public void Write(IBufferWriter<byte> output)
    {
        (int Key, long Value, bool IsSent)[] settings =
        [
            (SettingKey.MaxInlinePayloadBytes, MaxInlinePayloadBytes, true),
            (SettingKey.MaxMessageBytes, MaxMessageBytes, true),
            (SettingKey.MaxMetadataBytes, MaxMetadataBytes, true),
            (SettingKey.MaxCallsPerConnection, MaxCallsPerConnection, true),
            (SettingKey.MaxLanes, MaxLanes, true),
            (SettingKey.Decompresses, Decompresses, Decompresses != 0),
            (SettingKey.HostId, HostId, HostId != 0),
            (SettingKey.SendsAccepted, 1, SendsAccepted),
            (SettingKey.IdleTimeout, Pauses.IdleMilliseconds, Pauses != default),
            (SettingKey.TetherToken, Pauses.TetherToken, Pauses != default),
            (SettingKey.TetherPort, Pauses.TetherPort, Pauses != default),
            (SettingKey.ReadsArgumentForms, 1, ReadsArgumentForms),
            (SettingKey.ReadsForwarded, 1, ReadsForwarded),
            (SettingKey.ClusterHash, Member.Cluster, Member != default),
            (SettingKey.NodeHash, Member.Node, Member != default),
            (SettingKey.Clock, Clock ?? 0, Clock is not null),
            (SettingKey.AcceptsUsers, 1, AcceptsUsers),
            (SettingKey.Unhealthy, 1, IsUnhealthy),
            (SettingKey.OwnAddress, OwnAddress ?? 0, OwnAddress is not null),
            (SettingKey.PauseTimeout, int.CreateSaturating(PauseTimeout?.TotalMilliseconds ?? 0), PauseTimeout is not null),
            (SettingKey.SpareCalls, SpareCalls ?? 0, SpareCalls is not null),
            (SettingKey.Process, Process, Process != 0),
            .. (MemberId ?? "").Chunk(sizeof(long)).Select(static (part, i) => (SettingKey.MemberId + i, Pack(part), true)),
            (SettingKey.SlotServer, Slots?.ServerId ?? 0, Slots is not null),
            .. (Slots?.Methods ?? []).Select(static (hash, i) => (SettingKey.LimitedMethod + i, (long)hash, true)),
        ];
        var sent = Array.FindAll(settings, static setting => setting.IsSent);
        var writer = new MessagePackWriter(output);
        writer.WriteMapHeader(sent.Length);
        foreach (var setting in sent)
        {
            writer.Write(setting.Key);
            writer.Write(setting.Value);
        }

        writer.Flush();
    }

    /// <exception cref="RpcProtocolException">The payload is malformed, or a value is out of range.</exception>
    public static PeerSettings Read(ReadOnlyMemory<byte> payload)
    {
        var settings = Default;
        try
        {
            var reader = new MessagePackReader(payload);
            var count = reader.ReadMapHeader();
            for (var i = 0; i < count; i++)
            {
                settings = settings.ReadEntry(ref reader);
            }

            return reader.End ? settings : throw new RpcProtocolException("SETTINGS is longer than its map.");
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException)
        {
            throw new RpcProtocolException($"SETTINGS is malformed: {e.Message}");
        }
    }

    private PeerSettings ReadEntry(ref MessagePackReader reader) => reader.ReadInt32() switch
    {
        SettingKey.MaxInlinePayloadBytes => this with { MaxInlinePayloadBytes = ReadLimit(ref reader, 0) },
        SettingKey.MaxMessageBytes => this with { MaxMessageBytes = ReadLimit(ref reader, 1) },
        SettingKey.MaxMetadataBytes => this with { MaxMetadataBytes = ReadLimit(ref reader, 0) },
        SettingKey.MaxCallsPerConnection => this with { MaxCallsPerConnection = ReadLimit(ref reader, 1) },
        SettingKey.MaxLanes => this with { MaxLanes = ReadLimit(ref reader, 1) },
        SettingKey.Decompresses => this with { Decompresses = ReadLimit(ref reader, 0) },
        SettingKey.HostId => this with { HostId = ReadLimit(ref reader, 0) },
        SettingKey.SendsAccepted => this with { SendsAccepted = ReadLimit(ref reader, 0) != 0 },
        SettingKey.IdleTimeout => this with { Pauses = Pauses with { IdleMilliseconds = ReadLimit(ref reader, MinIdleMilliseconds) } },
        SettingKey.TetherToken => this with { Pauses = Pauses with { TetherToken = reader.ReadInt64() } },
        SettingKey.TetherPort => this with { Pauses = Pauses with { TetherPort = reader.ReadUInt16() } },
        SettingKey.ReadsArgumentForms => this with { ReadsArgumentForms = ReadLimit(ref reader, 0) != 0 },
        SettingKey.ReadsForwarded => this with { ReadsForwarded = ReadLimit(ref reader, 0) != 0 },
        SettingKey.ClusterHash => this with { Member = Member with { Cluster = reader.ReadInt64() } },
        SettingKey.NodeHash => this with { Member = Member with { Node = reader.ReadInt64() } },
        SettingKey.Clock => this with { Clock = reader.ReadUInt32() },
        SettingKey.AcceptsUsers => this with { AcceptsUsers = ReadLimit(ref reader, 0) != 0 },
        SettingKey.Unhealthy => this with { IsUnhealthy = ReadLimit(ref reader, 0) != 0 },
        SettingKey.OwnAddress => this with { OwnAddress = reader.ReadUInt16() },
        SettingKey.PauseTimeout => this with { PauseTimeout = TimeSpan.FromMilliseconds(ReadLimit(ref reader, Timeout.Infinite)) },
        SettingKey.SpareCalls => this with { SpareCalls = ReadLimit(ref reader, 0) },
        SettingKey.Process => this with { Process = reader.ReadInt64() },
        >= SettingKey.MemberId and <= SettingKey.LastOfMemberId => this with { MemberId = MemberId + Unpack(reader.ReadUInt64()) },
        SettingKey.SlotServer => this with { Slots = new(reader.ReadInt64(), Slots?.Methods ?? []) },
        >= SettingKey.LimitedMethod and <= SettingKey.LastLimitedMethod =>
            this with { Slots = new(Slots?.ServerId ?? 0, (Slots?.Methods ?? []).Add(reader.ReadUInt32())) },
        _ => Skip(ref reader),
    };

    private PeerSettings Skip(ref MessagePackReader reader)
    {
        reader.Skip(new SerializationContext());
        return this;
    }

    /// <summary>Peers may rely on all settings being integers, so ASCII text travels as digits to the base 256.</summary>
    private static long Pack(char[] text) => text.Aggregate(0L, static (number, c) => (number << 8) | c);

    private static string Unpack(ulong number) => number == 0 ? "" : Unpack(number >> 8) + (char)(number & 0xFF);

    private static int ReadLimit(ref MessagePackReader reader, int minimum)
    {
        var value = reader.ReadInt32();
        return value >= minimum ? value : throw new RpcProtocolException($"A setting has the value {value}, but the minimum is {minimum}.");
    }
}
