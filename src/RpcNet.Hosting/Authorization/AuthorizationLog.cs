using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Authorization;

/// <summary>The messages of the audit log; event ids 2100 … 2199.</summary>
internal static partial class AuthorizationLog
{
    public const string Category = "RpcNet.Authorization";

    [LoggerMessage(2100, LogLevel.Information, "'{User}' connected from {RemoteEndPoint} with the certificate {Thumbprint}")]
    public static partial void Connected(ILogger logger, string user, IPEndPoint remoteEndPoint, string thumbprint);

    [LoggerMessage(2101, LogLevel.Information, "A client without a certificate connected from {RemoteEndPoint} ({Suppressed} similar messages suppressed)")]
    public static partial void ConnectedAnonymously(ILogger logger, IPEndPoint remoteEndPoint, long suppressed);

    [LoggerMessage(2102, LogLevel.Debug, "'{User}' at {RemoteEndPoint} calls {Method} with a valid token")]
    public static partial void TokenAccepted(ILogger logger, string user, IPEndPoint? remoteEndPoint, string method);

    [LoggerMessage(2103, LogLevel.Warning, "Refused an unauthenticated call to {Method} from {RemoteEndPoint}: {Reason} Rule: {Rule} ({Suppressed} similar messages suppressed)")]
    public static partial void Unauthenticated(ILogger logger, string method, IPEndPoint? remoteEndPoint, string reason, string rule, long suppressed);

    [LoggerMessage(2104, LogLevel.Warning, "Refused the call of '{User}' at {RemoteEndPoint} to {Method}: {Reason} Rule: {Rule} ({Suppressed} similar messages suppressed)")]
    public static partial void Denied(ILogger logger, string user, IPEndPoint? remoteEndPoint, string method, string reason, string rule, long suppressed);

    [LoggerMessage(2120, LogLevel.Information, "Closed the connection of the client at {RemoteEndPoint}, which needs a renewed certificate to reconnect: {Reason}")]
    public static partial void CertificateExpired(ILogger logger, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(2105, LogLevel.Warning, "Closed the connection of the client at {RemoteEndPoint}: {Reason}")]
    public static partial void Revoked(ILogger logger, IPEndPoint remoteEndPoint, string reason);
}
