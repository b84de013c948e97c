using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.QuicAndTcp;

/// <summary>Event ids 1310–1315.</summary>
internal static partial class QuicAndTcpLog
{
    [LoggerMessage(1310, LogLevel.Information, "Reached {Server} by TCP, because QUIC didn't connect: {Reason} The next connections use TCP at once, for {Memory}")]
    public static partial void ReachedByTcp(ILogger logger, EndPoint server, string reason, TimeSpan memory);

    [LoggerMessage(1311, LogLevel.Information, "Reached {Server} by QUIC again")]
    public static partial void ReachedByQuicAgain(ILogger logger, EndPoint server);

    [LoggerMessage(
        1312,
        LogLevel.Warning,
        "Serving only QUIC at {Address}, because another program uses the TCP port of this number: {Reason} Clients whose network drops UDP can't "
        + "connect. Choose another port, or set RpcNet:Transport:Engine to the QUIC engine if you don't need TCP")]
    public static partial void TcpPortInUse(ILogger logger, EndPoint address, string reason);

    [LoggerMessage(
        1313,
        LogLevel.Warning,
        "Serving only TCP at {Address}, because msquic {Library} may crash the process when a client leaves while its "
        + "certificate is validated. Clients that have only QUIC can't connect. Install libmsquic 2.5.10 or later. "
        + "On Windows, update .NET")]
    public static partial void MsQuicMayCrash(ILogger logger, EndPoint address, string library);

    [LoggerMessage(
        1314,
        LogLevel.Information,
        "Calling {Server} by TCP, because that private address isn't the server's own. A load balancer such as a Kubernetes "
        + "Service can send a QUIC connection's packets to another server")]
    public static partial void Translated(ILogger logger, EndPoint server);

    [LoggerMessage(
        1315,
        LogLevel.Information,
        "Calling {Server} by QUIC, although that private address isn't the server's own, because TCP didn't connect. If a load "
        + "balancer has the address, forward its TCP port too")]
    public static partial void TranslatedWithoutTcp(ILogger logger, EndPoint server);
}
