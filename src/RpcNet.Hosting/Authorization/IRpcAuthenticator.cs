using System.Security.Claims;

namespace RpcNet.Hosting;

/// <summary>
/// Finds out who makes a call from its metadata, such as a token or an API key. Register it as a singleton. Without one, and for calls without
/// credentials, callers are known by their certificates.
/// </summary>
public interface IRpcAuthenticator
{
    /// <summary>Examines the credentials of a call. Can be called concurrently, and only for calls that have metadata.</summary>
    /// <param name="context">The call. Its arguments haven't been read.</param>
    ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context);
}

/// <summary>What an <see cref="IRpcAuthenticator"/> has found out. The default value means that the call has no credentials of its kind.</summary>
public readonly record struct RpcAuthenticationResult
{
    /// <summary>The caller; null if the credentials are missing or invalid.</summary>
    public ClaimsPrincipal? User { get; private init; }

    /// <summary>Why the credentials are invalid, for the server's log; null if they're valid or missing.</summary>
    public string? Failure { get; private init; }

    /// <summary>
    /// When valid credentials expire; null if they don't. With <see cref="RpcNetAuthorizationOptions.CloseOnAuthenticationExpiration"/>, the call
    /// ends then.
    /// </summary>
    public DateTimeOffset? Expires { get; init; }

    /// <summary>A name by which policies can ask for these credentials in AuthenticationSchemes, besides the user's authentication type.</summary>
    public string? Scheme { get; init; }

    /// <summary>The credentials are valid.</summary>
    public static RpcAuthenticationResult Success(ClaimsPrincipal user)
    {
        ArgumentNullException.ThrowIfNull(user);
        return new RpcAuthenticationResult { User = user };
    }

    /// <summary>The credentials are invalid. The caller isn't authenticated then, even if it has a certificate.</summary>
    public static RpcAuthenticationResult Fail(string reason)
    {
        ArgumentException.ThrowIfNullOrEmpty(reason);
        return new RpcAuthenticationResult { Failure = reason };
    }
}
