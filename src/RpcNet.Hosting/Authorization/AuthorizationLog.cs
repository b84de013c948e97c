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

    [LoggerMessage(
        2106,
        LogLevel.Warning,
        "Calls don't use the application's authentication scheme '{Scheme}', so its options and events don't apply to them. Their tokens are validated by "
            + "{Validator}. To choose a scheme, pass its name to RpcNet's AddJwtBearer and set no options there")]
    public static partial void SchemeUnused(ILogger logger, string scheme, string validator);

    [LoggerMessage(
        2107,
        LogLevel.Warning,
        "The [Authorize] attributes of {Service} are ignored if {Outer} passes it calls of {Methods} in a way that RpcNet can't see. "
            + "Put the attributes on the contract's methods or on the class that is served. If no call gets there that way, set "
            + "Logging:LogLevel:{Category} to Error")]
    public static partial void RulesHidden(ILogger logger, string service, string outer, string methods, string category);

    [LoggerMessage(
        2108,
        LogLevel.Warning,
        "The web server authenticates with {Handler}, but RpcNet ignores tokens: a caller is anonymous, or is known by its certificate. "
            + "Call AddRpcNet().AddJwtBearer() from the package RpcNet.Authentication.JwtBearer, or register an IRpcAuthenticator. "
            + "If calls need no tokens, set Logging:LogLevel:{Category} to Error")]
    public static partial void HandlerUnused(ILogger logger, string handler, string category);

    [LoggerMessage(
        2109,
        LogLevel.Warning,
        "On RpcNet, a client certificate without a token meets the authorization policy of {Service}, unlike on Kestrel. "
            + "To require a token, write [Authorize(AuthenticationSchemes = \"Bearer\")]. To accept both, write \"Bearer,Certificate\"")]
    public static partial void CertificateSuffices(ILogger logger, string service);

    [LoggerMessage(
        2110,
        LogLevel.Warning,
        "The [Authorize] attributes of {Service} apply to calls of {Methods}, because {Outer} may get that class from the container. "
            + "If it does, put the attributes on the contract's methods or on the class that is served. If it doesn't, add the "
            + "first class's name to {Setting}")]
    public static partial void RulesAdopted(ILogger logger, string service, string methods, string outer, string setting);

    [LoggerMessage(2120, LogLevel.Information, "Closed the connection of the client at {RemoteEndPoint}, which needs a renewed certificate to reconnect: {Reason}")]
    public static partial void CertificateExpired(ILogger logger, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(2105, LogLevel.Warning, "Closed the connection of the client at {RemoteEndPoint}: {Reason}")]
    public static partial void Revoked(ILogger logger, IPEndPoint remoteEndPoint, string reason);
}
