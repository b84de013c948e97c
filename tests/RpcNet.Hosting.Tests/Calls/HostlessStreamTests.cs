using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Slots;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls;

[RpcService("tests.calls.Feeds")]
public interface IFeeds
{
    IAsyncEnumerable<int> FollowAsync(CancellationToken cancellationToken = default);

    Task<int> StoreAsync(byte[] data);

    [RpcConcurrencyLimit(1)]
    Task<int> StoreInTurnAsync(byte[] data);
}

/// <summary>Many open streams at servers without a host, whose listeners have the default options.</summary>
[Tier(Tier.CI)]
public sealed class HostlessStreamTests : IAsyncDisposable
{
    private const int DefaultLimit = 1024;

    private static readonly byte[] Large = new byte[20_000];

    private readonly InMemoryNetwork _network = new();
    private readonly Stack<IAsyncDisposable> _owned = [];
    private readonly List<IAsyncEnumerator<int>> _subscriptions = [];
    private readonly WarningLog _log = new();
    private Task _turn = Task.CompletedTask;
    private int _turns;

    [Theory]
    [InlineData(4)]
    [InlineData(DefaultLimit + 10)]
    public async Task Streams_BeyondAStatedLimit_Run(int limit)
    {
        var client = Connect(_network.CreateTransport("client"), await ServeAsync(id: 1, new RpcLimits { CallsPerConnection = limit }));

        await SubscribeAsync(client, (2 * limit) + 1);

        Assert.Equal(1, await Eventually.Soon(client.StoreAsync(Large)));
        Assert.Empty(_log.Texts);
    }

    [Fact]
    public async Task Calls_ThatNeedASlotAtAnotherServer_TakeTurnsThere()
    {
        var first = await ServeAsync(id: 1, new RpcLimits());
        var second = await ServeAsync(id: 2, new RpcLimits());
        var client = Connect(new LoadBalancer(_network.CreateTransport("client"), second), first);
        await SubscribeAsync(client, DefaultLimit);

        var servers = await Eventually.Soon(Task.WhenAll(Enumerable.Range(0, 20).Select(_ => client.StoreInTurnAsync(Large))));

        Assert.Equal([2], servers.Distinct());
    }

    [Fact]
    public async Task Call_WithATicketOfAFullConnectionsServer_WaitsForThatConnection()
    {
        var first = await ServeAsync(id: 1, new RpcLimits { CallsPerConnection = 4 });
        var second = await ServeAsync(id: 2, new RpcLimits());
        var client = Connect(new LoadBalancer(_network.CreateTransport("client"), second), first);
        var release = new TaskCompletionSource();
        _turn = release.Task;
        var running = client.StoreInTurnAsync([]);
        await Eventually.True(() => _turns == 1);
        await SubscribeAsync(client, 4);

        // The call's ticket needs a stream to the first server, on which it waits for its turn.
        var waiting = client.StoreInTurnAsync([]);
        await Eventually.True(() => _log.Texts.Any(static text => text.Contains("has reached another server", StringComparison.Ordinal)));
        await _subscriptions[0].DisposeAsync();
        release.SetResult();

        Assert.Equal((1, 1), (await Eventually.Soon(running), await Eventually.Soon(waiting)));
    }

    [Fact]
    public async Task LastCallWithRoom_OnASlowThread_KeepsItsStream()
    {
        var transport = new HookedTransport(_network.CreateTransport("client"));
        var client = Connect(transport, await ServeAsync(id: 1, new RpcLimits()));
        await SubscribeAsync(client, DefaultLimit - 1);

        // Another call finds the connection full, just before the last call with room asks for its stream.
        Task<bool>? other = null;
        transport.BeforeNextStream = () => other = client.FollowAsync().GetAsyncEnumerator().MoveNextAsync().AsTask();

        await SubscribeAsync(client, 1);
        Assert.True(await Eventually.Soon(other!));
    }

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
        {
            await owned.DisposeAsync();
        }
    }

    private async Task SubscribeAsync(IFeeds client, int count)
    {
        for (var i = 0; i < count; i++)
        {
            _subscriptions.Add(client.FollowAsync().GetAsyncEnumerator());
            Assert.True(await Eventually.Soon(_subscriptions[^1].MoveNextAsync()));
        }
    }

    private async Task<IPEndPoint> ServeAsync(int id, RpcLimits limits)
    {
        var transport = _network.CreateTransport($"server-{id}");
        var options = new RpcServerOptions { Limits = limits };
        var server = new RpcServer(new RpcServiceMap().AddService<IFeeds>(new Feeds(this, id)).AddBuiltInServices(), options);
        var tls = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server };
        var listener = await RpcListener.StartAsync(transport, new IPEndPoint(transport.Address, 0), tls, [server]);
        _owned.Push(listener);
        return new IPEndPoint(transport.Address, listener.LocalEndPoint.Port);
    }

    private IFeeds Connect(ITransport transport, IPEndPoint server)
    {
        var tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust };
        var options = new RpcChannelOptions { Target = server, Tls = tls };
        var channel = new RpcChannel(transport, options, new LoggerFactory([_log]));
        _owned.Push(channel);
        return channel.CreateClient<IFeeds>();
    }

    private sealed class Feeds(HostlessStreamTests test, int id) : IFeeds
    {
        public async IAsyncEnumerable<int> FollowAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            yield return id;
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        public Task<int> StoreAsync(byte[] data) => Task.FromResult(id);

        public async Task<int> StoreInTurnAsync(byte[] data)
        {
            Interlocked.Increment(ref test._turns);
            await Task.Delay(1);
            await test._turn;
            return id;
        }
    }

    private sealed class HookedTransport(ITransport engine) : ITransport
    {
        public Action? BeforeNextStream;

        public string Name => engine.Name;

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
            engine.ListenAsync(options, cancellationToken);

        public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken)
        {
            var connection = await engine.ConnectAsync(options, cancellationToken);
            var proxy = DispatchProxy.Create<ITransportConnection, Proxy>();
            ((Proxy)proxy).Target = (this, connection);
            return proxy;
        }
    }

    /// <summary>It holds no delegate. Hosts look for proxies that do in the whole assembly, and HiddenRulesTests counts their warnings.</summary>
    public class Proxy : DispatchProxy
    {
        public object Target { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var (transport, connection) = ((HookedTransport, ITransportConnection))Target;
            if (targetMethod!.Name == nameof(ITransportConnection.OpenStreamAsync))
            {
                Interlocked.Exchange(ref transport.BeforeNextStream, null)?.Invoke();
            }

            return targetMethod.Invoke(connection, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
        }
    }

    /// <summary>Leads all connections but the first to another server.</summary>
    private sealed class LoadBalancer(ITransport engine, IPEndPoint other) : ITransport
    {
        private int _connections;

        public string Name => engine.Name;

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
            engine.ListenAsync(options, cancellationToken);

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken) =>
            engine.ConnectAsync(Interlocked.Increment(ref _connections) == 1 ? options : options.With(other, options.Tls), cancellationToken);
    }
}
