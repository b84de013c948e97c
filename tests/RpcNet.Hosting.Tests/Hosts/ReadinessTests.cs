using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>When a member says that it is ready, which is what an ordered rollout waits for.</summary>
[Tier(Tier.CI)]
public sealed class ReadinessTests
{
    private readonly InMemoryNetwork _network = new();
    private readonly LogCollector _log = new();

    [Fact]
    public async Task FirstOfTheSeeds_BecomesReadyAlone()
    {
        // The peers of an ordered StatefulSet have no address before the first is ready.
        await using var first = await StartAsync("127.0.0.1:7400", "127.0.0.1:7400", "127.0.0.1:7401", "orders-2.invalid:7402");
        await Eventually.True(() => IsReady(first), "the first replica is ready without the others");
    }

    [Fact]
    public async Task EveryNode_WithTheSameSeeds_BecomesReady()
    {
        string[] seeds = ["127.0.0.1:7410", "127.0.0.1:7411", "127.0.0.1:7412"];
        await using var first = await StartAsync(seeds[0], seeds);
        await using var second = await StartAsync(seeds[1], seeds);
        await using var third = await StartAsync(seeds[2], seeds);
        await Eventually.True(() => IsReady(first) && IsReady(second) && IsReady(third), "all are ready");
    }

    [Fact]
    public async Task Node_FoundByAnotherWhileItsOwnSeedIsDown_IsReady()
    {
        await using var first = await StartAsync("127.0.0.1:7420", "127.0.0.1:7429");
        await using var second = await StartAsync("127.0.0.1:7421", "127.0.0.1:7420");
        await Eventually.True(() => IsReady(second), "the one that joined is ready");
        await Eventually.True(() => IsReady(first), "the one that was joined is ready");
    }

    [Fact]
    public async Task Node_ThatIsNoSeed_IsNotReadyBeforeASeedAnswers()
    {
        await using var node = await StartAsync("127.0.0.1:7430", "127.0.0.1:7431");
        await Eventually.True(() => _log.Has(3008), "the silent seeds are warned of");
        Assert.False(IsReady(node));
    }

    private static bool IsReady(RpcTestHost host)
    {
        var report = host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(TestContext.Current.CancellationToken).GetAwaiter().GetResult();

        // Without a quorum it is degraded, which the HTTP endpoint answers with 200.
        return report.Entries["rpcnet-cluster"].Status != HealthStatus.Unhealthy;
    }

    private Task<RpcTestHost> StartAsync(string address, params string[] seeds)
    {
        var options = new RpcTestHostOptions { Network = _network, Settings = { ["RpcNet:Listen:Address"] = address } };
        foreach (var (index, seed) in seeds.Index())
        {
            options.Settings[$"RpcNet:Cluster:Seeds:{index}"] = seed;
        }

        return RpcTestHost.StartAsync(
            builder =>
            {
                builder.Logging.AddProvider(_log);
                builder.Services.AddRpcNet().AddCluster();
                builder.Services.AddHealthChecks().AddRpcNet();
            },
            options,
            TestContext.Current.CancellationToken);
    }
}
