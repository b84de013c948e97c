using System.Net;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;

namespace RpcNet.Server.Internal;

/// <summary>Tells apart the callers that share a full server.</summary>
/// <param name="applicationKey">Returns the application's own key for a call, or null.</param>
internal sealed class CallerKeys(Func<RpcCallContext, string?>? applicationKey = null)
{
    /// <summary>Returns equal keys for the calls of one caller. The caller must have been authorized.</summary>
    public object Of(ServerCallContext context) => applicationKey?.Invoke(context) ?? UserOf(context.Call.User) ?? context.Call.Sender;

    /// <summary>Returns a number for a key, on which all servers agree. The calling process itself is 0.</summary>
    public static long HashOf(object key) => key is string or IPAddress or ValueTuple<string, string>
        ? BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"{key}")))
        : 0;

    /// <summary>A certificate doesn't count, because all members of a cluster may have the same one.</summary>
    public static object? UserOf(ClaimsPrincipal? principal)
    {
        var user = principal?.Identities
            .FirstOrDefault(static i => i is { IsAuthenticated: true, AuthenticationType: not CertificateIdentity.Type });
        var id = user?.FindFirst(ClaimTypes.NameIdentifier) ?? user?.FindFirst("sub") ?? user?.FindFirst(user.NameClaimType);
        return id is null ? null : (id.Issuer, id.Value);
    }
}
