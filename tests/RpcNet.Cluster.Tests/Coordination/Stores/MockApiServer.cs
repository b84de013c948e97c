using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>Stands in for the API server of Kubernetes. By default, it answers each request with one Lease.</summary>
internal sealed class MockApiServer : IAsyncDisposable
{
    public static readonly string Lease = Respond(200, """
        {
          "metadata": { "annotations": { "rpcnet/fencing-number": "9223372036854775798", "rpcnet/version": "1" } },
          "spec": { "holderIdentity": "a/1", "leaseDurationSeconds": 10 }
        }
        """);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Task> _connections = new();
    private readonly X509Certificate2 _certificate;
    private readonly Task _accepting;

    public MockApiServer()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=mock", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        _certificate = X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public IPEndPoint Address => (IPEndPoint)_listener.LocalEndpoint;

    /// <summary>Whether the server accepts HTTP/2, and then says nothing.</summary>
    public bool HasSilentHttp2 { get; init; }

    public string AcceptedToken { get; set; } = "admin-token";

    /// <summary>Returns the response for an HTTP method.</summary>
    public Func<string, string> Answer { get; set; } = static _ => Lease;

    public static string Respond(int status, string body = "{}") =>
        $"HTTP/1.1 {status} Status\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _certificate.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _connections.Enqueue(ServeAsync(await _listener.AcceptSocketAsync(_stop.Token)));
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificate = _certificate,
            ApplicationProtocols = HasSilentHttp2 ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] : null,
        };
        await tls.AuthenticateAsServerAsync(options, _stop.Token);
        var isSilent = tls.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;
        await Task.Delay(isSilent ? Timeout.Infinite : 0, _stop.Token);
        using var reader = new StreamReader(tls, Encoding.Latin1);
        while (await reader.ReadLineAsync(_stop.Token) is { } request)
        {
            var headers = new WebHeaderCollection();
            while (await reader.ReadLineAsync(_stop.Token) is { Length: > 0 } header)
            {
                headers.Add(header);
            }

            if (headers["Content-Length"] is { } length)
            {
                await reader.ReadBlockAsync(new char[int.Parse(length, CultureInfo.InvariantCulture)], _stop.Token);
            }

            var isKnown = headers["Authorization"] == $"Bearer {AcceptedToken}";
            var response = isKnown ? Answer(request.Split(' ')[0]) : Respond(401);
            await tls.WriteAsync(Encoding.Latin1.GetBytes(response), _stop.Token);
        }
    }
}
