using System.Net;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Endpoints;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Handshakes that start and don't complete.</summary>
[Tier(Tier.CI)]
public sealed class Ngtcp2HandshakeTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task HalfOpen_MoreThanTheLimit_AreDroppedAndTimeOut()
    {
        const int Bound = 4;
        var engine = new Ngtcp2TransportOptions { MaxHalfOpenConnections = Bound, Retry = Ngtcp2RetryPolicy.Never };
        await using var pair = await Ngtcp2Pair.StartAsync(Listen(TimeSpan.FromSeconds(2)), engine);
        await using var proxy = new UdpFaultProxy(pair.Listener.LocalEndPoint);
        proxy.ToClient = new UdpFaults { Blackhole = true };
        var listener = (Listener)pair.Listener;
        using var cancel = new CancellationTokenSource();
        var connecting = Enumerable.Range(0, 20)
            .Select(_ => pair.Transport.ConnectAsync(Ngtcp2Pair.ConnectOptions(proxy.EndPoint), cancel.Token).AsTask()).ToList();

        var most = 0;
        using var limit = new CancellationTokenSource(s_limit);
        while (most < Bound || proxy.ToTargetStatistics.Received < 40)
        {
            most = Math.Max(most, listener.Handshakes.HalfOpen);
            await Task.Delay(1, limit.Token);
        }

        Assert.Equal(Bound, most);
        await cancel.CancelAsync();
        foreach (var connect in connecting)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connect);
        }

        await Eventually.True(() => listener.Handshakes.HalfOpen <= 0, limit.Token);

        var (client, server) = await pair.ConnectAsync().WaitAsync(s_limit);
        await Ngtcp2PacketTests.EchoAsync(client, server);
    }

    // The clients have answered a Retry, and the server's validator keeps their handshakes open.
    [Fact]
    public async Task HalfOpen_OfOneAddress_AreAtMostHalfOfTheLimit()
    {
        const int Bound = 4;
        using var release = new ManualResetEventSlim();
        var engine = new Ngtcp2TransportOptions { MaxHalfOpenConnections = Bound, Retry = Ngtcp2RetryPolicy.Always };
        await using var pair = await Ngtcp2Pair.StartAsync(
            Listen(s_limit, validate: _ =>
            {
                release.Wait(s_limit);
                return null;
            }),
            engine);
        await using var proxy = new UdpFaultProxy(pair.Listener.LocalEndPoint);
        var listener = (Listener)pair.Listener;
        var options = Ngtcp2Pair.ConnectOptions(proxy.EndPoint, TestCertificates.Shared.Client);
        var connecting = Enumerable.Range(0, 6).Select(_ => pair.Transport.ConnectAsync(options).AsTask()).ToList();
        var most = 0;
        using var limit = new CancellationTokenSource(s_limit);
        while (most < Bound / 2 || proxy.ToTargetStatistics.Received < 40)
        {
            most = Math.Max(most, listener.Handshakes.HalfOpen);
            await Task.Delay(1, limit.Token);
        }

        Assert.Equal(Bound / 2, most);
        release.Set();
        foreach (var connect in connecting)
        {
            await using var client = await connect.WaitAsync(s_limit);
        }
    }

    // The server restarts while it validates the client's certificate. The client has all keys by then.
    [Fact]
    public async Task Handshake_ServerRestartsDuringIt_StartsAgain()
    {
        var engine = new Ngtcp2TransportOptions { SecretKey = Enumerable.Range(0, 32).Select(i => (byte)i).ToArray() };
        using var judging = new SemaphoreSlim(0);
        using var release = new ManualResetEventSlim();
        var first = await Ngtcp2Pair.StartAsync(
            Listen(s_limit, validate: _ =>
            {
                judging.Release();
                release.Wait(s_limit);
                return null;
            }),
            engine);
        var address = first.Listener.LocalEndPoint;
        await using var path = new Conformance.ProxiedPath(address);
        var options = Ngtcp2Pair.ConnectOptions(path.EndPoint, TestCertificates.Shared.Client);

        // With these timeouts only the stateless reset makes the client start again within the test's time.
        var connecting = new Ngtcp2Transport().ConnectAsync(new TransportConnectOptions
        {
            ApplicationProtocols = options.ApplicationProtocols,
            EndPoint = options.EndPoint,
            Tls = options.Tls,
            HandshakeTimeout = TimeSpan.FromMinutes(2),
            IdleTimeout = TimeSpan.FromMinutes(2),
            KeepAliveInterval = TimeSpan.FromMilliseconds(100),
        }).AsTask();
        Assert.True(await judging.WaitAsync(s_limit));
        path.Cut();
        await first.DisposeAsync();
        release.Set();

        await using var second = await Ngtcp2Pair.StartAsync(
            Ngtcp2Pair.ListenerOptions(address, ClientCertificateMode.Required), engine);
        var accepting = second.Listener.AcceptAsync();

        // The first server's CONNECTION_CLOSE may still wait in the path's old socket.
        path.Rebind();
        path.Restore();

        await using var client = await connecting.WaitAsync(s_limit);
        await using var server = await accepting.AsTask().WaitAsync(s_limit);
        Assert.NotNull(server.RemoteCertificate);
        await Ngtcp2PacketTests.EchoAsync(client, server);
    }

    // The server's certificates take more datagrams than it may send before the client's address is validated.
    [Fact]
    public async Task Handshake_AddressUnproven_ServerSendsAtMostThreeTimesWhatItReceived()
    {
        var server = TestCertificates.Shared.Server;
        var lengthy = new TlsIdentity(server.Certificate, [.. Enumerable.Repeat(TestCertificates.Shared.Roots[0], 30)]);
        await using var pair = await Ngtcp2Pair.StartAsync(
            Ngtcp2Pair.ListenerOptions(identity: lengthy), new Ngtcp2TransportOptions { Retry = Ngtcp2RetryPolicy.Never });
        await using var proxy = new UdpFaultProxy(pair.Listener.LocalEndPoint);
        proxy.ToClient = new UdpFaults { Blackhole = true };
        using var cancel = new CancellationTokenSource();
        var connecting = pair.Transport.ConnectAsync(Ngtcp2Pair.ConnectOptions(proxy.EndPoint), cancel.Token).AsTask();
        using var limit = new CancellationTokenSource(s_limit);
        long answers, questions;
        do
        {
            await Task.Delay(1, limit.Token);
            answers = proxy.ToClientStatistics.Received;
            questions = proxy.ToTargetStatistics.Received;

            // All datagrams have 1,200 bytes: the minimum for a client's first ones, and the maximum before path MTU discovery.
            Assert.True(answers <= 3 * questions, $"{answers} datagrams for {questions}");
        }
        while (questions < 4);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
        Assert.True(answers >= 3, $"only {answers} answers: the limit was never reached");
    }

    private static TransportListenerOptions Listen(TimeSpan handshakeTimeout, PeerCertificateValidator? validate = null) => new()
    {
        ApplicationProtocols = [Ngtcp2Pair.Protocol],
        EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
        HandshakeTimeout = handshakeTimeout,
        Tls = new TlsServerOptions
        {
            SelectIdentity = _ => TestCertificates.Shared.Server,
            ClientCertificates = validate is null ? ClientCertificateMode.None : ClientCertificateMode.Required,
            ValidateClient = validate,
        },
    };
}
