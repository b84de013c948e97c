using System.Security.Claims;

namespace RpcNet.Hosting.Authorization;

/// <summary>Who makes a call.</summary>
/// <param name="User">The user that policies see.</param>
/// <param name="Scheme">The scheme that the authenticator names, if any.</param>
/// <param name="Failure">Why the credentials are invalid, if they are.</param>
internal sealed record CallerIdentity(ClaimsPrincipal User, string? Scheme = null, string? Failure = null)
{
    /// <summary>How the caller authenticated. It stays when a claims transformation replaces the user.</summary>
    public string[] Schemes { get; } = [.. User.Identities.Where(static i => i.IsAuthenticated).Select(static i => i.AuthenticationType).Append(Scheme).OfType<string>()];

    /// <summary>Whether the web server has run the claims transformation.</summary>
    public bool IsTransformed { get; init; }

    public bool IsAuthenticated => User.Identities.Any(static i => i.IsAuthenticated);
}
