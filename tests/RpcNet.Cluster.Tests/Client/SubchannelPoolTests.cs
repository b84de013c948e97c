using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Balancing;
using RpcNet.Client.Internal;
using RpcNet.Cluster.Tests.Registry;

namespace RpcNet.Cluster.Tests.Client;

/// <summary>When channels are opened and closed, over channels that only count.</summary>
public sealed class SubchannelPoolTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly FakeMembership _membership = new();
    private readonly ConcurrentQueue<StubSubchannel> _made = new();
    private SubchannelPool? _pool;
    private WorkerRegistry? _registry;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Leave_CallInProgress_ClosesAfterIt()
    {
        await StartAsync();
        var a = _membership.Join("a", 1);
        await Eventually.True(() => _registry!.Count == 1);
        var worker = _registry!.Workers[0];
        var use = _pool!.Use(worker);

        _membership.Leave(a);
        await Eventually.True(() => _pool.Count == 0, "the retirement");
        var refused = Assert.Throws<RpcFaultException>(() => _pool.Use(worker));
        Assert.False(refused.MayHaveExecuted);
        Assert.False(_made.Single().IsClosed);

        use.Dispose();
        await Eventually.True(() => _made.Single().IsClosed, "the close after the last call");
    }

    [Fact]
    public async Task Leave_CallWithoutEnd_ClosesWithThePool()
    {
        await StartAsync();
        var a = _membership.Join("a", 1);
        await Eventually.True(() => _registry!.Count == 1);
        using var use = _pool!.Use(_registry!.Workers[0]);
        _membership.Leave(a);
        await Eventually.True(() => _pool.Count == 0, "the retirement");

        _time.Advance(TimeSpan.FromHours(1));
        Assert.False(_made.Single().IsClosed);
        await _pool.DisposeAsync();
        Assert.True(_made.Single().IsClosed);
    }

    [Fact]
    public async Task Failure_CallInProgress_IsAskedToMove()
    {
        await StartAsync();
        var a = _membership.Join("a", 1);
        await Eventually.True(() => _registry!.Count == 1);
        using var use = _pool!.Use(_registry!.Workers[0]);

        _membership.Fail(a);

        await Eventually.True(() => _made.Single().RecallReason is not null, "the recall");
        Assert.False(_made.Single().IsClosed);
        Assert.Equal("a was removed because it failed", _made.Single().RecallReason);
    }

    [Fact]
    public async Task Idle_Unused_IsClosedAndOpenedAgainByTheNextCall()
    {
        await StartAsync();
        _membership.Join("a", 1);
        _membership.Join("b", 2);
        await Eventually.True(() => _registry!.Count == 2);
        var (a, b) = (_registry!.Workers[0], _registry.Workers[1]);
        _pool!.Use(a).Dispose();
        using var busy = _pool.Use(b);

        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Equal(2, _pool.Count);
        _time.Advance(TimeSpan.FromMinutes(2.5));
        Assert.Equal(1, _pool.Count);
        await Eventually.True(() => _made.Count(c => c.IsClosed) == 1, "the close of the idle one");

        _pool.Use(a).Dispose();
        Assert.Equal(3, _made.Count);
    }

    [Fact]
    public async Task Dispose_ClosesEveryChannel()
    {
        await StartAsync();
        _membership.JoinMany(3);
        await Eventually.True(() => _registry!.Count == 3);
        foreach (var worker in _registry!.Workers)
        {
            _pool!.Use(worker).Dispose();
        }

        await _registry.DisposeAsync();
        await _pool!.DisposeAsync();

        Assert.All(_made, static c => Assert.True(c.IsClosed));
        Assert.Throws<ObjectDisposedException>(() => _pool.Use(_registry.Workers[0]));
    }

    public async ValueTask DisposeAsync()
    {
        if (_registry is not null)
        {
            await _registry.DisposeAsync();
            await _pool!.DisposeAsync();
        }
    }

    private async Task StartAsync()
    {
        _pool = new SubchannelPool(
            (_, _) =>
            {
                var subchannel = new StubSubchannel();
                _made.Enqueue(subchannel);
                return subchannel;
            },
            _time,
            NullLogger.Instance)
        {
            Options = new() { Tls = new() { ValidateServer = static _ => null } },
        };
        _registry = new WorkerRegistry(_membership, _pool, balancing: null, loggerFactory: null, _time, seed: 1);
        await _registry.StartAsync(Token);
    }
}
