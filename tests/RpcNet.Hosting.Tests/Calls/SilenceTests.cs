using System.Net;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>Outages on the real QUIC engines. UDP passes a proxy, and TCP passes a middlebox with the same port number.</summary>
[Tier(Tier.CI)]
public sealed class SilenceTests : IAsyncLifetime
{
    private const int Limit = 60_000;

    private static readonly string[] s_engines = ["Ngtcp2", "SystemNetQuic"];
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(1);
    private static readonly UdpFaults s_lost = new() { Blackhole = true };

    private readonly Stack<IAsyncDisposable> _owned = new();
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Exchange _exchange = new();
    private RpcServer _server = null!;
    private UdpFaultProxy _udp = null!;
    private Middlebox _tcp = null!;
    private RpcChannel _channel = null!;
    private NamingTransport _client = null!;

    public enum Direction { Both, ToServer, ToClient }

    public static IEnumerable<ITheoryDataRow> Outages => s_engines.SelectMany(static engine =>
        TestRun.Rows(new MatrixTheoryData<string, Direction, bool>([engine], Enum.GetValues<Direction>(), [false, true])));

    public static MatrixTheoryData<string, bool> Resets { get; } = new(s_engines, [false, true]);

    public static TheoryData<string> Engines { get; } = new(s_engines);

    private IExchange Client => _channel.CreateClient<IExchange>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(30) });

    private PeerWatch Watch => PeerWatch.Of(_client.Connections.First())!;

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        _release.TrySetResult();
        while (_owned.TryPop(out var owned))
        {
            await owned.DisposeAsync();
        }
    }

    /// <param name="isBulk">Whether both sides fill their congestion windows when the outage begins.</param>
    [Theory(Timeout = Limit)]
    [MemberData(nameof(Outages))]
    public async Task Outage_LongerThanTheIdleTimeout_FailsNoCall(string engine, Direction direction, bool isBulk)
    {
        Assert.SkipWhen(
            (engine, direction, isBulk) == ("SystemNetQuic", Direction.ToClient, true), "To msquic's server, this looks like a smaller MTU.");
        var calls = await StartAsync(engine, size: isBulk ? 300_000 : 10);
        _tcp.IsDown = true;
        _udp.ToTarget = direction == Direction.ToClient ? UdpFaults.None : s_lost;
        _udp.ToClient = direction == Direction.ToServer ? UdpFaults.None : s_lost;
        _release.SetResult();
        calls.Add(Client.CallAsync(RpcMethodKind.Unary, new Message(new byte[isBulk ? 300_000 : 10])));

        await Eventually.True(() => !_channel.IsReady);
        calls.Add(Client.CallAsync(RpcMethodKind.Unary, new Message([])));

        // The time itself is the subject: the limits of both sides must pass.
        await Task.Delay(1.5 * s_idleTimeout, TestContext.Current.CancellationToken);
        _udp.SetFaults(UdpFaults.None);
        await Task.WhenAll(calls);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Udp_BlockedWhileTcpWorks_SendsNewCallsByTcpAndKeepsTheOthers(string engine)
    {
        var calls = await StartAsync(engine, size: 10);
        _exchange.OnCall = null;
        _udp.SetFaults(s_lost);
        await Eventually.True(() => !_channel.IsReady);

        await Client.CallAsync(RpcMethodKind.Unary, new Message([]));

        _udp.SetFaults(UdpFaults.None);
        _release.SetResult();
        await Task.WhenAll(calls);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Resets))]
    public async Task Tether_ResetByAMiddlebox_CostsNothing(string engine, bool refusesNewOnes)
    {
        var calls = await StartAsync(engine, size: 10);
        _tcp.Refuses = refusesNewOnes;

        _tcp.ResetAll();
        await Eventually.True(() => _tcp.Arrived >= 2);
        await Eventually.True(() => refusesNewOnes ? Watch.IsInquiring : Watch.Tether!.IsAttached);
        await Eventually.True(() => !Watch.IsInquiring);

        calls.Add(Client.CallAsync(RpcMethodKind.Unary, new Message([])));
        _release.SetResult();
        await Task.WhenAll(calls);
        Assert.Single(_client.Connections);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task Tether_ResetAndRefusedWhileUdpIsSilent_EndsTheCalls(string engine)
    {
        var calls = await StartAsync(engine, size: 10);
        _udp.SetFaults(s_lost);
        _tcp.Refuses = true;

        _tcp.ResetAll();

        foreach (var call in calls)
        {
            Assert.Contains("has ended", (await Assert.ThrowsAsync<RpcFaultException>(() => call)).Message);
        }
    }

    /// <summary>The old tether stays open, as it does behind a firewall that has forgotten it.</summary>
    [Theory(Timeout = Limit)]
    [MemberData(nameof(Resets))]
    public async Task UdpPort_ClosedWhileNewTethersFail_EndsTheCalls(string engine, bool refusesNewOnes)
    {
        var calls = await StartAsync(engine, size: 10);
        _tcp.IsDown = !refusesNewOnes;
        _tcp.Refuses = refusesNewOnes;

        await _udp.DisposeAsync();

        foreach (var call in calls)
        {
            Assert.Contains("has ended", (await Assert.ThrowsAsync<RpcFaultException>(() => call)).Message);
        }
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Engines))]
    public async Task UdpPort_ClosedWhileTheServerAcceptsATether_KeepsTheCallsUntilThatEnds(string engine)
    {
        // An inquiry lasts a share of the idle timeout, which must be enough for a handshake on a busy machine.
        var calls = await StartAsync(engine, size: 10, idleTimeout: TimeSpan.FromSeconds(2.5));

        await _udp.DisposeAsync();
        await Eventually.True(() => Watch.IsSilent);
        Assert.DoesNotContain(calls, static call => call.IsCompleted);
        _tcp.IsDown = true;
        _tcp.ResetAll();

        foreach (var call in calls)
        {
            Assert.Contains("has ended", (await Assert.ThrowsAsync<RpcFaultException>(() => call)).Message);
        }
    }

    private static ITransport Create(string engine)
    {
        Assert.SkipUnless(engine == "Ngtcp2" ? Ngtcp2Transport.IsSupported : SystemNetQuicTransport.IsSupported, $"{engine} can't be loaded.");
        ITransport quic = engine == "Ngtcp2" ? new Ngtcp2Transport() : new SystemNetQuicTransport();
        return new QuicAndTcpTransport(quic, new TcpTransport { AllowTls12 = Needs.Tls12 });
    }

    /// <summary>Returns one running call of each kind. Their handlers answer when they're released.</summary>
    private async Task<List<Task>> StartAsync(string engine, int size, TimeSpan? idleTimeout = null)
    {
        _server = new RpcServer(new RpcServiceMap().AddService<IExchange>(_exchange), new RpcServerOptions());
        var tls = new TlsServerOptions
        {
            SelectIdentity = static _ => TestCertificates.Shared.Server,
            ClientCertificates = ClientCertificateMode.None,
        };
        var listener = Own(await RpcListener.StartAsync(Create(engine), new IPEndPoint(IPAddress.Loopback, 0), tls, [_server]));
        do
        {
            _udp = Own(new UdpFaultProxy(listener.LocalEndPoint));
            _tcp = Own(new Middlebox(listener.LocalEndPoint));
        }
        while (!_tcp.TryListen(_udp.EndPoint));

        _client = new NamingTransport(Create(engine), static _ => []);
        _channel = Own(new RpcChannel(_client, new RpcChannelOptions
        {
            Target = _udp.EndPoint,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            ConnectTimeout = TimeSpan.FromSeconds(20),
            IdleTimeout = idleTimeout ?? s_idleTimeout,
            KeepAliveInterval = 0.4 * s_idleTimeout,
        }));

        // TCP must not win the first connection, however slow the machine is.
        _tcp.CarriesOnlyTethers = true;
        await _channel.ConnectAsync(cancellationToken: TestContext.Current.CancellationToken);
        await Eventually.True(() => Watch.Tether!.IsAttached);
        _tcp.CarriesOnlyTethers = false;

        _exchange.OnCall = (_, token) => new ValueTask(_release.Task.WaitAsync(token));
        List<Task> calls = [.. Enum.GetValues<RpcMethodKind>().Select(kind => Client.CallAsync(kind, new Message(new byte[size])))];
        await Eventually.True(() => _exchange.Running == calls.Count);
        return calls;
    }

    private T Own<T>(T disposable)
        where T : IAsyncDisposable
    {
        _owned.Push(disposable);
        return disposable;
    }
}
