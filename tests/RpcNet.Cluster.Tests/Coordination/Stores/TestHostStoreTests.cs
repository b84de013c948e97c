using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster.Tests.Coordination.Singletons;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>A test host needs none of a real store's settings. Each store here fails if it's opened.</summary>
public sealed class TestHostStoreTests
{
    private static readonly Dictionary<string, Action<IRpcNetBuilder>> Stores = new()
    {
        ["no connection string"] = static rpc => rpc.AddPostgreSqlLeases(null),
        ["a placeholder"] = static rpc => rpc.AddPostgreSqlLeases("#{DATABASE}#"),
        ["no data source"] = static rpc => rpc.AddPostgreSqlLeases(),
        ["Kubernetes"] = static rpc => rpc.AddKubernetesLeases().Services.AddSingleton<k8s.IKubernetes>(Unavailable<k8s.IKubernetes>),
    };

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static TheoryData<string> Names => [.. Stores.Keys];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Nodes_OfATestCluster_ShareAStoreInMemory(string store)
    {
        await using var jobs = new JobCluster(Store.Quorum) { Configure = builder => Stores[store](builder.Services.AddRpcNet()) };
        await jobs.StartAsync(2, holder: "a");

        await jobs.KillAsync("a");
        await jobs.MovesAwayAsync("a", 12);

        jobs.AssertNoOverlap();
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task TestHost_InProduction_RunsItsJob(string store)
    {
        await using var host = await RpcTestHost.StartAsync(builder => Stores[store](AddJob(builder)), new() { Environment = "Production" }, Token);

        await _started.Task.WaitAsync(TimeSpan.FromSeconds(30), Token);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task TestNetwork_AddedBeforeOrAfterTheStore_RunsTheJob(string store)
    {
        await RunOnTestNetworkAsync(rpc => Stores[store](rpc.Services.AddRpcTestNetwork().AddRpcNet()));
        await RunOnTestNetworkAsync(Stores[store] + (static rpc => rpc.Services.AddRpcTestNetwork()));
    }

    [Fact]
    public Task TestNetwork_ReplacesTheApplicationsOwnStore() =>
        RunOnTestNetworkAsync(static rpc => rpc.Services.AddSingleton<ILeaseStore>(Unavailable<ILeaseStore>).AddRpcTestNetwork());

    [Fact]
    public async Task Join_ReplacesTheApplicationsOwnStore()
    {
        await using var worker = await RpcTestHost.StartAsync(static builder => builder.Services.AddRpcNet().AddCluster(), cancellationToken: Token);

        await RunOnTestNetworkAsync(rpc => worker.Join(rpc.Services.AddSingleton<ILeaseStore>(Unavailable<ILeaseStore>)));
    }

    [Fact]
    public async Task TestNetwork_KeepsAStoreThatTheTestAddsLater()
    {
        var store = new MemoryLeaseStore();

        await RunOnTestNetworkAsync(rpc => rpc.AddPostgreSqlLeases(null).Services
            .AddRpcTestNetwork().AddSingleton(store.Connect("a", TimeProvider.System)).AddRpcTestNetwork());

        Assert.Single(store.Records);
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(null)]
    [InlineData("2")]
    public Task TestNetwork_WithoutAStore_IsAQuorumAlone(string? number) =>
        RunOnTestNetworkAsync(static rpc => rpc.Services.AddRpcTestNetwork(), number);

    private static T Unavailable<T>(IServiceProvider services) => throw new InvalidOperationException("The real store was opened.");

    private IRpcNetBuilder AddJob(HostApplicationBuilder builder) => AddJob(builder, _started);

    private static IRpcNetBuilder AddJob(HostApplicationBuilder builder, TaskCompletionSource started) =>
        builder.Services.AddSingleton(started).AddRpcNet().AddClusterSingleton<Job>(static o => o.LeaseDuration = TimeSpan.FromSeconds(5));

    private static async Task RunOnTestNetworkAsync(Action<IRpcNetBuilder> configure, string? number = null)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = "Production" });
        builder.Configuration.AddInMemoryCollection(number is null ? [] : [new("RpcNet:Cluster:StaticQuorum", number)]);
        configure(AddJob(builder, started));
        using var host = builder.Build();

        await host.StartAsync(Token);
        await started.Task.WaitAsync(TimeSpan.FromSeconds(30), Token);
        await host.StopAsync(Token);
    }

    private sealed class Job(TaskCompletionSource started) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken) => started.TrySetResult();
    }
}
