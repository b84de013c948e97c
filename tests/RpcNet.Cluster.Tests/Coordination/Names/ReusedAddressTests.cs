using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Names;

[RpcService("test.Visits")]
public interface IVisits
{
    ValueTask<int> OnceAsync(CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    ValueTask<int> AgainAsync(CancellationToken cancellationToken = default);

    IAsyncEnumerable<int> StreamAsync(CancellationToken cancellationToken = default);
}

/// <summary>A member crashes, and a stranger with the same certificate gets its address.</summary>
[Tier(Tier.CI)]
public sealed class ReusedAddressTests : IAsyncDisposable
{
    private const string Stranger = "stranger";

    private readonly Members _members = new();
    private readonly ConcurrentQueue<string> _visited = new();
    private string? _replacement;

    public static MatrixTheoryData<string, string> Cases =>
        new(["cluster:role=worker", "director:a:61000?role=worker"], ["other cluster", "other id", "no cluster"]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Calls_NeverRunAtTheStranger_AndMoveToAnotherWorker(string target, string replacement)
    {
        // A director connects to its workers at once, and that connection would hide the stranger from a "cluster:" client.
        var isDirector = target.StartsWith("director:", StringComparison.Ordinal);
        await AddAsync("a", rpc => (isDirector ? rpc.AddDirector() : rpc.AddCluster()).Services.AddRpcClient<IVisits>(target));
        await AddAsync("b", MakeWorker);
        await AddAsync("c", MakeWorker);
        await _members.AdvanceAsync(2);

        await ReplaceAsync("b", replacement);
        await CallAsync("a", rounds: 10);

        Assert.Equal(Enumerable.Repeat("c", 30), _visited);
        Assert.InRange(_members.Log.Count(static l => l.Id == 1007), 1, 2);
    }

    [Fact]
    public async Task Director_OfAnotherCluster_IsFollowedOnlyAfterTheFormerWorkersHaveGone()
    {
        await AddAsync("a", rpc => MakeWorker(rpc.AddDirector(), isWorker: _replacement is not null));
        await AddAsync("b", MakeWorker);
        _members.Cluster.Add("client", static builder => builder.Services.AddRpcClient<IVisits>("director:a:61000?role=worker"));
        await _members.Cluster.StartAsync();
        await CallAsync("client", rounds: 1);

        await ReplaceAsync("a", "other cluster");
        await _members.AdvanceAsync(20);
        await CallAsync("client", rounds: 3);
        Assert.DoesNotContain(Stranger, _visited);

        await _members.Cluster.StopAsync("b");
        await _members.AdvanceAsync(10);
        await CallAsync("client", rounds: 1);
        Assert.Equal(Stranger, _visited.Last());
    }

    [Fact]
    public async Task Director_OfAnotherCluster_WithoutMatchingWorkers_IsIgnoredToo()
    {
        await AddAsync("a", static rpc => rpc.AddDirector());
        await AddAsync("b", static rpc => rpc.AddService<IVisits, Visits>().AddCluster(static c => c.Tags["role"] = "biller"));
        await AddAsync("client", static rpc => rpc.Services.AddRpcClient<IVisits>("director:a:61000?role=biller"));
        await CallAsync("client", rounds: 1);

        await ReplaceAsync("a", "other cluster");
        await _members.AdvanceAsync(20);
        await CallAsync("client", rounds: 1);

        Assert.Single(_members.Log, static l => l.Id == 4050);
        Assert.Contains("'other'", Assert.Single(_members.Log, static l => l.Id == 4056).Text);
    }

    [Fact]
    public async Task Topic_BringsNothingFromTheStranger()
    {
        await AddAsync("a", static rpc => Listener<string>.AddTo(rpc.AddClusterTopic<string>()));
        await AddAsync("b", static rpc => rpc.AddClusterTopic<string>());
        await _members.RunAsync(() => _members.Get<IClusterTopic<string>>("b").PublishAsync("b"));
        await _members.AdvanceAsync(2);

        await ReplaceAsync("b", "other cluster");
        await _members.RunAsync(() => _members.Get<IClusterTopic<string>>("b").PublishAsync(Stranger));
        await _members.AdvanceAsync(20);

        Assert.Equal(["b"], _members.Get<Listener<string>>("a").Messages);
    }

    [Fact]
    public async Task Lease_IsNotPromisedByTheStranger()
    {
        await AddAsync("a", static rpc => rpc.AddCluster());
        await AddAsync("b", static rpc => rpc.AddCluster());
        await AddAsync("c", static rpc => rpc.AddClusterSingleton<Idle>());
        await _members.DrainAsync("c");
        await _members.AdvanceAsync(16);
        _replacement = "other cluster";
        await _members.Cluster.KillAsync("b");
        await _members.Cluster.StartAsync("b");
        await _members.DrainAsync("c", isDraining: false);

        await _members.AdvanceAsync(11);

        Assert.Equal("Idle: runs here", (await _members.HealthAsync("c")).Description);
        Assert.Equal("Idle: runs here", (await _members.HealthAsync("b")).Description);
    }

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    private void MakeWorker(IRpcNetBuilder rpc) => MakeWorker(rpc, isWorker: true);

    private void MakeWorker(IRpcNetBuilder rpc, bool isWorker)
    {
        rpc.AddService<IVisits, Visits>();
        if (_replacement != "no cluster")
        {
            rpc.AddCluster(cluster => cluster.Tags["role"] = isWorker ? "worker" : "director");
        }
    }

    private Task AddAsync(string name, Action<IRpcNetBuilder> configure)
    {
        _members.Cluster.Add(name, builder =>
        {
            var replacement = _replacement;
            var rpc = builder.Services.AddSingleton(new Visitor(replacement is null ? name : Stranger, _visited)).AddRpcNet();
            builder.Services.AddHealthChecks().AddRpcNet();
            _members.RecordLog(builder, name);
            configure(rpc);
            if (replacement is "other cluster" or "other id")
            {
                rpc.AddClusterSingleton<Idle>().AddCluster(cluster =>
                {
                    cluster.Seeds.Clear();
                    cluster.ClusterName = replacement == "other cluster" ? "other" : null;
                    cluster.NodeId = replacement == "other id" ? "other" : null;
                    cluster.Tags["role"] = replacement == "other id" ? "mailer" : "worker";
                });
            }
        });
        return _members.Cluster.StartAsync(name);
    }

    private async Task ReplaceAsync(string name, string replacement)
    {
        _replacement = replacement;
        await _members.Cluster.KillAsync(name);
        await _members.Cluster.StartAsync(name);
    }

    private async Task CallAsync(string caller, int rounds)
    {
        var client = _members.Get<IVisits>(caller);
        for (var i = 0; i < rounds; i++)
        {
            await _members.RunAsync(() => client.AgainAsync());
            await _members.RunAsync(() => client.OnceAsync());
            await _members.RunAsync(() => client.StreamAsync().SingleAsync());
            await _members.AdvanceAsync(0.2);
        }
    }

    private sealed record Visitor(string Name, ConcurrentQueue<string> Visited);

    private sealed class Visits(Visitor visitor) : IVisits
    {
        public ValueTask<int> OnceAsync(CancellationToken cancellationToken) => new(Visit());

        public ValueTask<int> AgainAsync(CancellationToken cancellationToken) => new(Visit());

        public IAsyncEnumerable<int> StreamAsync(CancellationToken cancellationToken) => AsyncEnumerable.Repeat(Visit(), 1);

        private int Visit()
        {
            visitor.Visited.Enqueue(visitor.Name);
            return visitor.Visited.Count;
        }
    }
}
