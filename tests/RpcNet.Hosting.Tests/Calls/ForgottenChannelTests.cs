using System.Collections.Concurrent;
using System.Net;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;
using Message = RpcNet.Hosting.Tests.Calls.Support.Message;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>Full collections pause the process, so these tests run alone, and many cases share each collection.</summary>
[Collection(nameof(ForgottenChannelTests))]
[CollectionDefinition(nameof(ForgottenChannelTests), DisableParallelization = true)]
public sealed class ForgottenChannelTests : IAsyncDisposable
{
    private static readonly Message Hello = new([], "hello");
    private static readonly AsyncLocal<RpcChannel> RequestState = new();

    private readonly ConcurrentStack<IAsyncDisposable> _owned = new();
    private readonly InMemoryTransport _memory = new InMemoryNetwork().CreateTransport("host");
    private readonly Exchange _exchange = new();

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
        {
            await owned.DisposeAsync();
        }
    }

    [Fact]
    public async Task Channel_Forgotten_IsClosedForEachTargetAndEngine()
    {
        List<ITransport> engines = [_memory, new TcpTransport { AllowTls12 = Needs.Tls12 }];
        if (Ngtcp2Transport.IsSupported)
        {
            engines.Add(new Ngtcp2Transport());
        }

        if (SystemNetQuicTransport.IsSupported)
        {
            engines.Add(new SystemNetQuicTransport());
        }

        var servers = await Task.WhenAll(
            from engine in engines
            from target in Enum.GetValues<TargetKind>()
            where TestRun.IsNightly || engine == _memory || target == TargetKind.Address
            select UseAndForgetAsync(engine, target));
        await CollectUntilAsync(
            () => servers.All(static s => s.Server.Connections == 0),
            () => string.Join(", ", servers.Where(static s => s.Server.Connections > 0).Select(static s => s.Name)));
    }

    [Fact]
    public async Task Channel_StillInUse_StaysOpen()
    {
        var (_, address) = await ServeAsync(_memory);
        var answer = new TaskCompletionSource<Message>(TaskCreationOptions.RunContinuationsAsynchronously);
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _exchange.Ask = (_, _) => new(answer.Task);
        Task? attempt = null;
        var leaveRunning = new RpcInlineFilter((context, next) =>
        {
            attempt = next(context).AsTask();
            throw new TimeoutException();
        });

        var client = await KeepAsync(static c => c.CreateClient<IExchange>());
        var invoker = await KeepAsync(static c => c.ForEndpoint(c.Endpoints[0]));
        var call = await KeepAsync(static c => c.CreateClient<IExchange>().AskAsync(Hello).AsTask());
        var unstarted = await KeepAsync(static c => c.CreateClient<IExchange>().DownloadAsync(Hello));
        await using var started = await KeepAsync(
            static c => c.CreateClient<IExchange>().ConverseAsync(CallKinds.Stream(Hello, Hello)).GetAsyncEnumerator());
        Assert.True(await started.MoveNextAsync());
        await await KeepAsync(
            static c => Record.ExceptionAsync(() => c.CreateClient<IExchange>().AskAsync(Hello).AsTask()), leaveRunning);
        await KeepAsync(c =>
        {
            c.StateChanged += (_, _) => changed.TrySetResult();
            return 0;
        });
        await Eventually.True(() => _exchange.Started == 3);

        // When this channel is closed, the collector has also looked at the others.
        var (_, control) = await UseAndForgetAsync(_memory, TargetKind.Address);
        await CollectUntilAsync(() => control.Connections == 0, static () => "the forgotten channel");

        answer.SetResult(Hello);
        await client.PingAsync();
        await RpcContracts.Get<IExchange>().CreateClient(invoker).PingAsync();
        await Eventually.Soon(Task.WhenAll(call, attempt!));
        Assert.Single(await unstarted.ToListAsync());
        Assert.True(await started.MoveNextAsync());
        Assert.False(changed.Task.IsCompleted);
        await DisposeAsync();
        await Eventually.Soon(changed.Task);

        async Task<T> KeepAsync<T>(Func<RpcChannel, T> select, params IRpcFilter[] filters)
        {
            var channel = new RpcChannel(_memory, CreateOptions(address, filters));
            await channel.ConnectAsync();
            return select(channel);
        }
    }

    private static Task CollectUntilAsync(Func<bool> condition, Func<string> describe) => Eventually.True(
        () =>
        {
            if (condition())
            {
                return true;
            }

            GC.Collect();
            GC.WaitForPendingFinalizers();
            return false;
        },
        new CancellationTokenSource(Eventually.Limit).Token,
        describe,
        interval: TimeSpan.FromMilliseconds(100));

    private async Task<(string Name, RpcServer Server)> UseAndForgetAsync(ITransport engine, TargetKind target)
    {
        var (server, address) = await ServeAsync(engine, target);
        var channel = await Targets.ConnectAsync(target, engine, address, t => CreateOptions(t), _owned.Push);

        // Neither a removed handler nor the context of a finished request may keep the channel alive.
        RequestState.Value = channel;
        EventHandler<RpcChannelStateChange> handler = static (_, _) => { };
        channel.StateChanged += handler;
        var client = channel.CreateClient<IExchange>(new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromHours(1) });
        await client.PingAsync();
        foreach (var kind in Enum.GetValues<RpcMethodKind>().Where(static k => k != RpcMethodKind.Unary))
        {
            await client.CallAsync(kind, Hello);
        }

        Assert.NotEqual(0, server.Connections);
        channel.StateChanged -= handler;
        return ($"{engine.Name} by {target}", server);
    }

    private async Task<(RpcServer Server, IPEndPoint Address)> ServeAsync(ITransport engine, TargetKind target = TargetKind.Address)
    {
        var server = new RpcServer(new RpcServiceMap().AddService<IExchange>(_exchange), new RpcServerOptions());
        var address = engine == _memory ? _memory.Address : IPAddress.Loopback;
        var tls = new TlsServerOptions
        {
            SelectIdentity = static _ => TestCertificates.Shared.Server,
            ValidateClient = TestCertificates.Shared.Trust,
        };
        var listener = await RpcListener.StartAsync(
            target == TargetKind.Agents ? new AgentTransport(engine) : engine, new IPEndPoint(address, 0), tls, [server]);
        _owned.Push(listener);
        return (server, new IPEndPoint(address, listener.LocalEndPoint.Port));
    }

    private static RpcChannelOptions CreateOptions(RpcTarget target, params IRpcFilter[] filters) => new()
    {
        Target = target,
        Tls = new TlsClientOptions
        {
            TargetHost = "localhost",
            ValidateServer = TestCertificates.Shared.Trust,
            SelectIdentity = static () => TestCertificates.Shared.Client,
        },
        Filters = filters,
    };
}
