using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using RpcNet.Testing;

namespace RpcNet.Transports.Tests.Tcp;

public sealed class OtherServerTests
{
    [Fact(Timeout = 30_000)]
    public async Task Connect_ToAWebServerWithoutTls_SaysThatItIsNoRpcNetServer()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var answering = AnswerAsync(server);

        var e = await Assert.ThrowsAsync<TransportException>(async () => await new TcpTransport { AllowTls12 = Needs.Tls12 }.ConnectAsync(
            new TransportConnectOptions
            {
                EndPoint = server.LocalEndpoint,
                ApplicationProtocols = [new SslApplicationProtocol("test")],
                Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            },
            TestContext.Current.CancellationToken));

        Assert.Equal(TransportError.ApplicationProtocolMismatch, e.Error);
        Assert.EndsWith("isn't an RpcNet server.", e.Message, StringComparison.Ordinal);
        await answering;
    }

    private static async Task AnswerAsync(TcpListener server)
    {
        using var client = await server.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        var stream = client.GetStream();
        Assert.NotEqual(0, await stream.ReadAsync(new byte[4096], TestContext.Current.CancellationToken));
        await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"u8.ToArray(), TestContext.Current.CancellationToken);
    }
}
