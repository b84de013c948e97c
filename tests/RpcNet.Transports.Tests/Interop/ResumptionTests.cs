using System.Net;
using System.Net.Security;
using RpcNet.Testing;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.Interop;

/// <summary>A client over quic-go that returns with a session ticket. Only the ngtcp2 engine issues any.</summary>
[Tier(Tier.CI)]
public sealed class ResumptionTests(CertificateFiles files) : IClassFixture<CertificateFiles>
{
    private static readonly SslApplicationProtocol s_alpn = new("rpcnet-resume/1");
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Listener_ClientReturnsWithATicket_SessionIsResumed()
    {
        Assert.SkipWhen(Ngtcp2Transport.UnsupportedReason is not null, Ngtcp2Transport.UnsupportedReason ?? "");
        await using var listener = await new Ngtcp2Transport().ListenAsync(new TransportListenerOptions
        {
            EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
            ApplicationProtocols = [s_alpn],
            IdleTimeout = s_limit,
            HandshakeTimeout = s_limit,
            Tls = new TlsServerOptions { SelectIdentity = _ => TestCertificates.Shared.Server },
        });
        await using var peer = PeerProcess.StartGo(
            "echo", ["resume", $"127.0.0.1:{listener.LocalEndPoint.Port}", files.Roots, s_alpn.ToString(), "1000", "100000"]);
        await using (var first = await listener.AcceptAsync().AsTask().WaitAsync(s_limit))
        {
            await peer.ExpectLineAsync("ticket");
            await first.Closed.WaitAsync(s_limit);
        }

        await peer.WriteLineAsync("go on");
        await using var second = await listener.AcceptAsync().AsTask().WaitAsync(s_limit);
        await EchoOneAsync(second).WaitAsync(s_limit);
        await EchoOneAsync(second).WaitAsync(s_limit);

        var (code, output) = await peer.ReadToEndAsync();
        Assert.Equal("echo 1000 true\necho 100000 true\nresumed true\n", output);
        Assert.Equal(0, code);
    }

    private static async Task EchoOneAsync(ITransportConnection connection)
    {
        await using var stream = await connection.AcceptStreamAsync();
        using var all = new MemoryStream();
        var buffer = new byte[64 << 10];
        while (await stream.ReadAsync(buffer) is var read and > 0)
        {
            all.Write(buffer, 0, read);
        }

        await stream.WriteAsync(all.ToArray(), endStream: true);
    }
}
