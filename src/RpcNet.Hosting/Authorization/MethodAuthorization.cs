using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>Authenticates and authorizes the callers of one method.</summary>
internal sealed class MethodAuthorization(
    RpcMethod method, CallAuthentication authentication, ClaimsTransformation transformation, PolicyServices policies, AuthorizationAudit audit)
{
    public RpcMethod Method { get; } = method;

    /// <summary>What callers need. The server sets it before it listens.</summary>
    public MethodRule Rule { get; set; } = MethodRule.Unknown("The server hasn't started.");

    private bool TransformsClaims => transformation.IsEnabled && !Rule.IsInternal;

    /// <summary>Runs before the arguments of a call are read.</summary>
    /// <exception cref="RpcFaultException">Unauthenticated or PermissionDenied; the reason is only in the log.</exception>
    public ValueTask AuthorizeAsync(RpcCallContext context) => AuthorizeAsync(context, Rule);

    /// <summary>Applies the method's rule, or one that adds to it.</summary>
    /// <inheritdoc cref="AuthorizeAsync(RpcCallContext)" path="/exception"/>
    public ValueTask AuthorizeAsync(RpcCallContext context, MethodRule rule)
    {
        var isSimple = rule is { Policies: [], Problem: null, AsksForUser: false };
        if (!isSimple || authentication.MayHaveUser((ServerCallContext)context) || TransformsClaims)
        {
            return AuthenticateAsync((ServerCallContext)context, rule);
        }

        return !rule.NeedsUser || context.PeerCertificate is not null ? ValueTask.CompletedTask : throw Unauthenticated(rule, context, reason: null);
    }

    private async ValueTask AuthenticateAsync(ServerCallContext context, MethodRule rule)
    {
        var caller = await authentication.AuthenticateAsync(context, rule.Schemes).ConfigureAwait(false);
        if (rule.Exempt is { } exempt && exempt.Judge(context) is null)
        {
            return;
        }

        if (TransformsClaims && caller is { IsAuthenticated: true, IsTransformed: false })
        {
            context.User = await transformation.TransformAsync(caller.User, context.Services!).ConfigureAwait(false);
            caller = caller with { User = context.User };
            if (caller.IsProcess)
            {
                // The application can keep this user, and pass it to WithUser later.
                context.User.Identities.FirstOrDefault()?.Label = CertificateIdentity.Process;
            }
        }

        context.Call.Caller = caller;
        if (caller.IsProcess && rule.AsksForUser)
        {
            // A site's visitor without a token calls with the site's certificate, and must get no more than any stranger.
            // An authorization handler can read the user from the context too.
            context.User = new ClaimsPrincipal(new ClaimsIdentity());
            await CheckAsync(rule, context, new CallerIdentity(context.User, Failure: authentication.ExplainProcess(context))).ConfigureAwait(false);
            context.User = caller.User;
        }

        await CheckAsync(rule, context, caller).ConfigureAwait(false);
    }

    private async ValueTask CheckAsync(MethodRule rule, ServerCallContext context, CallerIdentity caller)
    {
        if (rule.Problem is { } problem)
        {
            throw Denied(rule, context, problem);
        }

        if (rule.NeedsUser || rule.Policies.Length > 0 || caller.IsAuthenticated)
        {
            context.Call.OnRestricted();
        }

        if (rule.NeedsUser && !caller.IsAuthenticated)
        {
            throw Unauthenticated(rule, context, caller.Failure);
        }

        foreach (var policy in rule.Policies)
        {
            if (policy.AuthenticationSchemes is { Count: > 0 } schemes && !caller.HasSchemeOf(schemes))
            {
                throw Unauthenticated(
                    rule, context, caller.Failure ?? $"The caller must authenticate by {string.Join(" or ", schemes)}, not {caller.Schemes.FirstOrDefault() ?? "anonymously"}.");
            }

            var result = await policies.GetService(context).AuthorizeAsync(caller.User, context, policy).ConfigureAwait(false);
            if (!result.Succeeded)
            {
                throw caller.IsAuthenticated ? Denied(rule, context, Explain(result.Failure)) : Unauthenticated(rule, context, caller.Failure);
            }
        }
    }

    private RpcFaultException Unauthenticated(MethodRule rule, RpcCallContext context, string? reason)
    {
        audit.Unauthenticated(context, reason ?? authentication.ExplainAnonymous(context), rule.Source);
        return new RpcFaultException(RpcStatusCode.Unauthenticated, $"The caller isn't authenticated. {rule.Advice}");
    }

    private RpcFaultException Denied(MethodRule rule, RpcCallContext context, string reason)
    {
        audit.Denied(context, reason, rule.Source);
        return new RpcFaultException(RpcStatusCode.PermissionDenied, $"The caller isn't allowed to make this call. {rule.Advice}");
    }

    private static string Explain(AuthorizationFailure? failure)
    {
        IEnumerable<string> reasons = failure is null ? []
            : [.. failure.FailureReasons.Select(static r => r.Message), .. failure.FailedRequirements.Select(static r => $"{r}")];
        return string.Join("; ", reasons) is { Length: > 0 } text ? $"{text.TrimEnd('.')}." : "An authorization handler refused it.";
    }
}
