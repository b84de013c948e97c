using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Certificates whose chains nobody builds, since that would take most of a simulated day's time.</summary>
internal sealed class UncheckedCertificates : IRpcCertificates
{
    /// <summary>The client that has a certificate of its own, and the only name that no server's certificate is valid for.</summary>
    public const string Partner = "partner";

    private static readonly TlsIdentity PartnerIdentity = TestCertificates.Shared.IssueClient(Partner);

    public TlsIdentity? ClientIdentity => TestCertificates.Shared.Client;

    public TlsIdentity? ClusterIdentity => ClientIdentity;

    public bool AllowAnonymousCluster => false;

    public string? ClusterTargetHost => "localhost";

    public PeerCertificateValidator ValidateServer => static peer => peer.TargetHost == Partner ? "it isn't valid for partner" : null;

    public PeerCertificateValidator? ValidateClient => ValidateMember;

    public PeerCertificateValidator ValidateMember => static _ => null;

    public TlsIdentity? GetServerIdentity(string? serverName) => TestCertificates.Shared.Server;

    public TlsIdentity? GetClientIdentity(string client) => client == Partner ? PartnerIdentity : ClientIdentity;

    public ValueTask LoadAsync(bool serves, bool member, CancellationToken cancellationToken) => default;
}
