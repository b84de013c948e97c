using Microsoft.Extensions.Time.Testing;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Cluster.Registry;
using RpcNet.Cluster.Tests.Client;
using RpcNet.Testing.InMemory;

namespace RpcNet.Cluster.Tests.Registry;

public sealed class WorkerLoadTests : IAsyncDisposable
{
    private readonly InMemoryNetwork _network = new();
    private readonly FakeMembership _membership = new();
    private readonly WorkerRegistry _registry;
    private readonly List<IAsyncDisposable> _owned = [];

    public WorkerLoadTests()
    {
        _registry = new WorkerRegistry(_membership, _network.CreateTransport("director"), WorkerNode.ChannelOptions(), seed: 1);
    }

    [Fact]
    public async Task InFlight_SomeoneElseCalls_IsKnownToTheRegistryAndReturnsToZero()
    {
        var node = await StartNodeAsync("a");
        var release = new TaskCompletionSource();
        node.Handler = async (_, token) => await release.Task.WaitAsync(token);
        await StartRegistryAsync();
        var worker = _registry.Workers.Single();
        await Eventually.True(() => worker.Report is not null, "a first report");
        Assert.Equal(0, worker.ActiveConnections);

        var client = Own(new RpcChannel(_network.CreateTransport("client"), WorkerNode.ChannelOptions(node.EndPoint))).CreateClient<IWork>();
        var call = client.ReadAsync(1, TestContext.Current.CancellationToken);
        await Eventually.True(() => worker.ActiveConnections == 1, "the call in the count");

        release.SetResult();
        await call;
        await Eventually.True(() => worker.ActiveConnections == 0, "the end of the call in the count");
        Assert.Equal(2, worker.Report!.Connections);
        Assert.Equal(1, node.Reporter.Watchers);
    }

    [Fact]
    public async Task Reports_NothingChangesForAMinute_BecomeRare()
    {
        var time = new FakeTimeProvider();
        using var reporter = new WorkerLoadReporter(time);
        await using var reports = ((ILoadService)reporter).WatchAsync(TestContext.Current.CancellationToken).GetAsyncEnumerator();
        Assert.True(await reports.MoveNextAsync());
        var first = reports.Current.Sequence;

        for (var i = 0; i < 1200; i++)
        {
            time.Advance(TimeSpan.FromMilliseconds(50));
        }

        // After 1, 3, 7, 15, 31 and 47 s.
        Assert.True(await reports.MoveNextAsync());
        Assert.Equal(first + 6, reports.Current.Sequence);
    }

    [Fact]
    public async Task HandOver_CallRunsAtTheWorker_CountsOnceThroughout()
    {
        var node = await StartNodeAsync("a");
        node.Handler = static async (_, token) => await Task.Delay(Timeout.Infinite, token);
        await StartRegistryAsync();
        var worker = _registry.Workers.Single();
        await Eventually.True(() => worker.Report is not null, "a first report");

        _registry.Select("role=worker").HandOver();
        Assert.Equal(1, worker.InFlight);
        using var cancellation = new CancellationTokenSource();
        var client = Own(new RpcChannel(_network.CreateTransport("client"), WorkerNode.ChannelOptions(node.EndPoint))).CreateClient<IWork>();
        var call = client.ReadAsync(1, cancellation.Token);
        await Eventually.True(() => worker.Report!.InFlight == 1, "the call in a report");

        Assert.Equal(1, worker.InFlight);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await call);
        await Eventually.True(() => worker.InFlight == 0, "the end of the call in the count");
    }

    [Fact]
    public async Task Drain_WatchedWorker_IsTakenOutAndNotHeldUpByTheWatch()
    {
        var node = await StartNodeAsync("a", "role=worker,label=a");
        await StartNodeAsync("b");
        await StartRegistryAsync();
        await Eventually.True(() => _registry.Workers.All(w => w.Report is not null), "the first reports");

        var drained = await node.Server.DrainAsync("restart", TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

        Assert.True(drained);
        await Eventually.True(() => _registry.Workers[0].State == RpcEndpointState.Draining && !GetsCalls("label=a"), "the draining state");
        using var lease = _registry.Select();
        Assert.Equal("b", lease.Worker.Label);
    }

    [Fact]
    public async Task Phase_Starting_GetsNoCallsUntilReady()
    {
        var node = await StartNodeAsync("a");
        node.Reporter.Phase = WorkerPhase.Starting;
        await StartRegistryAsync();
        var worker = _registry.Workers.Single();
        await Eventually.True(() => worker.State == RpcEndpointState.Starting && !GetsCalls(), "the starting state");

        node.Reporter.Phase = WorkerPhase.Ready;
        await Eventually.True(() => worker.State == RpcEndpointState.Ready && GetsCalls(), "the ready state");
    }

    [Fact]
    public async Task Removal_FailedWorkerThatAnswers_ClosesItsConnection()
    {
        var node = await StartNodeAsync("a");
        await StartRegistryAsync();
        await Eventually.True(() => node.Reporter.Watchers == 1 && node.Server.Connections == 1, "the watch");

        _membership.Fail(node.Member());

        await Eventually.True(() => node.Server.Connections == 0, "the closed connection");
        Assert.Equal(0, node.Reporter.Watchers);
    }

    [Fact]
    public async Task Select_MemberThatIsNoWorker_ItsLoadIsKnownToo()
    {
        await StartNodeAsync("a", "gpu=true");
        await StartRegistryAsync();
        using var lease = _registry.Select("gpu=true");

        await Eventually.True(() => lease.Worker.Report is not null, "a first report");
    }

    public async ValueTask DisposeAsync()
    {
        await _registry.DisposeAsync();
        foreach (var owned in Enumerable.Reverse(_owned))
        {
            await owned.DisposeAsync();
        }
    }

    /// <summary>Whether a worker can be selected. That follows a moment after its state.</summary>
    private bool GetsCalls(string? tags = null)
    {
        if (!_registry.TrySelect(tags, out var lease))
        {
            return false;
        }

        lease.Dispose();
        return true;
    }

    /// <summary>Starts the registry and asks for the load: it connects to nobody before.</summary>
    private async Task StartRegistryAsync()
    {
        await _registry.StartAsync(TestContext.Current.CancellationToken);
        Assert.All(_registry.Workers, static w => Assert.Equal(0, w.InFlight));
    }

    private async Task<WorkerNode> StartNodeAsync(string name, string tags = "role=worker")
    {
        var node = Own(await WorkerNode.StartAsync(_network, name));
        _membership.Join(node.Member(tags));
        return node;
    }

    private T Own<T>(T resource)
        where T : IAsyncDisposable
    {
        _owned.Add(resource);
        return resource;
    }
}
