using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Registry;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Tests.WebSockets;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>A connection without calls sends few keep-alives, and that costs no call.</summary>
[Tier(Tier.CI)]
public sealed class RestTests : IAsyncDisposable
{
    private const int Limit = 60_000;

    private static readonly string[] s_engines = ["Ngtcp2", "SystemNetQuic", "Tcp", "WebSocket"];
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(1);

    private readonly Stack<IAsyncDisposable> _owned = new();
    private readonly RestClock _clientClock = new();
    private readonly RestClock _serverClock = new();
    private TimeSpan _idleTimeout = s_idleTimeout;
    private NamingTransport _transport = null!;
    private RpcChannel _channel = null!;

    public static TheoryData<string> Engines { get; } = new(s_engines);

    public static IEnumerable<ITheoryDataRow> Calls => s_engines.SelectMany(static engine =>
        TestRun.Rows(new MatrixTheoryData<string, RpcMethodKind>([engine], Enum.GetValues<RpcMethodKind>())));

    public static IEnumerable<ITheoryDataRow> ServerCountsAndKinds =>
        TestRun.Rows(new MatrixTheoryData<int, RpcMethodKind>([1, 2], Enum.GetValues<RpcMethodKind>()));

    public static IEnumerable<ITheoryDataRow> TcpCountsAndKinds =>
        TestRun.Rows(new MatrixTheoryData<string, int, RpcMethodKind>(["Tcp", "WebSocket"], [1, 2], Enum.GetValues<RpcMethodKind>()));

    public static MatrixTheoryData<string, bool> Sides { get; } = new(s_engines, [false, true]);

    private IExchange Client => _channel.CreateClient<IExchange>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(30) });

    private IEnumerable<PeerWatch> ClientWatches => _transport.Connections.Select(static c => PeerWatch.Of(c)!);

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
        {
            await owned.DisposeAsync();
        }
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Connection_WithoutCalls_ExpectsNoKeepAlivesAndStaysReady(string engine)
    {
        var server = await ConnectAsync(engine);
        await RestAsync(server);

        // The time itself is the subject. Without a rest, both sides would find each other silent.
        server.Path.Cut();
        await Task.Delay(2 * s_idleTimeout, TestContext.Current.CancellationToken);

        Assert.All(ClientWatches.Append(server.Watch), static watch => Assert.Equal(PeerState.Alive, watch.Status.State));
        Assert.True(_channel.IsReady);
        Assert.Single(_transport.Connections);
        server.Path.Restore();
        await Client.PingAsync();
    }

    [Theory(Timeout = Limit)]
    [InlineData("Ngtcp2")]
    [InlineData("SystemNetQuic")]
    public async Task Connection_WithoutCalls_SendsNothingForSecondsAndThenAKeepAlive(string engine)
    {
        var server = await ConnectAsync(engine);
        var path = (UdpPath)server.Path;
        await RestAsync(server);

        await WhenQuietAsync(path, 2 * s_idleTimeout);

        var packets = path.Packets;
        await Eventually.True(() => path.Packets > packets, TestContext.Current.CancellationToken);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Sides))]
    public async Task Side_ThatRestsAlone_IsNotSilentToTheOther(string engine, bool isServer)
    {
        var server = await ConnectAsync(engine);
        await (isServer ? _serverClock.RestAsync(server.Watch) : _clientClock.RestAsync(ClientWatches));
        var awake = isServer ? ClientWatches.Single() : server.Watch;

        await Task.Delay(2 * s_idleTimeout, TestContext.Current.CancellationToken);

        Assert.False(awake.IsSilent);
        Assert.Equal(TimeSpan.Zero, awake.Rest);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Calls))]
    public async Task Call_AfterARest_KeepsBothSidesAwakeWhileItIsOpen(string engine, RpcMethodKind kind)
    {
        var server = await ConnectAsync(engine);
        await RestAsync(server);
        var release = new TaskCompletionSource();
        server.Service.OnCall = (_, token) => new ValueTask(release.Task.WaitAsync(token));
        var call = Client.CallAsync(kind, new Message([]));
        await Eventually.True(() => server.Service.Running == 1);

        _clientClock.Pass(seconds: 100);
        _serverClock.Pass(seconds: 100);

        Assert.All(ClientWatches.Append(server.Watch), static watch => Assert.Equal(TimeSpan.Zero, watch.Rest));
        server.Path.Cut();
        await Eventually.True(() => !_channel.IsReady && server.Watch.IsSilent);
        server.Path.Restore();
        release.SetResult();
        await call;
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Calls_Every20Seconds_PreventARest(string engine)
    {
        var server = await ConnectAsync(engine);
        for (var i = 0; i < 5; i++)
        {
            await Client.PingAsync();
            _clientClock.Pass(seconds: 20);
            _serverClock.Pass(seconds: 20);

            Assert.All(ClientWatches.Append(server.Watch), static watch => Assert.Equal(TimeSpan.Zero, watch.Rest));
        }
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Calls))]
    public async Task Calls_AfterAServerHasGoneDuringARest_GoToTheOtherServerBeforeItCountsAsSilent(string engine, RpcMethodKind kind)
    {
        _idleTimeout = TimeSpan.FromSeconds(14);
        Server[] servers = [await ServeAsync(engine), await ServeAsync(engine)];
        await ConnectAsync(engine, servers);
        await RestAsync(servers);
        servers[0].Path.Cut();

        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => Client.CallAsync(kind, new Message([]))));

        Assert.Equal([1, 11], servers.Select(static s => s.Service.Started));
        Assert.DoesNotContain(ClientWatches, static watch => watch.IsSilent);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(TcpCountsAndKinds))]
    public async Task Call_AfterAFirewallHasForgottenARestingConnection_ConnectsAgainBeforeItCountsAsSilent(
        string engine, int count, RpcMethodKind kind)
    {
        _idleTimeout = TimeSpan.FromSeconds(14);
        Server[] servers = count == 1 ? [await ServeAsync(engine)] : [await ServeAsync(engine), await ServeAsync(engine)];
        await ConnectAsync(engine, servers);
        await RestAsync(servers);
        _transport.Route = path => servers.Single(s => s.Path.EndPoint.Equals(path)).Address;
        Array.ForEach(servers, static server => server.Path.Cut());

        await Client.CallAsync(kind, new Message([]));

        Assert.Equal(count + 1, servers.Sum(static s => s.Service.Started));
        Assert.DoesNotContain(ClientWatches, static watch => watch.IsSilent);
    }

    /// <summary>The handshakes of many clients would only slow a server that has paused.</summary>
    [Theory(Timeout = Limit)]
    [InlineData("Ngtcp2")]
    [InlineData("SystemNetQuic")]
    public async Task Call_WhoseAnswerByQuicIsLate_StartsNoHandshake(string engine)
    {
        _idleTimeout = TimeSpan.FromSeconds(14);
        var server = await ConnectAsync(engine);
        await RestAsync(server);
        var handshakes = 0;
        _transport.ConnectDelay = _ => Task.FromResult(Interlocked.Increment(ref handshakes));
        server.Path.Cut();

        var call = Client.PingAsync().AsTask();
        await Task.Delay(s_idleTimeout, TestContext.Current.CancellationToken);

        Assert.Equal(0, handshakes);
        server.Path.Restore();
        await call;
    }

    [Theory(Timeout = Limit)]
    [InlineData(null, 125)]
    [InlineData(30_000, 125)]
    [InlineData(200, 50)]
    public async Task Answer_AfterARest_IsLateSoonerForAShortTimeout(int? timeout, int patience)
    {
        await ConnectAsync("Tcp");
        var time = new FakeTimeProvider();
        using var rest = new ConnectionRest(_transport.Connections.Single(), startsCalls: true, static () => false, time);
        await Eventually.True(() =>
        {
            time.Advance(TimeSpan.FromSeconds(5));
            return ClientWatches.Single().Rest > TimeSpan.Zero;
        });
        await rest.Wake();
        time.Advance(time.GetElapsedTime(time.GetTimestamp(), rest.AnswerDueAt));

        Assert.Equal(patience, rest.AnswerLateIn(timeout * TimeSpan.FromMilliseconds(1)).TotalMilliseconds);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.Zero, rest.AnswerLateIn(timeout * TimeSpan.FromMilliseconds(1)));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Connection_ThatRests_KnowsItsRoundTrip(string engine)
    {
        await RestAsync(await ConnectAsync(engine));

        await Eventually.True(() => ClientWatches.Single().RoundTrip > TimeSpan.Zero, TestContext.Current.CancellationToken);
    }

    /// <summary>With too long a round trip, a call after a rest would skip the ping, and could go to a lost connection.</summary>
    [Fact(Timeout = Limit)]
    public async Task TlsHandshake_ThatWasSlow_LeavesNoLongRoundTrip()
    {
        var server = await ServeAsync("Tcp");
        server.Path.Cut();
        var connecting = ConnectAsync("Tcp", [server]);

        // The time itself is the subject.
        await Task.Delay(3 * s_idleTimeout, TestContext.Current.CancellationToken);
        server.Path.Restore();
        await connecting;

        await Eventually.True(() => ClientWatches.Single().RoundTrip is { Ticks: > 0 } measured && measured < s_idleTimeout);
    }

    [Theory(Timeout = Limit)]
    [InlineData("Tcp")]
    [InlineData("WebSocket")]
    public async Task Path_ThatBecomesFastDuringARest_LeavesNoLongRoundTrip(string engine)
    {
        _idleTimeout = TimeSpan.FromSeconds(2.5);
        var roundTrip = TimeSpan.FromSeconds(0.6);
        var server = await ServeAsync(engine);
        var path = Own(new SlowTcpPath(server.Address, roundTrip / 2));
        _transport = new NamingTransport(Create(engine), static _ => []);
        _channel = CreateChannel(_transport, path.EndPoint);
        await Client.PingAsync();
        var watch = ClientWatches.Single();
        await Eventually.True(() => watch.RoundTrip >= roundTrip);
        await RestAsync(server);

        // The time itself is the subject: the call finds a keep-alive due.
        await Task.Delay(_idleTimeout, TestContext.Current.CancellationToken);
        path.EndDelay();
        await Client.PingAsync();

        await Eventually.True(() => watch.RoundTrip < roundTrip);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(ServerCountsAndKinds))]
    public async Task Call_WithoutTheTimeForAPing_IsSentAtOnce(int count, RpcMethodKind kind)
    {
        _idleTimeout = TimeSpan.FromSeconds(14);
        Server[] servers = count == 1 ? [await ServeAsync("Ngtcp2")] : [await ServeAsync("Ngtcp2"), await ServeAsync("Ngtcp2")];
        Array.ForEach(servers, static server => ((UdpPath)server.Path).Delay(TimeSpan.FromMilliseconds(150)));
        await ConnectAsync("Ngtcp2", servers);
        await RestAsync(servers);
        await Eventually.True(() => ClientWatches.All(static watch => watch.RoundTrip > TimeSpan.Zero));
        Array.ForEach(servers, static server => server.Path.Cut());

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => Client.WithTimeout(s_idleTimeout).CallAsync(kind, new Message([])));

        Assert.Equal((RpcStatusCode.DeadlineExceeded, true), (fault.Status, fault.MayHaveExecuted));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Calls))]
    public async Task Call_ToTheOnlyServerThatHasGoneDuringARest_IsNotSent(string engine, RpcMethodKind kind)
    {
        _idleTimeout = TimeSpan.FromSeconds(4);
        var server = await ConnectAsync(engine);
        await RestAsync(server);
        var watch = ClientWatches.Single();
        await Eventually.True(() => server.Path is TcpPath || watch.RoundTrip > TimeSpan.Zero);
        var client = Client.WithTimeout(s_idleTimeout + (20 * watch.RoundTrip));
        server.Path.Cut();

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => client.CallAsync(kind, new Message([])));
        var waiting = Client.CallAsync(kind, new Message([]));
        await Eventually.True(() => !_channel.IsReady);
        server.Path.Restore();
        await waiting;

        Assert.Equal((RpcStatusCode.DeadlineExceeded, false), (fault.Status, fault.MayHaveExecuted));
        Assert.Equal(2, server.Service.Started);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Call_ThatWaitsForARestingServer_EndsWithItsTokenOrItsChannel(string engine)
    {
        var server = await ConnectAsync(engine);
        await RestAsync(server);
        server.Path.Cut();
        using var cancellation = new CancellationTokenSource();
        var cancelled = Client.PingAsync(cancellation.Token).AsTask();
        var orphaned = Client.PingAsync().AsTask();

        await cancellation.CancelAsync();
        Assert.Equal(cancellation.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled)).CancellationToken);
        await _channel.DisposeAsync();

        Assert.False((await Assert.ThrowsAsync<RpcFaultException>(() => orphaned)).MayHaveExecuted);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Drain_OfARestingConnection_WakesIt(string engine)
    {
        var server = await ConnectAsync(engine);
        await RestAsync(server);
        server.Path.Cut();

        var draining = server.Rpc.DrainAsync("stopping", TimeSpan.FromSeconds(30));

        await Eventually.True(() => server.Watch.Rest == TimeSpan.Zero);
        Assert.True(await draining);
    }

    /// <summary>A full server gives the place of a silent client to a new one, so it must know who is silent.</summary>
    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Server_WhileItIsFull_KeepsItsConnectionsAwake(string engine)
    {
        // One address can have half of the places.
        var server = await ServeAsync(engine, maxConnections: 4);
        await ConnectAsync(engine, [server]);
        await RestAsync(server);

        var second = CreateChannel(Create(engine), server.Address);
        await second.ConnectAsync(waitForReady: true, TestContext.Current.CancellationToken);

        await Eventually.True(() => server.Watch.Rest == TimeSpan.Zero);
        _serverClock.Pass(seconds: 100);
        Assert.Equal(TimeSpan.Zero, server.Watch.Rest);
        await Task.Delay(2 * s_idleTimeout, TestContext.Current.CancellationToken);
        Assert.False(server.Watch.IsSilent);

        await second.DisposeAsync();
        await Eventually.True(() =>
        {
            _serverClock.Pass(seconds: 5);
            return server.Watch.Rest > TimeSpan.Zero;
        });
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Call_AfterARestThatTheServerAnswers_KeepsTheConnection(string engine)
    {
        await RestAsync(await ConnectAsync(engine));

        // A busy machine can make the answer late. The call must still not need a new connection.
        _transport.ConnectDelay = static token => Task.Delay(Timeout.InfiniteTimeSpan, token);
        await Client.PingAsync();

        Assert.False(Assert.Single(_transport.Connections).Closed.IsCompleted);
    }

    /// <summary>Nobody can reach an agent until it has noticed that its hub is gone, and its callers wait only 5 s for that.</summary>
    [Theory(Timeout = Limit)]
    [InlineData("Ngtcp2")]
    [InlineData("SystemNetQuic")]
    [InlineData("Tcp")]
    public async Task AgentAndHub_WithoutCallers_DoNotRest(string engine)
    {
        var transport = new NamingTransport(Create(engine), static _ => []);
        var agentTransport = new AgentTransport(transport, _serverClock);
        var tls = new TlsServerOptions
        {
            SelectIdentity = static _ => TestCertificates.Shared.Server,
            ClientCertificates = ClientCertificateMode.Requested,
            ValidateClient = TestCertificates.Shared.Trust,
        };
        var agent = new Server(TimeProvider.System);
        Own(await RpcListener.StartAsync(agentTransport, new IPEndPoint(IPAddress.Loopback, 0), tls, [agent]));
        PeerWatch[] watches = [PeerWatch.Of(transport.Connections.Single())!, PeerWatch.Of(agentTransport.AtHub.Single())!];

        _serverClock.Pass(seconds: 100);

        Assert.All(watches, static watch => Assert.Equal(TimeSpan.Zero, watch.Rest));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Client_WithAStatedKeepAliveInterval_DoesNotRest(string engine)
    {
        await ConnectAsync(engine, [await ServeAsync(engine)], 0.4 * s_idleTimeout);

        _clientClock.Pass(seconds: 100);

        Assert.Equal(TimeSpan.Zero, ClientWatches.Single().Rest);
    }

    [Fact(Timeout = Limit)]
    public async Task TcpServer_WhoseClientSendsNoPings_DoesNotRest()
    {
        var server = await ServeAsync("Tcp");
        await ConnectAsync("Tcp", [server], Timeout.InfiniteTimeSpan);

        _clientClock.Pass(seconds: 100);
        _serverClock.Pass(seconds: 100);

        Assert.All(ClientWatches.Append(server.Watch), static watch => Assert.Equal(TimeSpan.Zero, watch.Rest));
    }

    private static ITransport Create(string engine)
    {
        Assert.SkipWhen(engine == "Ngtcp2" && !Ngtcp2Transport.IsSupported, "ngtcp2 can't be loaded.");
        Assert.SkipWhen(engine == "SystemNetQuic" && !SystemNetQuicTransport.IsSupported, "msquic can't be loaded.");
        return engine switch
        {
            "Ngtcp2" => new Ngtcp2Transport(),
            "SystemNetQuic" => new SystemNetQuicTransport(),
            "Tcp" => new TcpTransport { AllowTls12 = Needs.Tls12 },
            _ => new WebSocketTransport(HttpProtocols.Http1),
        };
    }

    private static Task WhenQuietAsync(UdpPath path, TimeSpan duration) => Eventually.True(
        async () =>
        {
            var packets = path.Packets;
            await Task.Delay(duration);
            return path.Packets == packets;
        },
        static () => "a time without packets");

    private async Task RestAsync(params Server[] servers)
    {
        // The test skips the time in which the packets of the first call, and those that begin the rest, are acknowledged.
        await SettleAsync();
        await _clientClock.RestAsync(ClientWatches);
        await _serverClock.RestAsync(servers.Select(static s => s.Watch));
        await SettleAsync();

        Task SettleAsync() =>
            Task.WhenAll(servers.Select(static s => s.Path).OfType<UdpPath>().Select(static p => WhenQuietAsync(p, s_idleTimeout / 10)));
    }

    private async Task<Server> ServeAsync(string engine, int? maxConnections = null)
    {
        var server = new Server(_serverClock, maxConnections);
        var tls = new TlsServerOptions
        {
            SelectIdentity = static _ => TestCertificates.Shared.Server,
            ClientCertificates = ClientCertificateMode.None,
        };
        var address = new IPEndPoint(IPAddress.Loopback, 0);
        var listener = Own(await RpcListener.StartAsync(Create(engine), address, tls, [server], WithIdleTimeout));
        server.Address = listener.LocalEndPoint;
        server.Path = Own<BreakablePath>(
            engine is "Tcp" or "WebSocket" ? new TcpPath(listener.LocalEndPoint) : new UdpPath(listener.LocalEndPoint));
        return server;
    }

    /// <summary>The smaller idle timeout of both sides applies, so the server needs the test's too.</summary>
    private TransportListenerOptions WithIdleTimeout(TransportListenerOptions options) => new()
    {
        EndPoint = options.EndPoint,
        Tls = options.Tls,
        ApplicationProtocols = options.ApplicationProtocols,
        DefaultStreamErrorCode = options.DefaultStreamErrorCode,
        DefaultCloseErrorCode = options.DefaultCloseErrorCode,
        MaxInboundBidirectionalStreams = options.MaxInboundBidirectionalStreams,
        IdleTimeout = _idleTimeout,
        KeepAliveInterval = 0.4 * _idleTimeout,
    };

    private async Task<Server> ConnectAsync(string engine)
    {
        var server = await ServeAsync(engine);
        await ConnectAsync(engine, [server]);
        return server;
    }

    private async Task ConnectAsync(string engine, Server[] servers, TimeSpan? keepAliveInterval = null)
    {
        _transport = new NamingTransport(Create(engine), static _ => []);
        _channel = CreateChannel(_transport, servers is [var only] ? only.Path.EndPoint : await ListAsync(servers), keepAliveInterval);
        await _channel.ConnectAsync(waitForReady: true, TestContext.Current.CancellationToken);
        await _channel.CallAllAsync<IExchange, Message>(static (client, token) => client.AskAsync(new Message([]), token));
        Assert.All(servers, static server => Assert.Equal(1, server.Service.Started));
    }

    private RpcChannel CreateChannel(ITransport transport, RpcTarget target, TimeSpan? keepAliveInterval = null)
    {
        var options = new RpcChannelOptions
        {
            Target = target,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            ConnectTimeout = TimeSpan.FromSeconds(20),
            IdleTimeout = _idleTimeout,
            DefaultKeepAliveInterval = 0.4 * _idleTimeout,
            StatedKeepAliveInterval = keepAliveInterval,
            Balancing = new() { Strategy = Balancing.LoadBalancingStrategy.RoundRobin },
        };
        return Own(new RpcChannel(transport, options, timeProvider: _clientClock));
    }

    private async Task<RpcTarget> ListAsync(Server[] servers)
    {
        var membership = new FakeMembership();
        foreach (var address in servers.Select(static s => s.Path.EndPoint))
        {
            membership.Join(FakeMembership.Member($"worker-{address.Port}", address.Port, "role=worker") with { Address = address });
        }

        var registry = Own(new WorkerRegistry(membership));
        await registry.StartAsync();
        return registry.Target();
    }

    private T Own<T>(T disposable)
        where T : IAsyncDisposable
    {
        _owned.Push(disposable);
        return disposable;
    }

    private sealed class Server : IConnectionHandler
    {
        private readonly ConcurrentQueue<ITransportConnection> _connections = new();

        public Server(TimeProvider time, int? maxConnections = null)
        {
            var options = new RpcServerOptions { MaxConnections = maxConnections };
            Rpc = new RpcServer(new RpcServiceMap().AddService<IExchange>(Service), options, loggerFactory: null, time);
        }

        public Exchange Service { get; } = new();

        public RpcServer Rpc { get; }

        public IPEndPoint Address { get; set; } = null!;

        public BreakablePath Path { get; set; } = null!;

        public PeerWatch Watch => PeerWatch.Of(_connections.First())!;

        public SslApplicationProtocol ApplicationProtocol => RpcProtocol.Alpn;

        public Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken)
        {
            _connections.Enqueue(connection);
            return Rpc.HandleConnectionAsync(connection, cancellationToken);
        }
    }
}
