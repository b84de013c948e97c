using Microsoft.Extensions.DependencyInjection;
using RpcNet.Testing.InMemory;

namespace RpcNet.Cluster.Tests.Routing;

[Tier(Tier.CI)]
public sealed class UnreachableWorkerTests
{
    [Theory]
    [InlineData(RoutingCluster.Member)]
    [InlineData(RoutingCluster.Outsider)]
    public async Task Worker_CallerCannotConnectToIt_CallsGoToTheOthersInTime(string caller)
    {
        await using var cluster = await RoutingCluster.StartAsync(["a", "b", "c"], caller);

        // The others still see the worker, so that membership keeps it.
        await cluster.Nodes.PartitionAsync([caller], ["a"]);
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromSeconds(4));

        var answers = await cluster.CallAsync(
            caller, 60, new RpcCallOptions { Timeout = TimeSpan.FromSeconds(1) }, TimeSpan.FromMilliseconds(100));

        Assert.Equal(60, answers.Count);
        Assert.DoesNotContain("a", answers);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Workers_AllSlowToConnect_OneGetsTheCall()
    {
        await using var cluster = await RoutingCluster.StartAsync(
            ["a", "b"], RoutingCluster.Member, links: new LinkConditions { Latency = TimeSpan.FromMilliseconds(150) });
        cluster.Nodes[RoutingCluster.Member].Services.GetRequiredService<WorkerRegistry>().MaxWatches = 0;

        // Long enough for the connections to be closed as unused.
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromMinutes(12));

        Assert.Single(await cluster.CallAsync(RoutingCluster.Member, 1, new RpcCallOptions { Timeout = TimeSpan.FromSeconds(10) }));
    }
}
