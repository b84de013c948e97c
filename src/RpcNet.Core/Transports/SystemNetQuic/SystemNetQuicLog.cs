using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>Event ids 1200 … 1299.</summary>
internal static partial class SystemNetQuicLog
{
    [LoggerMessage(1200, LogLevel.Debug, "A handshake at {Listener} failed ({Failures} so far)")]
    public static partial void HandshakeFailed(ILogger logger, Exception e, EndPoint listener, long failures);

    [LoggerMessage(1201, LogLevel.Warning, "The certificate of client {Client} was rejected: {Reason}")]
    public static partial void ClientRejected(ILogger logger, EndPoint client, string reason);

    [LoggerMessage(1202, LogLevel.Warning, "The server has no certificate for the name {ServerName}, which client {Client} asked for")]
    public static partial void NoIdentity(ILogger logger, EndPoint client, string? serverName);

    [LoggerMessage(1203, LogLevel.Error, "Freeing stream {StreamId} failed")]
    public static partial void StreamDisposalFailed(ILogger logger, Exception e, long streamId);

    [LoggerMessage(1204, LogLevel.Error, "The listener at {Listener} failed and doesn't accept connections any more")]
    public static partial void ListenerFailed(ILogger logger, Exception e, EndPoint listener);

    [LoggerMessage(
        1205,
        LogLevel.Warning,
        "The listener at {Listener} can't ask clients to prove their address with this version of .NET or msquic. "
        + "Forged packets can use much memory and lock out clients. If strangers can reach it, use another engine")]
    public static partial void HandshakesNotLimited(ILogger logger, EndPoint listener);

    [LoggerMessage(1206, LogLevel.Warning, "BBR can't be selected with this version of .NET or msquic, so connections use CUBIC")]
    public static partial void BbrUnavailable(ILogger logger);

    [LoggerMessage(
        1207,
        LogLevel.Warning,
        "The listener at {Listener} uses System.Net.Quic, which doesn't bound its memory under a flood of packets. "
        + "Set RpcNet:Transport:RequireAddressValidation to keep out forged packets. On the internet, prefer the engine Ngtcp2 or Tcp")]
    public static partial void FloodsNotBounded(ILogger logger, EndPoint listener);

    [LoggerMessage(
        1208,
        LogLevel.Warning,
        "RpcNet hasn't been checked with this build of .NET {Runtime} and msquic {Library}, so {Limitation}. "
        + "Update RpcNet, or use another engine")]
    public static partial void VersionsUnchecked(ILogger logger, int runtime, string library, string limitation);
}
