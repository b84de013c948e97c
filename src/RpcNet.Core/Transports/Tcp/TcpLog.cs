using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.Tcp;

/// <summary>Event ids 1300 … 1309.</summary>
internal static partial class TcpLog
{
    [LoggerMessage(1300, LogLevel.Debug, "The handshake with {RemoteEndPoint} failed")]
    public static partial void HandshakeFailed(ILogger logger, Exception e, EndPoint remoteEndPoint);

    [LoggerMessage(1301, LogLevel.Warning, "The certificate of client {Client} was rejected: {Reason} ({Suppressed} similar messages suppressed)")]
    public static partial void ClientRejected(ILogger logger, EndPoint client, string reason, long suppressed);

    [LoggerMessage(1302, LogLevel.Warning, "The server has no certificate for the name {ServerName}, which client {Client} asked for ({Suppressed} similar messages suppressed)")]
    public static partial void NoIdentity(ILogger logger, EndPoint client, string? serverName, long suppressed);

    [LoggerMessage(1303, LogLevel.Warning, "Refused a connection from {Client}: {Reason} ({Suppressed} similar messages suppressed)")]
    public static partial void ClientRefused(ILogger logger, EndPoint client, string reason, long suppressed);

    [LoggerMessage(1304, LogLevel.Error, "The listener at {Listener} can't accept connections at the moment ({Suppressed} similar messages suppressed)")]
    public static partial void AcceptFailed(ILogger logger, Exception e, EndPoint listener, long suppressed);

    [LoggerMessage(1305, LogLevel.Error, "The connection to {RemoteEndPoint} failed")]
    public static partial void ConnectionFailed(ILogger logger, Exception e, EndPoint remoteEndPoint);

    [LoggerMessage(1306, LogLevel.Debug, "{RemoteEndPoint} didn't close its side of a connection that has ended")]
    public static partial void PeerKeptOpen(ILogger logger, EndPoint remoteEndPoint);

    [LoggerMessage(1307, LogLevel.Information, "The connection to {RemoteEndPoint} was broken or silent, and continues on a new socket")]
    public static partial void Continued(ILogger logger, EndPoint remoteEndPoint);

    [LoggerMessage(1308, LogLevel.Warning, "The connection to {RemoteEndPoint} can't continue on a new socket. {Reason}")]
    public static partial void CannotContinue(ILogger logger, EndPoint remoteEndPoint, string reason);
}
