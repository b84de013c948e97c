using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Transports;

namespace RpcNet.Cli.Connections;

/// <summary>Presents the certificates of another source, or none, and accepts every server.</summary>
internal sealed class UncheckedCertificates(IRpcCertificates presented, bool isAnonymous) : IRpcCertificates, IAsyncDisposable
{
    public TlsIdentity? ClientIdentity => isAnonymous ? null : presented.ClientIdentity;

    public TlsIdentity? ClusterIdentity => presented.ClusterIdentity;

    public bool AllowAnonymousCluster => presented.AllowAnonymousCluster;

    public string? ClusterTargetHost => presented.ClusterTargetHost;

    public PeerCertificateValidator ValidateServer { get; } = static _ => null;

    public PeerCertificateValidator? ValidateClient => null;

    public PeerCertificateValidator ValidateMember => ValidateServer;

    /// <summary>Replaces the certificates of a host.</summary>
    public static void Replace(IServiceCollection services, bool isAnonymous)
    {
        var original = services.Single(static s => s.ServiceType == typeof(IRpcCertificates));
        services.Remove(original);
        services.AddSingleton<IRpcCertificates>(provider =>
            new UncheckedCertificates((IRpcCertificates)ActivatorUtilities.CreateInstance(provider, original.ImplementationType!), isAnonymous));
    }

    public TlsIdentity? GetServerIdentity(string? serverName) => presented.GetServerIdentity(serverName);

    public ValueTask LoadAsync(bool serves, bool member, CancellationToken cancellationToken) => presented.LoadAsync(serves, member, cancellationToken);

    public ValueTask DisposeAsync() => presented is IAsyncDisposable disposable ? disposable.DisposeAsync() : default;
}
