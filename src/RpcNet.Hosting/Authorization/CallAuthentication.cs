using System.Security.Claims;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>Finds out who makes a call, and for how long that holds.</summary>
internal sealed class CallAuthentication(IRpcAuthenticator[] authenticators, RpcNetAuthorizationOptions options, AuthorizationAudit audit, TimeProvider time)
{
    public bool AcceptsTokens => authenticators.Length > 0;

    /// <summary>Whether the caller may be someone else than its certificate says.</summary>
    public bool MayHaveToken(RpcCallContext context) => AcceptsTokens && context.RequestMetadataOrNull is { Count: > 0 };

    /// <summary>Sets the call's user.</summary>
    /// <param name="context">The call.</param>
    /// <param name="schemes">The authentication schemes that its method asks for.</param>
    public async ValueTask<CallerIdentity> AuthenticateAsync(ServerCallContext context, IReadOnlyList<string> schemes)
    {
        if (await context.Call.AuthenticateAsync(schemes).ConfigureAwait(false) is { } known)
        {
            return Accept(context, known.User, known.Expires) is { } expired
                ? new CallerIdentity(context.User, Failure: expired)
                : known with { IsTransformed = true };
        }

        string? failure = null;
        foreach (var authenticator in MayHaveToken(context) ? authenticators : [])
        {
            var result = authenticator is ISchemeAuthenticator named
                ? await named.AuthenticateAsync(context, schemes).ConfigureAwait(false)
                : await authenticator.AuthenticateAsync(context).ConfigureAwait(false);
            if (result.User is not { } user)
            {
                failure ??= result.Failure;
                continue;
            }

            if (Accept(context, user, result.Expires) is { } refusal)
            {
                failure ??= refusal;
                continue;
            }

            return new CallerIdentity(user, [result.Scheme]);
        }

        if (failure is not null)
        {
            // The certificate may be that of a gateway, which must not lend its rights to a user whose token has expired.
            context.User = new ClaimsPrincipal(new ClaimsIdentity());
        }

        return new CallerIdentity(context.User, Failure: failure);
    }

    /// <summary>Sets the call's user. If the credentials have expired, returns an error message instead.</summary>
    private string? Accept(ServerCallContext context, ClaimsPrincipal user, DateTimeOffset? validTo)
    {
        if (options.CloseOnAuthenticationExpiration && validTo is { } expires)
        {
            if (expires <= time.GetUtcNow())
            {
                return $"The credentials expired at {expires:u}.";
            }

            context.Call.ExpireAt(expires, time);
        }

        context.User = user;
        audit.TokenAccepted(context);
        return null;
    }

    /// <summary>Why a caller without invalid credentials has no identity.</summary>
    public string ExplainAnonymous(RpcCallContext context) =>
        context.PeerCertificate is not null ? "The caller has no authenticated identity."
        : context.IsForwarded && (AcceptsTokens || context.RequestMetadataOrNull?["authorization"] is null)
            ? "The call comes from outside and has no token. It doesn't get the rights of the gateway or web server."
        : AcceptsTokens || context.RequestMetadataOrNull?["authorization"] is null ? "The client has no certificate."
        : "The client has a token but no certificate, and this server doesn't accept tokens. Call AddJwtBearer().";
}
