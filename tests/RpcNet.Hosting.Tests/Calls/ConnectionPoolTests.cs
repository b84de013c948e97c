using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Client.Internal;
using RpcNet.Framing;
using RpcNet.Hosting.Tests.Calls.Slots;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Tcp;
using Message = RpcNet.Hosting.Tests.Calls.Support.Message;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>A channel adds connections while calls wait for streams, and closes the idle ones, on every engine.</summary>
public sealed class ConnectionPoolTests : IAsyncDisposable
{
    private const int SmallLimit = 4;
    private const int CallsWait = 1030;

    private static readonly TimeSpan Age = TimeSpan.FromSeconds(2);

    private readonly FakeTimeProvider _serverTime = new();
    private readonly FakeTimeProvider _clientTime = new();
    private readonly Stack<IAsyncDisposable> _owned = [];
    private readonly WarningLog _log = new();
    private readonly Exchange _exchange = new();
    private readonly SemaphoreSlim _ends = new(0);
    private ITransport _engine = new InMemoryNetwork().CreateTransport("host");
    private volatile bool _refusesConnections;
    private RpcServer _server = null!;
    private RpcListener _listener = null!;
    private RpcChannel _channel = null!;
    private IExchange _client = null!;

    [Theory]
    [InlineData("InMemory", RpcMethodKind.ServerStreaming)]
    [InlineData("InMemory", RpcMethodKind.ClientStreaming)]
    [InlineData("InMemory", RpcMethodKind.Bidirectional)]
    [TierData(Tier.CI, "Ngtcp2", RpcMethodKind.ServerStreaming)]
    [TierData(Tier.CI, "Tcp", RpcMethodKind.ClientStreaming)]
    [TierData(Tier.CI, "SystemNetQuic", RpcMethodKind.Bidirectional)]
    public async Task Streams_BeyondAConnection_StartAtOnceOnOthersThatCloseWhenIdle(string engine, RpcMethodKind kind)
    {
        UseEngine(engine);

        // The client's clock stands still, so the pool can't have waited for anything.
        var calls = await StartAsync(3 * SmallLimit, kind);

        Assert.Equal(3, _server.Connections);
        _ends.Release(3 * SmallLimit);
        await Eventually.Soon(calls);
        await AdvanceClientUntilAsync(() => _server.Connections == 0, step: TimeSpan.FromSeconds(1));
        await Eventually.Soon(_channel.CreateClient<IFeeds>().StoreAsync([]));
        Assert.Empty(_log.Ids);
    }

    [Fact]
    public async Task AddedConnection_BesideABusyOne_ClosesAndIsAddedAgain()
    {
        await StartAsync(SmallLimit);
        for (var round = 1; round <= 2; round++)
        {
            await Eventually.Soon(_channel.CreateClient<IFeeds>().StoreAsync(new byte[20_000]));
            Assert.Equal(2, _server.Connections);
            await AdvanceClientUntilAsync(() => _server.Connections == 1, step: TimeSpan.FromSeconds(1));
        }

        Assert.Equal(SmallLimit, _exchange.Running);
    }

    [Fact]
    public async Task Calls_WhileTheirConnectionClosesForIdleness_AllSucceed()
    {
        await StartAsync(count: 0);
        _exchange.OnCall = null;
        var kinds = Enum.GetValues<RpcMethodKind>();
        for (var i = 0; i < 100; i++)
        {
            var kind = kinds[i % kinds.Length];
            var connection = _channel.Connections.Single();
            await Eventually.Soon(Task.WhenAll(Task.Run(() => connection.StandDown(Faults.Idle)), Task.Run(() => BeginAsync(1, kind))));
            await Eventually.Soon(_channel.ConnectAsync());
        }

        Assert.Equal(100, _exchange.Started);
    }

    [Fact]
    public void Call_ThatWakesAfterItsDrainedConnectionHasClosed_GetsTheServersReason()
    {
        var status = new ConnectionStatus(new IPEndPoint(IPAddress.Loopback, 1), new Silence(_clientTime, static () => { }), default);
        status.GoAway(Faults.MaxAge);
        status.TryFail(new RpcFaultException(RpcStatusCode.Unavailable, "The channel was disposed."));

        Assert.EndsWith(Faults.MaxAge, status.CreateLostFault(error: null, mayHaveExecuted: false).Message);
    }

    [Fact]
    public async Task Streams_BesideEndlessOnesOnReplacedConnections_StartAtOnce()
    {
        await StartAsync(SmallLimit);

        for (var ages = 1; ages <= 3; ages++)
        {
            await AgeAsync();
            _ = BeginAsync(SmallLimit);
            await AssertStartedAsync((ages + 1) * SmallLimit);
        }
    }

    [Fact]
    public async Task WaitingStream_WhenConnectingWorksAgain_StartsAfterOneWarning()
    {
        await HoldNewStreamsAsync();
        _ = BeginAsync(1);
        await AwaitWarningAsync();
        await AssertStartedAsync(SmallLimit);

        _refusesConnections = false;

        await AdvanceClientUntilAsync(() => _exchange.Started > SmallLimit);
        Assert.Equal([CallsWait], _log.Ids);
    }

    [Fact]
    public async Task WaitingStreams_GetFreeStreamsInTheirOrder()
    {
        await HoldNewStreamsAsync();
        List<string> started = [];
        _exchange.Download = (request, _) =>
        {
            started.Add(request.Text);
            return AsyncEnumerable.Empty<Message>();
        };
        _exchange.OnCall = null;
        string[] names = ["a", "b", "c", "d", "e"];
        var calls = Task.WhenAll(names.Select(name => _client.DownloadAsync(new Message([], name)).ToListAsync().AsTask()));

        _ends.Release();

        await Eventually.Soon(calls);
        Assert.Equal(names, started.Where(names.Contains));
    }

    [Fact]
    public async Task WaitingStreams_ThatAreCancelledOrExpire_LeaveTheirPlaceToTheNext()
    {
        await HoldNewStreamsAsync();
        using var cancellation = new CancellationTokenSource();
        var cancelled = _client.CallAsync(RpcMethodKind.ServerStreaming, new([]), cancellation.Token);
        var expiring = _client.WithTimeout(TimeSpan.FromSeconds(1)).CallAsync(RpcMethodKind.ServerStreaming, new([]));
        _ = BeginAsync(1);
        await AssertStartedAsync(SmallLimit);

        await cancellation.CancelAsync();
        var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Eventually.Soon(cancelled));
        await AdvanceClientUntilAsync(() => expiring.IsCompleted);
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => expiring);

        Assert.Equal(cancellation.Token, error.CancellationToken);
        Assert.Equal((RpcStatusCode.DeadlineExceeded, false), (fault.Status, fault.MayHaveExecuted));
        _ends.Release();
        await AssertStartedAsync(SmallLimit + 1);
    }

    [Fact]
    public async Task WaitingStream_WhenTheChannelIsDisposed_Fails()
    {
        await HoldNewStreamsAsync();
        var call = BeginAsync(1);
        await AssertStartedAsync(SmallLimit);

        await Eventually.Soon(_channel.DisposeAsync());

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
    }

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
        {
            await owned.DisposeAsync();
        }

        _ends.Dispose();
    }

    private void UseEngine(string engine)
    {
        Assert.SkipWhen(engine == "Ngtcp2" && !Ngtcp2Transport.IsSupported, "libngtcp2 can't be loaded.");
        Assert.SkipWhen(engine == "SystemNetQuic" && !SystemNetQuicTransport.IsSupported, "libmsquic can't be loaded.");
        _engine = engine switch
        {
            "Ngtcp2" => new Ngtcp2Transport(),
            "SystemNetQuic" => new SystemNetQuicTransport(),
            "Tcp" => new TcpTransport { AllowTls12 = Needs.Tls12 },
            _ => _engine,
        };
    }

    /// <summary>Starts a server and streams that each run until the test ends one. Returns when they run.</summary>
    private async Task<Task> StartAsync(int count, RpcMethodKind kind = RpcMethodKind.ServerStreaming)
    {
        _exchange.OnCall = (_, token) => new(_ends.WaitAsync(token));
        await ServeAsync();
        var options = new RpcChannelOptions
        {
            Target = _listener.LocalEndPoint,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            IdleTimeout = Eventually.Limit,
        };
        var transport = new RefusingTransport(_engine, () => _refusesConnections);
        _channel = new RpcChannel(transport, options, new LoggerFactory([_log]), _clientTime);
        _owned.Push(_channel);
        _client = _channel.CreateClient<IExchange>();

        var calls = BeginAsync(count, kind);
        await AssertStartedAsync(count);
        return calls;
    }

    private async Task ServeAsync()
    {
        var options = new RpcServerOptions
        {
            MaxConnectionAge = Age,
            Limits = new RpcLimits { CallsPerConnection = SmallLimit },
        };
        var services = new RpcServiceMap().AddService<IExchange>(_exchange).AddService<IFeeds>(new Store());
        _server = new RpcServer(services, options, timeProvider: _serverTime);
        var tls = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server };
        _listener = await RpcListener.StartAsync(_engine, new IPEndPoint(IPAddress.Loopback, 0), tls, [_server], LimitStreams);
        _owned.Push(_listener);
    }

    /// <summary>As in a host, the transport allows only the limit's streams. Otherwise a backlog would wait at the server.</summary>
    private TransportListenerOptions LimitStreams(TransportListenerOptions options) => new()
    {
        EndPoint = options.EndPoint,
        Tls = options.Tls,
        ApplicationProtocols = options.ApplicationProtocols,
        DefaultStreamErrorCode = options.DefaultStreamErrorCode,
        DefaultCloseErrorCode = options.DefaultCloseErrorCode,
        IdleTimeout = Eventually.Limit,
        MaxInboundBidirectionalStreams = SmallLimit,
    };

    private Task<List<Message>[]> BeginAsync(int count, RpcMethodKind kind = RpcMethodKind.ServerStreaming) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(_ => _client.CallAsync(kind, new Message([]))));

    private async Task HoldNewStreamsAsync()
    {
        await StartAsync(SmallLimit);
        _refusesConnections = true;
    }

    /// <summary>Returns when the channel has a new connection.</summary>
    private async Task AgeAsync()
    {
        var before = _server.Connections;
        await Eventually.True(() =>
        {
            if (!_channel.IsReady || _server.Connections > before)
            {
                return true;
            }

            _serverTime.Advance(Age);
            return false;
        });
        await Eventually.Soon(_channel.ConnectAsync());
    }

    /// <summary>The unary call must never wait for streams. It also gives a surplus stream the time to arrive.</summary>
    private async Task AssertStartedAsync(int count)
    {
        await Eventually.True(() => _exchange.Started >= count);
        await Eventually.Soon(_channel.CreateClient<IFeeds>().StoreAsync([]));
        Assert.Equal(count, _exchange.Started);
    }

    private Task AwaitWarningAsync() => AdvanceClientUntilAsync(() => _log.Ids.Contains(CallsWait));

    private Task AdvanceClientUntilAsync(Func<bool> condition, TimeSpan? step = null) => Eventually.True(() =>
    {
        _clientTime.Advance(step ?? TimeSpan.FromMilliseconds(100));
        return condition();
    });

    private sealed class Store : IFeeds
    {
        public IAsyncEnumerable<int> FollowAsync(CancellationToken cancellationToken) => AsyncEnumerable.Empty<int>();

        public Task<int> StoreAsync(byte[] data) => Task.FromResult(data.Length);

        public Task<int> StoreInTurnAsync(byte[] data) => StoreAsync(data);
    }

    private sealed class RefusingTransport(ITransport engine, Func<bool> refuses) : ITransport
    {
        public string Name => engine.Name;

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
            engine.ListenAsync(options, cancellationToken);

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken) =>
            refuses()
                ? throw new TransportException(TransportError.ConnectionRefused, "It was refused.")
                : engine.ConnectAsync(options, cancellationToken);
    }
}
