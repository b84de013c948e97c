using RpcNet.Hosting;
using RpcNet.Transports;

namespace RpcNet.Testing.Hosting;

/// <summary>Gives every host the same certificates, which all hosts trust.</summary>
internal sealed class TestRpcCertificates : IRpcCertificates
{
    /// <summary>The name in the certificates, whatever address a host has.</summary>
    public const string Name = "localhost";

    public TlsIdentity? ClientIdentity => TestCertificates.Shared.Client;

    public TlsIdentity? ClusterIdentity => TestCertificates.Shared.Client;

    public bool AllowAnonymousCluster => false;

    public string? ClusterTargetHost => Name;

    public PeerCertificateValidator ValidateServer { get; } =
        context => Validate(context with { TargetHost = context.TargetHost is null ? null : Name });

    public PeerCertificateValidator? ValidateClient => Validate;

    public PeerCertificateValidator ValidateMember => Validate;

    public TlsIdentity? GetServerIdentity(string? serverName) => TestCertificates.Shared.Server;

    public ValueTask LoadAsync(bool serves, bool member, CancellationToken cancellationToken) => default;

    /// <summary>Each pair of members connects, so building a chain each time would take much of a large test.</summary>
    private static string? Validate(PeerCertificateContext context)
    {
        var shared = TestCertificates.Shared;
        var expected = context.TargetHost is null ? shared.Client : shared.Server;
        var isExpected = context.Certificate.RawDataMemory.Span.SequenceEqual(expected.Certificate.RawDataMemory.Span);
        return isExpected && context.TargetHost is null or Name ? null : shared.Trust(context);
    }
}
