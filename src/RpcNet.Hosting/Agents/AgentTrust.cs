using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting.Certificates;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Hosting.Agents;

/// <summary>How agents, their members and their callers know each other.</summary>
internal static class AgentTrust
{
    public const string Remedy = "Issue an agent's certificate with `rpcnet certs issue NAME --agent`. "
        + "One of your own authority must be for client authentication only";

    /// <summary>The certificate that an agent shows to members and to callers.</summary>
    public static TlsIdentity? GetIdentity(IRpcCertificates certificates) =>
        certificates.GetServerIdentity(null) is { } own && AgentName.Find(own.Certificate) is not null ? own : certificates.ClusterIdentity;

    /// <summary>Returns why a peer isn't the agent with a name, or null. Its member asks this, and so does each caller.</summary>
    /// <remarks>A certificate that all members share can take any node id, so it can take any agent's name too.</remarks>
    public static string? Refuse(PeerVerdict verdict, X509Certificate2 certificate, string name) => verdict.Role switch
    {
        PeerRole.Agent when AgentName.Find(certificate)!.Name is var own =>
            own == name ? null : $"the certificate is that of the agent '{own}', not '{name}'",
        PeerRole.Member when !StatesOtherRole(certificate) => null,
        PeerRole.Nobody => verdict.Reason,
        _ => $"the certificate '{certificate.Subject}' isn't that of one of this cluster's agents. {Remedy}",
    };

    /// <summary>Whether a certificate names its owner in a way that doesn't make it an agent.</summary>
    public static bool StatesOtherRole(X509Certificate2 certificate) => new CertificateNames(certificate) is { Agent: null } names
        && (names.Member is not null || names.IsOfKind("client") || names.IsOfKind("operator") || names.IsOfKind("agent"));

    /// <summary>A member's certificate seldom has the public name that agents dial, so one that names a node needs none.</summary>
    public static string? ValidateHub(IRpcCertificates certificates, PeerCertificateContext peer) =>
        MemberName.Find(peer.Certificate) is { } member
            ? certificates.ValidateMember(peer with { TargetId = member.NodeId.Value })
            : certificates.ValidateServer(peer);

    public static TransportConnectOptions CreateOptions(
        EndPoint hub, TlsClientOptions tls, RpcNetTransportOptions transport, MemoryBudget memory, IHostEnvironment? environment) => new()
        {
            EndPoint = hub,
            Tls = tls,
            ApplicationProtocols = [AgentProtocol.Alpn],
            HandshakeTimeout = AgentProtocol.AnswerTimeout,
            PauseTimeout = transport.GetPauseTimeout(environment),
            IdleTimeout = transport.IdleTimeout,
            KeepAliveInterval = transport.KeepAliveInterval,
            StreamReceiveWindow = transport.StreamReceiveWindow,
            ConnectionReceiveWindow = transport.ConnectionReceiveWindow,
            MaxInboundUnidirectionalStreams = 0,
            Memory = memory,
        };
}
