using Microsoft.Extensions.Logging;
using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>What a connection may do, according to the channel's options and the server's SETTINGS. Immutable.</summary>
internal sealed class AgreedSettings(RpcChannelOptions options, PeerSettings peer, ILogger logger)
{
    /// <summary>What the server has stated, including its features.</summary>
    public PeerSettings Peer { get; } = peer;

    /// <summary>The limit for calls on lanes, and also for calls on their own streams.</summary>
    public int CallCapacity { get; } =
        Math.Clamp(Math.Min(options.Limits.CallsPerConnection, peer.MaxCallsPerConnection), 1, 65_536);

    public int Lanes { get; } = Math.Clamp(options.Limits.Lanes, 1, peer.MaxLanes);

    /// <summary>The largest payload that is sent on a lane.</summary>
    public int MaxInlineBytes { get; } = Math.Min(options.Limits.InlinePayloadBytes, peer.MaxInlinePayloadBytes);

    /// <summary>The largest message that the server accepts.</summary>
    public MessageLimit MessageLimit { get; } = new(peer.MaxMessageBytes, OfServer: true);

    public PayloadCompression Compression { get; } = PayloadCompression.Negotiate(options.Compression, peer, logger);
}
