using System.Security.Claims;
using System.Text.Json;
using RpcNet.Lifetime;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>Finds out who makes a call, and for how long that holds.</summary>
/// <param name="forwarders">Null unless the server accepts forwarded users.</param>
internal sealed class CallAuthentication(
    IRpcAuthenticator[] authenticators, RpcNetAuthorizationOptions options, AuthorizationAudit audit, TimeProvider time,
    PeerVerdicts? forwarders, bool isTestHost)
{
    public bool AcceptsTokens => authenticators.Length > 0;

    /// <summary>Whether the caller may be someone else than its certificate says.</summary>
    public bool MayHaveUser(ServerCallContext context) =>
        MayHaveToken(context) || context.Call is { HasUser: true } or { ForwardedUser: not null } or { SlotTerms.Caller.User: not 0 };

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

        // As at a local service, an outside caller's token counts if the method asks for a scheme that the user doesn't have.
        var forwarded = ReadForwarded(context);
        var asksForOtherScheme = schemes.Count > 0 && forwarded?.HasSchemeOf(schemes) == false;
        if (forwarded is not null && !(asksForOtherScheme && MayHaveToken(context)))
        {
            return Accept(context, forwarded.User, forwarded.Expires) is { } expired ? new(context.User, Failure: expired) : forwarded;
        }

        string? failure = null;
        foreach (var authenticator in MayHaveToken(context) ? authenticators : [])
        {
            var result = await AskAsync(authenticator, context, schemes).ConfigureAwait(false);
            if (result.User is not { } user)
            {
                failure ??= result.Failure;
                continue;
            }

            var caller = new CallerIdentity(user, [result.Scheme], result.Expires);
            if (AcceptToken(context, caller) is { } refusal)
            {
                failure ??= refusal;
                continue;
            }

            return caller;
        }

        if (context.Call.SlotTerms.Caller is { User: not 0 })
        {
            return AcceptPass(context, failure);
        }

        if (failure is not null)
        {
            // The certificate may be that of a gateway, which must not lend its rights to a user whose token has expired.
            context.User = new ClaimsPrincipal(new ClaimsIdentity());
        }

        return new CallerIdentity(context.User, Failure: failure);
    }

    /// <summary>An authenticator doesn't see what a site's filters have added to an outside call, because that may be the site's key.</summary>
    private static async ValueTask<RpcAuthenticationResult> AskAsync(
        IRpcAuthenticator authenticator, ServerCallContext context, IReadOnlyList<string> schemes)
    {
        var all = context.RequestMetadata;
        context.RequestMetadata = context.Call.SiteKeys is { } siteKeys ? all.Only(key => !siteKeys.Contains(key)) : all;
        try
        {
            return authenticator is ISchemeAuthenticator named
                ? await named.AuthenticateAsync(context, schemes).ConfigureAwait(false)
                : await authenticator.AuthenticateAsync(context).ConfigureAwait(false);
        }
        finally
        {
            context.RequestMetadata = all;
        }
    }

    /// <summary>As <see cref="Accept"/>. A call that has waited must still be that of the user who has joined the line.</summary>
    private string? AcceptToken(ServerCallContext context, CallerIdentity caller)
    {
        if (context.Call.SlotTerms.Caller is not { User: var joined })
        {
            return Accept(context, caller.User, caller.Expires);
        }

        var found = new TokenCaller(caller);
        if (joined != 0 && joined != found.User)
        {
            return "The call has another user than before its wait for a slot.";
        }

        var refusal = Accept(context, caller.User, caller.Expires);
        if (refusal is null)
        {
            context.Call.Admission.TokenCaller = found;
        }

        return refusal;
    }

    /// <exception cref="RpcFaultException">The call has no pass. That ends a call to an open method too.</exception>
    private CallerIdentity AcceptPass(ServerCallContext context, string? failure)
    {
        if (context.Call.Admission.TokenCaller is { Identity: var caller } && Accept(context, caller.User, caller.Expires) is null)
        {
            return caller;
        }

        audit.Unauthenticated(context, failure ?? "The call has lost its token.", "a call keeps its user while it waits");
        throw new RpcFaultException(RpcStatusCode.Unauthenticated, "The credentials with which the call began to wait are no longer valid.");
    }

    /// <summary>Beside a forwarded user, only an outside caller's metadata counts. Any other may have the member's own token.</summary>
    private bool MayHaveToken(ServerCallContext context) =>
        AcceptsTokens && context.RequestMetadataOrNull is { Count: > 0 } && (context.Call.ForwardedUser is null || context.IsForwarded);

    /// <exception cref="RpcFaultException">The client may not assert a user. That ends a call to an open method too.</exception>
    private CallerIdentity? ReadForwarded(ServerCallContext context)
    {
        if (context.Call is not ServerCall { ForwardedUser: { } bytes } call)
        {
            return null;
        }

        if (isTestHost && TestUser.IsIn(bytes))
        {
            var user = TestUser.Read(bytes);
            return new CallerIdentity(user) { ForwardedClaims = [.. user.Claims.Select(static claim => claim.Type)] };
        }

        var refusal = forwarders is null ? "this server accepts none" : forwarders.RefuseMember(call.Peer);
        try
        {
            return refusal is null ? ForwardedUser.Read(bytes) : throw Refuse(refusal);
        }
        catch (JsonException)
        {
            throw Refuse("the user is malformed");
        }

        RpcFaultException Refuse(string reason)
        {
            audit.Unauthenticated(context, $"The client forwards a user, but {reason}.", "AcceptForwardedUsers believes only members");
            return new(RpcStatusCode.Unauthenticated, "The forwarded user isn't accepted. See the server's log for the reason.");
        }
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

    /// <summary>Why a process's certificate doesn't meet a rule that asks for a user.</summary>
    public string ExplainProcess(RpcCallContext context) => !AcceptsTokens && context.RequestMetadataOrNull?["authorization"] is not null
        ? "The client has a token, but this server doesn't accept tokens. Call AddRpcNet().AddJwtBearer()."
        : "The caller is a process with a certificate, but the method asks for a user. "
            + "To admit processes too, write [Authorize(AuthenticationSchemes = \"Bearer,Certificate\")] with your users' scheme.";

    /// <summary>Why a caller without invalid credentials has no identity.</summary>
    public string ExplainAnonymous(RpcCallContext context) =>
        context.PeerCertificate is not null ? "The caller has no authenticated identity."
        : context is ServerCallContext { Call: ServerCall { Peer.IsAgent: true } }
            ? "The client has an agent's certificate. To let agents call your services, set RpcNet:Authorization:AllowAgents."
        : context is ServerCallContext { Call.ForwardedUser: not null }
            ? "The client has ForwardUser, but its scope has no user. The call doesn't get the member's rights."
        : context.IsForwarded && (AcceptsTokens || context.RequestMetadataOrNull?["authorization"] is null)
            ? "The call comes from outside and has no token. It doesn't get the rights of the gateway or web server. "
                + "To pass on a signed-in user, call ForwardUser() on its client."
        : AcceptsTokens || context.RequestMetadataOrNull?["authorization"] is null ? "The client has no certificate."
        : "The client has a token but no certificate, and this server doesn't accept tokens. Call AddJwtBearer().";
}
