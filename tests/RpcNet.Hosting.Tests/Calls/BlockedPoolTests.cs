using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Stalls;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>A deadline doesn't need the thread pool, whatever the call is waiting for.</summary>
[CollectionDefinition(nameof(BlockedPoolTests), DisableParallelization = true)]
[Collection(nameof(BlockedPoolTests))]
[Tier(Tier.CI)]
public sealed class BlockedPoolTests : IAsyncDisposable
{
    private static readonly RpcCallOptions Brief = new() { Timeout = TimeSpan.FromSeconds(1), WaitForReady = true };

    private readonly ConcurrentStack<IAsyncDisposable> _owned = new();
    private readonly Exchange _exchange = new();
    private ITransport _transport = null!;
    private IPEndPoint _server = null!;

    public static TheoryData<string> Engines { get; } = new("Ngtcp2", "Tcp", "SystemNetQuic");

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Calls_ThePoolIsBlocked_EndAtTheirDeadline(string engine)
    {
        Dictionary<string, IExchange> clients = [];
        foreach (var target in Enum.GetValues<TargetKind>())
        {
            await (target is TargetKind.Address or TargetKind.Agents ? ServeAsync(engine, target == TargetKind.Agents) : Task.CompletedTask);
            foreach (var state in new[] { "new", "connected", "filtered", "hedged", "full" })
            {
                clients[$"{target}, {state}"] = await CreateClientAsync(target, state);
            }
        }

        _exchange.OnCall = static (_, token) => new ValueTask(Task.Delay(Timeout.Infinite, token));
        using var pool = new BlockedPool();
        var calls = clients.SelectMany(static c => Start(c.Value).Select((call, i) => (Name: $"{c.Key}, call {i}", Task: call))).ToList();

        var haveEnded = pool.WaitFor(() => calls.TrueForAll(static c => c.Task.IsCompleted));

        Assert.True(haveEnded, string.Join("; ", calls.Where(static c => !c.Task.IsCompleted).Select(static c => c.Name)));
        Assert.All(calls, static c =>
            Assert.Equal(RpcStatusCode.DeadlineExceeded, Assert.IsType<RpcFaultException>(c.Task.Exception?.InnerException).Status));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Calls_ThatEndedWhileThePoolWasBlocked_NeverStart(string engine)
    {
        await ServeAsync(engine);
        var client = await CreateClientAsync(TargetKind.Address, "connected");
        var starts = 0;
        using (var pool = new BlockedPool())
        {
            var calls = Start(client);
            Assert.True(pool.WaitFor(() => calls.All(static c => c.IsCompleted)));
            _exchange.OnCall = (_, _) =>
            {
                Interlocked.Increment(ref starts);
                return default;
            };
        }

        var later = Start(client);
        await Task.WhenAll(later).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.InRange(starts, 1, later.Length);
    }

    /// <summary>The clients share the blocked pool, so they can only tell the server afterward. Its clock waits for that.</summary>
    [Theory]
    [MemberData(nameof(Engines))]
    public async Task LateCalls_WhoseCallersLeaveWhileThePoolIsBlocked_NeverStart(string engine)
    {
        var time = new StoppableClock();
        var server = await ServeAsync(engine, time: time);
        var kept = (await CreateChannelAsync(TargetKind.Address, "connected")).CreateClient<IExchange>();
        var disposed = await CreateChannelAsync(TargetKind.Address, "connected");
        using var cancellation = new CancellationTokenSource();
        ConcurrentQueue<string> started = [];
        _exchange.OnCall = (call, _) =>
        {
            started.Enqueue(call.Method.Name);
            return default;
        };
        await Eventually.True(() => server.CallsInFlight == 0);
        time.JumpAndStop(seconds: 10);
        var awaited = kept.PingAsync().AsTask();
        List<Task> abandoned = [];
        foreach (var timeout in new[] { Timeout.InfiniteTimeSpan, TimeSpan.FromMinutes(1) })
        {
            abandoned.AddRange(Start(kept.WithTimeout(timeout), cancellation.Token));
            abandoned.AddRange(Start(disposed.CreateClient<IExchange>().WithTimeout(timeout)));
        }

        await Eventually.True(() => server.CallsInFlight == abandoned.Count + 1);
        using (new BlockedPool())
        {
            cancellation.Cancel();
            abandoned.Add(disposed.DisposeAsync().AsTask());
        }

        await Task.WhenAll(abandoned)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await Eventually.True(() => server.CallsInFlight == 1);
        time.Resume();
        await awaited;

        Assert.Equal(["Ping"], started);
    }

    /// <summary>This engine reads the request on time, so the request's timestamp doesn't show the stall.</summary>
    [Fact]
    public async Task Call_QueuedThroughAStall_WaitsAnEighthOfItForACancellation()
    {
        await ServeAsync("Ngtcp2", ngtcp2: new() { InlineShortCalls = false });
        var client = (await CreateClientAsync(TargetKind.Address, "connected")).WithTimeout(Timeout.InfiniteTimeSpan);
        var time = TimeProvider.System;
        long releasedAt;
        Task call;
        using (var pool = new BlockedPool())
        {
            call = client.PingAsync().AsTask();
            var sentAt = time.GetTimestamp();
            Assert.True(pool.WaitFor(() => time.GetElapsedTime(sentAt).TotalSeconds > 2));
            releasedAt = time.GetTimestamp();
        }

        await call;

        Assert.InRange(time.GetElapsedTime(releasedAt).TotalMilliseconds, 200, double.MaxValue);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Handlers_ThePoolIsBlocked_AreCancelledAtTheirDeadline(string engine)
    {
        await ServeAsync(engine);
        var client = await CreateClientAsync(TargetKind.Address, "connected");
        ConcurrentQueue<CancellationToken> tokens = [];
        _exchange.OnCall = (_, token) =>
        {
            tokens.Enqueue(token);
            return new ValueTask(Task.Delay(Timeout.Infinite, token));
        };
        var calls = Start(client);
        await Eventually.True(() => tokens.Count == calls.Length || calls[^1].IsCompleted);

        // If a write ends just as its call starts to await it, .NET queues the call to the pool, out of a deadline's reach.
        await Eventually.True(static () => ThreadPool.PendingWorkItemCount == 0);
        using var pool = new BlockedPool();

        var haveEnded = pool.WaitFor(() => tokens.All(static t => t.IsCancellationRequested) && calls.All(static c => c.IsCompleted));

        var handlers = string.Join(", ", tokens.Select(static t => t.IsCancellationRequested));
        Assert.True(haveEnded, $"Handlers cancelled: {handlers}. Calls: {string.Join(", ", calls.Select(static c => c.Status))}.");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task ByteStreams_ThePoolIsBlocked_EndAtTheirDeadline(string engine)
    {
        await ServeAsync(engine);
        var blobs = (await CreateChannelAsync(TargetKind.Address, "connected")).CreateClient<IBlobs>(Brief);
        var running = EchoAsync();
        await blobs.WithTimeout(Timeout.InfiniteTimeSpan).PutAsync(Stream.Null);

        using var pool = new BlockedPool();
        Task[] calls = [running, EchoAsync()];

        Assert.True(pool.WaitFor(() => calls.All(static c => c.IsCompleted)));
        Assert.All(calls, static c => Assert.Contains("deadline", c.Exception!.Message));

        async Task EchoAsync()
        {
            await using var echo = await blobs.EchoAsync(new Pipe().Reader.AsStream());
            await echo!.CopyToAsync(Stream.Null);
        }
    }

    /// <summary>A client with a clock of its own sends no times, like many clients in other languages.</summary>
    [Fact]
    public async Task Calls_WithoutAClock_WaitAfterAStall()
    {
        await ServeAsync("Tcp");
        var tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust };
        await using var channel = new RpcChannel(_transport, new() { Target = _server, Tls = tls }, timeProvider: new OwnClock());
        var client = channel.CreateClient<IExchange>();
        await client.PingAsync();
        var time = TimeProvider.System;
        long releasedAt;
        Task call;
        using (var pool = new BlockedPool())
        {
            var blockedAt = time.GetTimestamp();
            Assert.True(pool.WaitFor(() => time.GetElapsedTime(blockedAt).TotalSeconds > 1));
            call = client.PingAsync().AsTask();
            releasedAt = time.GetTimestamp();
        }

        await call;

        Assert.InRange(StallMonitor.For(time).UndatedRecoveredAt, releasedAt, time.GetTimestamp());
    }

    [Fact]
    public async Task PoolDelay_ThePoolIsBlocked_GrowsUntilItIsFree()
    {
        var stalls = StallMonitor.For(TimeProvider.System);
        using (var pool = new BlockedPool())
        {
            Assert.True(pool.WaitFor(() => stalls.MeasurePoolDelay() > TimeSpan.FromMilliseconds(200)));
        }

        await Eventually.True(() => stalls.MeasurePoolDelay() < TimeSpan.FromMilliseconds(50));
    }

    [Theory]
    [InlineData(0.05, false)]
    [InlineData(0.2, true)]
    public async Task IsPoolLate_AfterASlowProbe_LastsWhileOtherWorkMayStillWait(double delay, bool isLate)
    {
        var clock = new ManualClock(TimeSpan.TicksPerSecond);
        var stalls = StallMonitor.For(clock);
        using (new BlockedPool())
        {
            stalls.ProbePool();
            clock.Advance(delay);
            Assert.Equal(isLate, stalls.IsPoolLate);
        }

        await Eventually.True(() => !stalls.IsProbing);
        stalls.ProbePool();
        await Eventually.True(() => !stalls.IsProbing);
        Assert.Equal(isLate, stalls.IsPoolLate);

        clock.Advance(seconds: 1);
        Assert.False(stalls.IsPoolLate);
    }

    /// <summary>This engine receives on a thread of its own, so responses arrive and then wait for the pool.</summary>
    [Fact]
    public async Task Calls_ThatAreAnsweredAndWhoseCallersBlock_AllEnd()
    {
        await ServeAsync("Ngtcp2");
        var client = await CreateClientAsync(TargetKind.Address, "connected");
        var ended = new CountdownEvent(5);
        using var pool = new BlockedPool();

        for (var i = 0; i < ended.InitialCount; i++)
        {
            _ = client.PingAsync().AsTask().ContinueWith(
                _ => ended.Signal() || ended.Wait(TimeSpan.FromSeconds(20)), TaskContinuationOptions.ExecuteSynchronously);
        }

        Assert.True(pool.WaitFor(() => ended.IsSet));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in _owned)
        {
            await owned.DisposeAsync();
        }
    }

    private static Task[] Start(IExchange client, CancellationToken token = default) =>
    [
        .. Enum.GetValues<RpcMethodKind>().Select(kind => client.CallAsync(kind, new Message([]), token)),
        client.ReadAsync(new Message([]), token).AsTask(),
        client.ReadAsync(new Message(new byte[300_000]), token).AsTask(),
    ];

    private async Task<RpcServer> ServeAsync(
        string engine, bool isAgent = false, Ngtcp2TransportOptions? ngtcp2 = null, TimeProvider? time = null)
    {
        var obstacle = engine switch
        {
            "Ngtcp2" => Ngtcp2Transport.UnsupportedReason,
            "Tcp" => null,
            _ => SystemNetQuicTransport.UnsupportedReason,
        };
        Assert.SkipWhen(obstacle is not null, $"{engine} can't load here: {obstacle}");
        _transport = engine == "Ngtcp2" ? new Ngtcp2Transport(ngtcp2) : engine == "Tcp" ? new TcpTransport { AllowTls12 = Needs.Tls12 } : new SystemNetQuicTransport();
        var services = new RpcServiceMap().AddService<IExchange>(_exchange).AddService<IBlobs>(new Blobs());
        var server = new RpcServer(services, new RpcServerOptions(), timeProvider: time);
        var listener = await RpcListener.StartAsync(
            isAgent ? new AgentTransport(_transport) : _transport,
            new IPEndPoint(IPAddress.Loopback, 0),
            new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server, ValidateClient = TestCertificates.Shared.Trust },
            [server]);
        _owned.Push(listener);
        _server = listener.LocalEndPoint;
        return server;
    }

    private async Task<IExchange> CreateClientAsync(TargetKind target, string state) =>
        (await CreateChannelAsync(target, state)).CreateClient<IExchange>(Brief);

    private async Task<RpcChannel> CreateChannelAsync(TargetKind target, string state)
    {
        var channel = await Targets.ConnectAsync(target, _transport, _server, CreateOptions, _owned.Push);
        _owned.Push(channel);
        if (state != "new")
        {
            await channel.CreateClient<IExchange>().PingAsync();
        }

        return channel;

        RpcChannelOptions CreateOptions(RpcTarget found) => new()
        {
            Target = found,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            Filters = state == "filtered" ? [new RpcInlineFilter(static (call, next) => next(call))] : [],
            Retries = new RpcRetryOptions { HedgingDelay = state == "hedged" ? TimeSpan.FromMilliseconds(100) : null },
            Limits = state == "full" ? new RpcLimits { CallsPerConnection = 1 } : new RpcLimits(),
        };
    }

    private sealed class OwnClock : TimeProvider;
}
