using System.Security.Cryptography.X509Certificates;
using RpcNet.Hosting;
using RpcNet.Transports;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>A server for anonymous callers. It trusts only its own certificate.</summary>
internal sealed class LoadCertificates(X509Certificate2 identity) : IRpcCertificates
{
    private readonly TlsIdentity _identity = new(identity);

    public TlsIdentity? ClientIdentity => null;

    public TlsIdentity? ClusterIdentity => null;

    public bool AllowAnonymousCluster => false;

    public string? ClusterTargetHost => null;

    public PeerCertificateValidator ValidateServer => CertificateValidators.CustomTrust(() => [identity]);

    public PeerCertificateValidator? ValidateClient => null;

    public PeerCertificateValidator ValidateMember => static _ => "this process has no cluster";

    public TlsIdentity? GetServerIdentity(string? serverName) => _identity;

    public ValueTask LoadAsync(bool serves, bool member, CancellationToken cancellationToken) => ValueTask.CompletedTask;
}
