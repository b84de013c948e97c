using System.Buffers;
using Nerdbank.MessagePack;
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
    uint? Clock = null)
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
                switch (reader.ReadInt32())
                {
                    case SettingKey.MaxInlinePayloadBytes:
                        settings = settings with { MaxInlinePayloadBytes = ReadLimit(ref reader, 0) };
                        break;
                    case SettingKey.MaxMessageBytes:
                        settings = settings with { MaxMessageBytes = ReadLimit(ref reader, 1) };
                        break;
                    case SettingKey.MaxMetadataBytes:
                        settings = settings with { MaxMetadataBytes = ReadLimit(ref reader, 0) };
                        break;
                    case SettingKey.MaxCallsPerConnection:
                        settings = settings with { MaxCallsPerConnection = ReadLimit(ref reader, 1) };
                        break;
                    case SettingKey.MaxLanes:
                        settings = settings with { MaxLanes = ReadLimit(ref reader, 1) };
                        break;
                    case SettingKey.Decompresses:
                        settings = settings with { Decompresses = ReadLimit(ref reader, 0) };
                        break;
                    case SettingKey.HostId:
                        settings = settings with { HostId = ReadLimit(ref reader, 0) };
                        break;
                    case SettingKey.SendsAccepted:
                        settings = settings with { SendsAccepted = ReadLimit(ref reader, 0) != 0 };
                        break;
                    case SettingKey.IdleTimeout:
                        settings = settings with { Pauses = settings.Pauses with { IdleMilliseconds = ReadLimit(ref reader, MinIdleMilliseconds) } };
                        break;
                    case SettingKey.TetherToken:
                        settings = settings with { Pauses = settings.Pauses with { TetherToken = reader.ReadInt64() } };
                        break;
                    case SettingKey.TetherPort:
                        settings = settings with { Pauses = settings.Pauses with { TetherPort = reader.ReadUInt16() } };
                        break;
                    case SettingKey.ReadsArgumentForms:
                        settings = settings with { ReadsArgumentForms = ReadLimit(ref reader, 0) != 0 };
                        break;
                    case SettingKey.ReadsForwarded:
                        settings = settings with { ReadsForwarded = ReadLimit(ref reader, 0) != 0 };
                        break;
                    case SettingKey.ClusterHash:
                        settings = settings with { Member = settings.Member with { Cluster = reader.ReadInt64() } };
                        break;
                    case SettingKey.NodeHash:
                        settings = settings with { Member = settings.Member with { Node = reader.ReadInt64() } };
                        break;
                    case SettingKey.Clock:
                        settings = settings with { Clock = reader.ReadUInt32() };
                        break;
                    default:
                        reader.Skip(new SerializationContext());
                        break;
                }
            }

            return reader.End ? settings : throw new RpcProtocolException("SETTINGS is longer than its map.");
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException)
        {
            throw new RpcProtocolException($"SETTINGS is malformed: {e.Message}");
        }
    }

    private static int ReadLimit(ref MessagePackReader reader, int minimum)
    {
        var value = reader.ReadInt32();
        return value >= minimum ? value : throw new RpcProtocolException($"A setting has the value {value}, but the minimum is {minimum}.");
    }
}
