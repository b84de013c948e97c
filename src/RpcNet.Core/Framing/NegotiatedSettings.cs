using Microsoft.Extensions.Logging;

namespace RpcNet.Framing;

/// <summary>What one side of a connection may send, by its own limits and the peer's SETTINGS. It's immutable.</summary>
internal sealed class NegotiatedSettings(
    RpcLimits limits, RpcCompressionOptions compression, PeerSettings peer, bool peerIsServer, ILogger logger)
{
    /// <summary>What this side accepts.</summary>
    public RpcLimits Limits => limits;

    /// <summary>The largest message that is sent in a lane.</summary>
    public int MaxInlineBytes { get; } = Math.Min(limits.InlinePayloadBytes, peer.MaxInlinePayloadBytes);

    /// <summary>The largest message that the peer accepts.</summary>
    public MessageLimit MessageLimit { get; } = new(peer.MaxMessageBytes, peerIsServer);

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
