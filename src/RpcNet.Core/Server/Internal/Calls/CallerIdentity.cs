using System.Security.Claims;

namespace RpcNet.Server.Internal;

/// <summary>Who makes a call.</summary>
/// <param name="User">The user that policies see.</param>
/// <param name="NamedSchemes">The schemes that the authenticator or the door names, if any.</param>
/// <param name="Failure">Why the credentials are invalid, if they are.</param>
/// <param name="Expires">When the credentials that a door has accepted expire.</param>
internal sealed record CallerIdentity(
    ClaimsPrincipal User, string?[]? NamedSchemes = null, DateTimeOffset? Expires = null, string? Failure = null)
{
    /// <summary>How the caller authenticated. It stays when a claims transformation replaces the user.</summary>
    public string[] Schemes { get; } = [.. User.Identities.Where(static i => i.IsAuthenticated)
        .Select(static i => i.AuthenticationType).Concat(NamedSchemes ?? []).OfType<string>()];

    /// <summary>Whether the caller is known only by a process's certificate. It stays when a claims transformation replaces the user.</summary>
    public bool IsProcess { get; } = User.Identities.FirstOrDefault()?.Label == CertificateIdentity.Process;

    /// <summary>Whether the web server has run the claims transformation.</summary>
    public bool IsTransformed { get; init; }

    /// <summary>The types of the claims that a member has forwarded; null for any other caller.</summary>
    public IEnumerable<string>? ForwardedClaims { get; init; }

    public bool IsAuthenticated => User.Identities.Any(static i => i.IsAuthenticated);

    /// <summary>After a policy with several schemes, ASP.NET Core says only "A;B": one of them has succeeded.</summary>
    public bool HasSchemeOf(IReadOnlyList<string> allowed) => Schemes.Any(s => allowed.Contains(s) || s.Split(';').All(allowed.Contains));
}
