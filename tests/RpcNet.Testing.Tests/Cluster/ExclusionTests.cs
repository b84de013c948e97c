using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace RpcNet.Testing.Tests.Cluster;

public sealed class ExclusionTests
{
    [Fact]
    public async Task TwoNodesWithOneId_TheExcludedOneIsUnhealthyAndSaysWhy()
    {
        await using var cluster = new RpcTestCluster();
        cluster.Add("seed", Configure);
        cluster.Add("old", Configure, new RpcTestNodeOptions { Settings = { ["RpcNet:Cluster:NodeId"] = "worker" } });
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(cluster, "old")).Status);

        cluster.Add("new", Configure, new RpcTestNodeOptions { Settings = { ["RpcNet:Cluster:NodeId"] = "worker" } });
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        var newcomer = await CheckAsync(cluster, "new");
        Assert.Equal(HealthStatus.Unhealthy, newcomer.Status);
        Assert.Contains("RpcNet:Cluster:NodeId", newcomer.Description);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(cluster, "old")).Status);
    }

    private static async Task<HealthReportEntry> CheckAsync(RpcTestCluster cluster, string node)
    {
        var report = cluster.RunAsync(() => cluster[node].Services.GetRequiredService<HealthCheckService>().CheckHealthAsync());
        await cluster.AdvanceUntilAsync(report, TimeSpan.FromSeconds(5));
        return (await report).Entries["rpcnet-cluster"];
    }

    private static void Configure(HostApplicationBuilder builder)
    {
        builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddCluster();
        builder.Services.AddHealthChecks().AddRpcNet();
    }
}
