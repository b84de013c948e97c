using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Cli.Tests;

/// <summary>A server over TCP without a host, which may have any certificate and protocol.</summary>
internal sealed class PlainServer : IAsyncDisposable
{
    private readonly RpcListener _listener;

    private PlainServer(RpcListener listener) => _listener = listener;

    public int Port => _listener.LocalEndPoint.Port;

    public string Address => $"127.0.0.1:{Port}";

    /// <param name="services">The services.</param>
    /// <param name="certificate">Creates a certificate; null for one that's valid now.</param>
    /// <param name="handler">Handles another protocol; null for calls.</param>
    public static async Task<PlainServer> StartAsync(RpcServiceMap services, X509Certificate2? certificate = null, IConnectionHandler? handler = null)
    {
        var identity = new TlsIdentity(certificate ?? CreateCertificate(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90)));
        return new PlainServer(await RpcListener.StartAsync(
            new TcpTransport { AllowTls12 = Needs.Tls12 },
            new IPEndPoint(IPAddress.Loopback, 0),
            new TlsServerOptions { SelectIdentity = _ => identity, ClientCertificates = ClientCertificateMode.None },
            [handler ?? new RpcServer(services, new RpcServerOptions())],
            cancellationToken: TestContext.Current.CancellationToken));
    }

    /// <summary>Creates a certificate for localhost that it has signed itself.</summary>
    public static X509Certificate2 CreateCertificate(DateTimeOffset from, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=plain", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        return X509CertificateLoader.LoadPkcs12(request.CreateSelfSigned(from, until).Export(X509ContentType.Pfx), null, X509KeyStorageFlags.Exportable);
    }

    public ValueTask DisposeAsync() => _listener.DisposeAsync();
}
