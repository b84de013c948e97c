using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Client.Internal;
using RpcNet.Framing;
using RpcNet.Hosting.Tests.Calls.Slots;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Memory;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Tcp;
using Message = RpcNet.Hosting.Tests.Calls.Support.Message;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>Streams on a replaced connection count toward the limit of the next one, unless both sides have room.</summary>
public sealed class ReplacedConnectionTests : IAsyncDisposable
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
    private int _limit = SmallLimit;
    private volatile bool _isClientFull;
    private volatile bool _isServerFull;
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
    public async Task Backlog_OfAClientWithoutRoom_StartsOnlyAsOldStreamsEnd(string engine, RpcMethodKind kind)
    {
        UseEngine(engine);
        _isClientFull = true;
        var calls = await StartAsync(3 * SmallLimit, kind);

        await AgeAsync();
        await AwaitWarningAsync();
        await AssertStartedAsync(SmallLimit);
        await Eventually.Soon(_channel.CreateClient<IFeeds>().StoreAsync(new byte[20_000]));

        // Streams count on every old connection.
        _ends.Release();
        await Eventually.True(() => _exchange.Started > SmallLimit);
        await AgeAsync();
        await AssertStartedAsync(SmallLimit + 1);

        _ends.Release(3 * SmallLimit);
        await Eventually.Soon(calls);
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(true, "this process is short of memory")]
    [InlineData(false, "the server uses about half of its MaxConcurrentCalls or more, or is short of memory")]
    public async Task Stream_BeyondTheDefaultLimit_WaitsWithAWarning(bool isClientFull, string reason)
    {
        _limit = new RpcLimits().CallsPerConnection;
        _isClientFull = isClientFull;
        _isServerFull = !isClientFull;
        await StartAsync(_limit);
        await AgeAsync();

        _ = BeginAsync(1);

        await AwaitWarningAsync();
        Assert.Contains(_log.Texts, text => text.Contains(reason, StringComparison.Ordinal));
        await AssertStartedAsync(_limit);
    }

    [Fact]
    public async Task Backlog_AtAServerWithoutRoom_Waits()
    {
        _isServerFull = true;
        await StartAsync(2 * SmallLimit);

        await AgeAsync();

        await AwaitWarningAsync();
        await AssertStartedAsync(SmallLimit);
    }

    [Fact]
    public async Task Backlog_ThatWaitsThroughManyAges_LosesNoCall()
    {
        const int Waiting = 200;
        await HoldNewStreamsAsync();
        var calls = BeginAsync(Waiting);

        for (var ages = 0; ages < 10; ages++)
        {
            await AssertStartedAsync(SmallLimit);
            await AgeAsync();
        }

        _ends.Release(SmallLimit + Waiting);
        await Eventually.Soon(calls);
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
    public async Task Streams_BesideEndlessOnesWhileBothSidesHaveRoom_StartAtOnce()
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
    public async Task Streams_AtTheBusySuccessorOfAStoppingServer_StartAtOnce()
    {
        _isServerFull = true;
        await StartAsync(SmallLimit);
        await ReplaceServerAsync();

        _ = BeginAsync(SmallLimit);

        await AssertStartedAsync(2 * SmallLimit);
    }

    [Fact]
    public async Task WaitingStream_WhenTheOldConnectionCloses_Starts()
    {
        // These readers don't ask for another item, so their calls never notice the end.
        _isClientFull = true;
        await StartAsync(count: 0);
        _exchange.OnCall = null;
        _exchange.Download = static (request, _) => AsyncEnumerable.Repeat(request, int.MaxValue);
        for (var i = 0; i < SmallLimit; i++)
        {
            var reader = _client.DownloadAsync(CallKinds.OfSize(10_000)).GetAsyncEnumerator();
            _owned.Push(reader);
            await Eventually.Soon(reader.MoveNextAsync());
        }

        var oldListener = _listener;
        await ReplaceServerAsync();
        var call = BeginAsync(1, RpcMethodKind.ClientStreaming);
        await AssertStartedAsync(SmallLimit);

        await oldListener.DisposeAsync();

        await Eventually.Soon(call);
    }

    [Fact]
    public async Task WaitingStream_WhenMemoryBecomesFree_Starts()
    {
        await HoldNewStreamsAsync();
        _ = BeginAsync(1);
        await AwaitWarningAsync();
        await AssertStartedAsync(SmallLimit);

        _isClientFull = false;

        await AdvanceClientUntilAsync(() => _exchange.Started > SmallLimit);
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

    private static MemoryBudget CreateMemory(Func<bool> isFull) =>
        new(stated: null, new HeapRoom(limit: 192 << 20, () => isFull() ? 104 << 20 : 0));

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

    /// <summary>Starts a server and streams that each run until the test ends one. Returns when the connection has its share.</summary>
    private async Task<Task> StartAsync(int count, RpcMethodKind kind = RpcMethodKind.ServerStreaming)
    {
        _exchange.OnCall = (_, token) => new(_ends.WaitAsync(token));
        await ServeAsync();
        var options = new RpcChannelOptions
        {
            Target = _listener.LocalEndPoint,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            Memory = CreateMemory(() => _isClientFull),
            IdleTimeout = Eventually.Limit,
        };
        var transport = new LoadBalancer(_engine, () => _listener.LocalEndPoint);
        _channel = new RpcChannel(transport, options, new LoggerFactory([_log]), _clientTime);
        _owned.Push(_channel);
        _client = _channel.CreateClient<IExchange>();

        var calls = BeginAsync(count, kind);
        await AssertStartedAsync(Math.Min(count, _limit));
        return calls;
    }

    private async Task ServeAsync()
    {
        var options = new RpcServerOptions
        {
            MaxConnectionAge = Age,
            Limits = new RpcLimits { CallsPerConnection = _limit },
            Memory = CreateMemory(() => _isServerFull),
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
        MaxInboundBidirectionalStreams = _limit,
    };

    private Task<List<Message>[]> BeginAsync(int count, RpcMethodKind kind = RpcMethodKind.ServerStreaming) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(_ => _client.CallAsync(kind, new Message([]))));

    private async Task HoldNewStreamsAsync()
    {
        _isClientFull = true;
        await StartAsync(SmallLimit);
        await AgeAsync();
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

    private async Task ReplaceServerAsync()
    {
        // A channel backs off from a server that stops right after it has connected.
        _clientTime.Advance(TimeSpan.FromSeconds(1));
        var old = _server;
        await ServeAsync();
        _ = old.DrainAsync("it stops", TimeSpan.FromHours(1));
        await Eventually.True(() => !_channel.IsReady);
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

    private Task AdvanceClientUntilAsync(Func<bool> condition) => Eventually.True(() =>
    {
        _clientTime.Advance(TimeSpan.FromMilliseconds(100));
        return condition();
    });

    private sealed class Store : IFeeds
    {
        public IAsyncEnumerable<int> FollowAsync(CancellationToken cancellationToken) => AsyncEnumerable.Empty<int>();

        public Task<int> StoreAsync(byte[] data) => Task.FromResult(data.Length);

        public Task<int> StoreInTurnAsync(byte[] data) => StoreAsync(data);
    }

    /// <summary>Leads new connections to the newest server.</summary>
    private sealed class LoadBalancer(ITransport engine, Func<IPEndPoint> newest) : ITransport
    {
        public string Name => engine.Name;

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
            engine.ListenAsync(options, cancellationToken);

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken) =>
            engine.ConnectAsync(options.With(newest(), options.Tls), cancellationToken);
    }
}
