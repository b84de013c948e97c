using Microsoft.AspNetCore.Authorization;
using RpcNet.Hosting.Certificates;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>
/// Demands a certificate that may control the cluster: a member's, or an operator's. One that may only call isn't enough. See
/// design/decisions/0022-operators-have-their-own-certificates.md.
/// </summary>
/// <param name="peers">Who the clients are.</param>
/// <param name="admitsOperators">Whether operators may call, and not only members.</param>
internal sealed class ControlRequirement(PeerVerdicts peers, bool admitsOperators) :
    AuthorizationHandler<ControlRequirement>, IAuthorizationRequirement
{
    /// <summary>Whether operators may call, and not only members.</summary>
    public bool AdmitsOperators { get; } = admitsOperators;

    protected override Task HandleRequirementAsync(AuthorizationHandlerContext context, ControlRequirement requirement)
    {
        if (Judge((RpcCallContext)context.Resource!) is { } complaint)
        {
            context.Fail(new AuthorizationFailureReason(this, complaint));
        }
        else
        {
            context.Succeed(requirement);
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns null if the caller may control the cluster, or why not.</summary>
    public string? Judge(RpcCallContext call)
    {
        if (call.PeerCertificate is null)
        {
            return "The client has no certificate";
        }

        // A gateway with a member's certificate must not lend its rights to the user whose token it passes on.
        if (call.User.Identity is not { IsAuthenticated: true, AuthenticationType: CertificateIdentity.Type })
        {
            return "The caller is known by a token, and only certificates count here";
        }

        var verdict = peers.Identify(((ServerCall)((ServerCallContext)call).Call).Peer.Transport);
        return AdmitsOperators && verdict.Role == PeerRole.Operator ? null : verdict.Refusal;
    }
}
