using Microsoft.Extensions.Logging;

namespace RpcNet.Framing;

/// <summary>What one side of a connection may send, by its own limits and the peer's SETTINGS. It's immutable.</summary>
internal sealed class NegotiatedSettings(
    RpcLimits limits, RpcCompressionOptions compression, PeerSettings peer, bool peerIsServer, ILogger logger)
{
    /// <summary>What this side accepts.</summary>
    public RpcLimits Limits => limits;

    /// <summary>What the peer has stated, including its features.</summary>
    public PeerSettings Peer { get; } = peer;

    /// <summary>How many calls a client may have in lanes, and also on their own streams.</summary>
    public int CallCapacity { get; } = Math.Clamp(Math.Min(limits.CallsPerConnection, peer.MaxCallsPerConnection), 1, 65_536);

    /// <summary>How many lanes a client opens.</summary>
    public int Lanes => Math.Clamp(limits.Lanes, 1, Peer.MaxLanes);

    /// <summary>The largest message that is sent in a lane.</summary>
    public int MaxInlineBytes { get; } = Math.Min(limits.InlinePayloadBytes, peer.MaxInlinePayloadBytes);

    /// <summary>The largest message that the peer accepts.</summary>
    public MessageLimit MessageLimit { get; } = new(peer.MaxMessageBytes, peerIsServer);

    /// <summary>The largest message that this side accepts.</summary>
    public MessageLimit OwnMessageLimit { get; } = new(limits.MessageBytes, !peerIsServer);

    /// <summary>The largest extension of a frame that the peer accepts.</summary>
    public int MaxMetadataBytes { get; } = Math.Min(peer.MaxMetadataBytes, ushort.MaxValue);

    public PayloadCompression Compression { get; } = PayloadCompression.Negotiate(compression, peer, logger);

    /// <exception cref="RpcFaultException">ResourceExhausted: the metadata exceeds the peer's limit.</exception>
    public void CheckMetadata(in FrameExtension extension, int length)
    {
        if (length > MaxMetadataBytes)
        {
            throw LargeMetadata.CreateFault(extension, length, MaxMetadataBytes, MessageLimit.OfServer ? "server" : "client");
        }
    }
}
