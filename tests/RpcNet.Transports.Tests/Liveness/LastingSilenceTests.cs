using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.Liveness;

/// <summary>Silence that doesn't end. Only the client's idle timeout is short enough to be noticed within a test.</summary>
[Tier(Tier.CI)]
public sealed class LastingSilenceTests : IConnectionHandler
{
    private static readonly TimeSpan s_long = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_pauseTimeout = TimeSpan.FromSeconds(2);
    private static readonly IPEndPoint s_anyPort = new(IPAddress.Loopback, 0);
    private static readonly TlsServerOptions s_tls = new()
    {
        SelectIdentity = static _ => TestCertificates.Shared.Server,
        ClientCertificates = ClientCertificateMode.None,
    };

    private readonly RpcServer _server = new(new RpcServiceMap(), new RpcServerOptions { PauseTimeout = s_pauseTimeout });
    private ITransportConnection _accepted = null!;
    private volatile bool _isClientLost;

    public static MatrixTheoryData<string, string> Engines { get; } = new(["Ngtcp2", "SystemNetQuic"], ["Ngtcp2", "SystemNetQuic"]);

    SslApplicationProtocol IConnectionHandler.ApplicationProtocol => RpcProtocol.Alpn;

    private static CancellationToken Limit => TestContext.Current.CancellationToken;

    Task IConnectionHandler.HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken) =>
        _server.HandleConnectionAsync(_accepted = connection, cancellationToken);

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Engines))]
    public async Task Udp_CutWhileTheTetherWorks_EndsTheConnection(string client, string server)
    {
        await using var listener = await ListenAsync(Create(server));
        await using var proxy = new UdpFaultProxy(listener.LocalEndPoint);
        await using var channel = await ConnectAsync(Create(client), proxy.EndPoint);
        await Eventually.True(() => PeerWatch.Of(_accepted)!.Tether!.IsAttached, Limit);
        await Eventually.True(() => PeerWatch.Of(_accepted)!.IdleTimeout < s_long, Limit);
        proxy.ToClient = proxy.ToTarget = new UdpFaults { LossRate = 1 };
        await AssertBothEndAsync(channel);
    }

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Engines))]
    public async Task Udp_CutWithoutATether_EndsTheConnection(string client, string server)
    {
        await using var listener = await ListenAsync(new QuicAndTcpTransport(Create(server), CreateTcp()));

        // It accepts connections and answers none, like a load balancer without a backend.
        await using var proxy = new UdpFaultProxy(listener.LocalEndPoint);
        using var balancer = new TcpListener(proxy.EndPoint);
        Assert.SkipWhen(Record.Exception(balancer.Start) is SocketException, "The TCP port of the proxy's number is in use.");
        await using var channel = await ConnectAsync(Create(client), proxy.EndPoint);
        await Eventually.True(() => PeerWatch.Of(_accepted)!.IdleTimeout < s_long, Limit);
        proxy.ToClient = proxy.ToTarget = new UdpFaults { LossRate = 1 };
        await AssertBothEndAsync(channel);
    }

    [Fact(Timeout = 60_000)]
    public async Task TcpProxy_ThatAcknowledgesAndRelaysNothing_EndsTheConnection()
    {
        await using var listener = await ListenAsync(CreateTcp());
        await using var proxy = new TcpFaultProxy(listener.LocalEndPoint);
        await using var channel = await ConnectAsync(CreateTcp(), proxy.EndPoint);
        proxy.Cut();
        await AssertBothEndAsync(channel);
    }

    [Fact(Timeout = 60_000)]
    public async Task Server_ThatKnowsNoPauses_GetsTheIdleTimeoutInASecondHandshake()
    {
        await using var listener = await Create("Ngtcp2").ListenAsync(CreateOptions(), Limit);
        var connecting = ConnectAsync(Create("Ngtcp2"), listener.LocalEndPoint);
        await using var first = await listener.AcceptAsync(Limit);
        await _server.HandleConnectionAsync(first, Limit);
        await using var second = await listener.AcceptAsync(Limit);
        var serving = _server.HandleConnectionAsync(second, Limit);
        await (await connecting).DisposeAsync();
        await serving;
        Assert.Equal(TimeSpan.FromSeconds(1.5), PeerWatch.Of(second)!.IdleTimeout);
    }

    [Fact(Timeout = 60_000)]
    public async Task Tether_WithAnUnknownToken_IsClosed()
    {
        await using var listener = await ListenAsync(CreateTcp());
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndPoint, Limit);
        await socket.SendAsync(Enumerable.Repeat(Tether.Greeting, Tether.HelloBytes).ToArray(), Limit);
        Assert.Equal(0, await socket.ReceiveAsync(new byte[1], Limit));
    }

    private static TcpTransport CreateTcp() => new() { AllowTls12 = Needs.Tls12 };

    private static ITransport Create(string engine)
    {
        Assert.SkipUnless(engine == "Ngtcp2" ? Ngtcp2Transport.IsSupported : SystemNetQuicTransport.IsSupported, $"{engine} can't be loaded.");
        return engine == "Ngtcp2" ? new Ngtcp2Transport() : new SystemNetQuicTransport();
    }

    private static TransportListenerOptions CreateOptions() =>
        new() { EndPoint = s_anyPort, Tls = s_tls, ApplicationProtocols = [RpcProtocol.Alpn], IdleTimeout = s_long };

    private async Task<RpcChannel> ConnectAsync(ITransport transport, IPEndPoint server)
    {
        var channel = new RpcChannel(transport, new RpcChannelOptions
        {
            Target = server,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            ConnectTimeout = TimeSpan.FromSeconds(30),
            IdleTimeout = TimeSpan.FromSeconds(1.5),
            KeepAliveInterval = TimeSpan.FromSeconds(0.3),
            PauseTimeout = s_pauseTimeout,
        });
        channel.StateChanged += (_, change) => _isClientLost |= change.State is RpcChannelState.Idle or RpcChannelState.TransientFailure;
        await channel.ConnectAsync(cancellationToken: Limit);
        return channel;
    }

    private Task<RpcListener> ListenAsync(ITransport transport) => RpcListener.StartAsync(transport, s_anyPort, s_tls, [this], static _ => CreateOptions());

    private async Task AssertBothEndAsync(RpcChannel channel)
    {
        // If the client gives up first, it closes its tether.
        Assert.Contains((await _accepted.Closed.WaitAsync(Limit)).Error, new[] { TransportError.ConnectionIdle, TransportError.ConnectionAborted });
        await Eventually.True(() => _isClientLost && !channel.IsReady, Limit);
    }
}
