using Microsoft.Extensions.DependencyInjection;
using RpcNet.Server;

namespace RpcNet.Cluster.Tests.Routing;

public sealed class LoadTests
{
    [Fact]
    public async Task Member_ThatNeverCalls_ConnectsToNoWorker()
    {
        await using var cluster = await RoutingCluster.StartAsync(["a", "b", "c"], RoutingCluster.Outsider);
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromSeconds(10));

        // The director watches the load, the outsider calls; the workers have no business with each other.
        Assert.All(["a", "b", "c"], name => Assert.Equal(2, cluster.Nodes[name].Services.GetRequiredService<RpcServer>().Connections));
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Load_OfWorkersBeyondTheWatches_IsTakenForThatOfTheOthers()
    {
        string[] workers = ["a", "b", "c", "d", "e", "f"];
        await using var cluster = await RoutingCluster.StartAsync(workers, RoutingCluster.Member);
        cluster.Nodes[RoutingCluster.Member].Services.GetRequiredService<WorkerRegistry>().MaxWatches = 3;
        foreach (var script in cluster.Scripts.Values)
        {
            script.Handler = (_, token) => new ValueTask(Task.Delay(TimeSpan.FromMinutes(1), cluster.Nodes.Time, token));
        }

        // Others keep every worker equally busy. The registry rounds their average load at random, so it has to reach 8 first: while it is
        // 7.95, a worker is sometimes taken to have 7 calls, and then gets all calls of this caller for a second.
        var busy = workers.SelectMany(w => Enumerable.Range(0, 8).Select(i => cluster.Nodes[w].CreateClient<IJobs>().ChangeAsync(i).AsTask())).ToList();
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromSeconds(20));
        foreach (var script in cluster.Scripts.Values)
        {
            script.Handler = static (_, _) => ValueTask.CompletedTask;
        }

        var answers = await cluster.CallAsync(RoutingCluster.Member, 300, pause: TimeSpan.FromMilliseconds(10));

        Assert.All(busy, static b => Assert.False(b.IsCompleted));
        Assert.All(workers, w => Assert.InRange(answers.Count(a => a == w), 15, 100));
        await cluster.Nodes.AdvanceUntilAsync(Task.WhenAll(busy), TimeSpan.FromMinutes(2));
    }
}
