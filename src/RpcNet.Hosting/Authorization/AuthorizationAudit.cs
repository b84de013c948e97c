using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Transports;

namespace RpcNet.Hosting.Authorization;

/// <summary>Logs who connects and whose calls are refused.</summary>
/// <remarks>
/// Each second, it logs at most one refusal of all strangers together, and one of each known caller and method. So nobody can fill the log, or
/// hide behind the refusals of others.
/// </remarks>
internal sealed class AuthorizationAudit(ILoggerFactory loggers, TimeProvider time)
{
    private const int MaxLimiters = 1000;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = SafeLogger.Create(loggers, AuthorizationLog.Category);
    private readonly LogLimiter _anonymousConnections = new(time, Interval);
    private readonly LogLimiter _strangers = new(time, Interval);
    private readonly ConcurrentDictionary<(string User, string Method), LogLimiter> _known = new();

    public void Connected(ITransportConnection connection)
    {
        if (connection.RemoteCertificate is { } certificate)
        {
            AuthorizationLog.Connected(_logger, certificate.Subject, connection.RemoteEndPoint, certificate.Thumbprint);
        }
        else if (_anonymousConnections.ShouldLog(out var suppressed))
        {
            AuthorizationLog.ConnectedAnonymously(_logger, connection.RemoteEndPoint, suppressed);
        }
    }

    public void CertificateExpired(ITransportConnection connection, string reason) => AuthorizationLog.CertificateExpired(_logger, connection.RemoteEndPoint, reason);

    public void Revoked(ITransportConnection connection, string complaint) => AuthorizationLog.Revoked(_logger, connection.RemoteEndPoint, complaint);

    public void TokenAccepted(RpcCallContext context)
    {
        if (_logger.IsEnabled(LogLevel.Debug))
        {
            AuthorizationLog.TokenAccepted(_logger, NameOf(context.User), context.RemoteEndPoint, context.Method.FullName);
        }
    }

    public void Unauthenticated(RpcCallContext context, string reason, string rule)
    {
        if (_strangers.ShouldLog(out var suppressed))
        {
            AuthorizationLog.Unauthenticated(_logger, context.Method.FullName, context.RemoteEndPoint, reason, rule, suppressed);
        }
    }

    public void Denied(RpcCallContext context, string reason, string rule)
    {
        var (user, method) = (NameOf(context.User), context.Method.FullName);
        if (_known.Count >= MaxLimiters)
        {
            _known.Clear();
        }

        if (_known.GetOrAdd((user, method), _ => new LogLimiter(time, Interval)).ShouldLog(out var suppressed))
        {
            AuthorizationLog.Denied(_logger, user, context.RemoteEndPoint, method, reason, rule, suppressed);
        }
    }

    private static string NameOf(ClaimsPrincipal user) =>
        user.Identity?.Name ?? user.FindFirst(ClaimTypes.NameIdentifier)?.Value ?? user.FindFirst("sub")?.Value ?? "(no name)";
}
