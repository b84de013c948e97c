using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.Ngtcp2;

/// <summary>The engine's log messages; event ids 3200 to 3299.</summary>
internal static partial class Ngtcp2Log
{
    [LoggerMessage(3200, LogLevel.Critical, "An I/O thread of the ngtcp2 engine failed.")]
    public static partial void LoopFailed(ILogger logger, Exception exception);

    [LoggerMessage(3201, LogLevel.Error, "A callback of the ngtcp2 engine failed. The connection is closed.")]
    public static partial void CallbackFailed(ILogger logger, Exception exception);

    [LoggerMessage(3202, LogLevel.Error, "The certificate validator threw an exception for {RemoteEndPoint}. The peer is not accepted.")]
    public static partial void ValidatorFailed(ILogger logger, IPEndPoint remoteEndPoint, Exception exception);

    [LoggerMessage(3203, LogLevel.Information, "The handshake with {RemoteEndPoint} failed: {Reason}")]
    public static partial void HandshakeFailed(ILogger logger, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(3211, LogLevel.Warning, "Authentication failed between {RemoteEndPoint} and this process: {Reason}")]
    public static partial void AuthenticationFailed(ILogger logger, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(3204, LogLevel.Debug, "Listening on {LocalEndPoint} with libngtcp2 {Version} from {Path}.")]
    public static partial void Listening(ILogger logger, IPEndPoint localEndPoint, string? version, string? path);

    [LoggerMessage(3205, LogLevel.Error, "A connection from {RemoteEndPoint} can't be accepted.")]
    public static partial void AcceptFailed(ILogger logger, IPEndPoint remoteEndPoint, Exception exception);

    [LoggerMessage(3206, LogLevel.Debug, "No session ticket was sent to {RemoteEndPoint}: {Reason}")]
    public static partial void TicketFailed(ILogger logger, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(
        3220,
        LogLevel.Information,
        "Large packets no longer reach {RemoteEndPoint}. The connection uses packets of {Bytes} bytes, and tries larger ones again later.")]
    public static partial void PathNarrowed(ILogger logger, IPEndPoint remoteEndPoint, int bytes);

    [LoggerMessage(3221, LogLevel.Information, "The connection with {RemoteEndPoint} needs to be replaced: {Reason}.")]
    public static partial void StreamsLost(ILogger logger, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(3222, LogLevel.Information, "The number of I/O threads is limited to {Threads}: {Reason}")]
    public static partial void ThreadsUnavailable(ILogger logger, int threads, string reason);

    [LoggerMessage(3207, LogLevel.Warning, "{Count} more handshakes failed on {LocalEndPoint} within a second and were not logged.")]
    public static partial void MoreHandshakesFailed(ILogger logger, int count, IPEndPoint localEndPoint);

    [LoggerMessage(
        3208,
        LogLevel.Warning,
        "libngtcp2 {Version} is in use, from {Path}: {Warning}. Update RpcNet's packages, or the system's libngtcp2.")]
    public static partial void Vulnerable(ILogger logger, string? version, string? path, string warning);
}
