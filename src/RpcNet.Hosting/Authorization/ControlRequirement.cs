using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Authorization;
using RpcNet.Hosting.Certificates;
using RpcNet.Server.Internal;
using RpcNet.Transports;

namespace RpcNet.Hosting.Authorization;

/// <summary>
/// Demands a certificate that may control the cluster: a member's, or an operator's. One that may only call isn't enough. See
/// docs/decisions/0022-operators-have-their-own-certificates.md.
/// </summary>
/// <param name="certificates">The certificates of this process.</param>
/// <param name="admitsOperators">Whether operators may call, and not only members.</param>
internal sealed class ControlRequirement(IRpcCertificates certificates, bool admitsOperators) :
    AuthorizationHandler<ControlRequirement>, IAuthorizationRequirement
{
    /// <summary>Who the clients are, until the certificates are read again. A chain takes a millisecond to check.</summary>
    private readonly ConditionalWeakTable<ITransportConnection, KnownPeer> _known = [];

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
        if (call.PeerCertificate is not { } certificate)
        {
            return "The client has no certificate";
        }

        // A gateway with a member's certificate must not lend its rights to the user whose token it passes on.
        if (call.User.Identity is not { IsAuthenticated: true, AuthenticationType: CertificateIdentity.Type })
        {
            return "The caller is known by a token, and only certificates count here";
        }

        var connection = ((ServerCall)((ServerCallContext)call).Call).Connection.Transport;
        var own = certificates as RpcCertificates;
        if (own?.FindLapse(connection) is { } lapse)
        {
            return lapse.Reason;
        }

        var version = own?.Version;
        if (!_known.TryGetValue(connection, out var peer) || peer.Version != version || peer.Verdict.Role < PeerRole.Operator)
        {
            peer = new KnownPeer(ConnectedPeers.Identify(certificates, connection, certificate), version);
            _known.AddOrUpdate(connection, peer);
        }

        return AdmitsOperators && peer.Verdict.Role == PeerRole.Operator ? null
            : certificates.AllowAnonymousCluster ? "Members of this cluster need no certificate, so a certificate doesn't show that the caller is one"
            : peer.Verdict.Refusal;
    }

    private sealed record KnownPeer(PeerVerdict Verdict, object? Version);
}
