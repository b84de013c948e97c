using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Testing.InMemory;

namespace RpcNet.Cluster.Tests.Routing;

[Tier(Tier.CI)]
public sealed class RefusalTests
{
    [Theory]
    [InlineData(RpcStatusCode.PermissionDenied)]
    [InlineData(RpcStatusCode.Unauthenticated)]
    [InlineData(RpcStatusCode.ResourceExhausted)]
    public async Task Worker_RefusesWhatOthersServe_GetsNoCalls(RpcStatusCode status)
    {
        await using var cluster = await RoutingCluster.StartAsync(
            ["a", "b", "c", "d"], RoutingCluster.Member, links: new LinkConditions { Latency = TimeSpan.FromMilliseconds(5) });
        foreach (var script in cluster.Scripts.Values)
        {
            script.Handler = (_, token) => new ValueTask(Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Nodes.Time, token));
        }

        cluster.Scripts["b"].Handler = (_, _) => throw new RpcFaultException(status, "no");
        await CallAtOnceAsync(cluster, TimeSpan.FromSeconds(3));

        var outcomes = await CallAtOnceAsync(cluster, TimeSpan.FromSeconds(5));

        Assert.InRange(outcomes.GetValueOrDefault("failed"), 0, outcomes.Values.Sum() / 20);
    }

    [Fact]
    public async Task Callers_WhomAllWorkersRefuse_EjectNobody()
    {
        await using var cluster = await RoutingCluster.StartAsync(
            ["a", "b", "c"], RoutingCluster.Member, links: new LinkConditions { Latency = TimeSpan.FromMilliseconds(5) });
        foreach (var script in cluster.Scripts.Values)
        {
            script.Handler = static (_, _) => throw new RpcFaultException(RpcStatusCode.PermissionDenied, "not you");
        }

        await CallAtOnceAsync(cluster, TimeSpan.FromSeconds(5));

        var registry = cluster.Nodes[RoutingCluster.Member].Services.GetRequiredService<WorkerRegistry>();
        Assert.All(registry.Workers, static w => Assert.Equal(RpcEndpointState.Ready, w.State));
    }

    /// <summary>Six callers call for a while, each one call after the other.</summary>
    private static Task<ConcurrentDictionary<string, int>> CallAtOnceAsync(RoutingCluster cluster, TimeSpan time)
    {
        var jobs = cluster.Client<IJobs>(RoutingCluster.Member);
        var end = cluster.Nodes.Time.GetUtcNow() + time;
        return cluster.RunAsync(async () =>
        {
            var outcomes = new ConcurrentDictionary<string, int>();
            await Task.WhenAll(Enumerable.Range(0, 6).Select(async i =>
            {
                while (cluster.Nodes.Time.GetUtcNow() < end)
                {
                    string outcome;
                    try
                    {
                        outcome = await jobs.ChangeAsync(i);
                    }
                    catch (RpcFaultException)
                    {
                        outcome = "failed";
                    }

                    outcomes.AddOrUpdate(outcome, 1, static (_, n) => n + 1);
                }
            }));
            return outcomes;
        });
    }
}
