using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Testing;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.QuicAndTcp;

public sealed class TranslationMemoryTests
{
    private static readonly IPEndPoint s_service = IPEndPoint.Parse("10.96.0.1:16000");

    private static CancellationToken Limit => TestContext.Current.CancellationToken;

    [Fact(Timeout = 60_000)]
    public async Task TranslatedAddress_WhoseTcpStopsWorking_BeginsWithQuicAgain()
    {
        var protocol = new SslApplicationProtocol("test");
        var tls = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server, ClientCertificates = ClientCertificateMode.None };
        var engine = new TcpTransport { AllowTls12 = Needs.Tls12 };
        await using var listener = await engine.ListenAsync(
            new() { EndPoint = new(IPAddress.Loopback, 0), ApplicationProtocols = [protocol], Tls = tls }, Limit);
        var (quic, tcp) = (new Service(engine, listener.LocalEndPoint), new Service(engine, listener.LocalEndPoint));
        var transport = new QuicAndTcpTransport(quic, tcp, time: new FakeTimeProvider());
        var options = new TransportConnectOptions
        {
            EndPoint = s_service,
            ApplicationProtocols = [protocol],
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            AvoidsTranslation = true,
        };

        Assert.Equal((1, 1), await ConnectAsync(refusing: quic));
        Assert.Equal((1, 2), await ConnectAsync(refusing: null));
        Assert.Equal((2, 3), await ConnectAsync(refusing: tcp));
        Assert.Equal((3, 3), await ConnectAsync(refusing: tcp));

        async Task<(int Quic, int Tcp)> ConnectAsync(Service? refusing)
        {
            (quic.Refuses, tcp.Refuses) = (refusing == quic, refusing == tcp);
            await using var connection = await transport.ConnectAsync(options, Limit);
            return (quic.Dials, tcp.Dials);
        }
    }

    /// <summary>Leads the private address to a listener on the loopback.</summary>
    private sealed class Service(TcpTransport engine, IPEndPoint server) : ITransport
    {
        public string Name => "Service";

        public bool Refuses { get; set; }

        public int Dials { get; private set; }

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default)
        {
            Dials++;
            return Refuses
                ? throw new TransportException(TransportError.ConnectionRefused, "refused")
                : engine.ConnectAsync(OpenAsync, options, cancellationToken);
        }

        private async Task<Carrier> OpenAsync(CancellationToken cancellationToken)
        {
            var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(server, cancellationToken);
            return new Translated(socket);
        }
    }

    private sealed class Translated(Socket socket)
        : Carrier(new NetworkStream(socket, ownsSocket: true), (IPEndPoint)socket.LocalEndPoint!, s_service, TransportPath.Tcp)
    {
        public override ValueTask EndWritesAsync() => default;
    }
}
