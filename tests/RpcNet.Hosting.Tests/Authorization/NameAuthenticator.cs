using System.Security.Claims;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>Believes the metadata "user": a name, which is also the role, and perhaps a scheme after a colon.</summary>
internal sealed class NameAuthenticator : IRpcAuthenticator
{
    public static RpcCallOptions? As(string? user) => user is null ? null : new() { Metadata = new RpcMetadata { { "user", user } } };

    public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context)
    {
        var parts = context.RequestMetadata["user"]!.Split(':');
        var identity = new ClaimsIdentity([new(ClaimTypes.Name, parts[0]), new(ClaimTypes.Role, parts[0])], parts.ElementAtOrDefault(1) ?? "Name");
        return new(RpcAuthenticationResult.Success(new ClaimsPrincipal(identity)));
    }
}
