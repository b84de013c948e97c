namespace RpcNet.Deployment.Tests;

/// <summary>What takes minutes: seeds that come and go, rolling restarts, a full connection. One after the other.</summary>
public sealed class MembershipChaosTests
{
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Kill_ThreeOfNineAtOnce_EachIsFailedOnceByEachSurvivor()
    {
        await using var cluster = new NodeCluster(9, seeds: 2);
        await cluster.StartAllAsync();

        await Task.WhenAll(cluster.KillAsync("n0"), cluster.KillAsync("n4"), cluster.KillAsync("n8"));
        await cluster.SettleAsync();

        foreach (var node in cluster.Running)
        {
            var failed = node.Lines().Where(l => l.Contains(" failed ", StringComparison.Ordinal)).Select(l => l.Split(' ')[2]);
            Assert.Equal(["n0", "n4", "n8"], failed.Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task RollingRestart_OfAllFive_NobodyEverFails()
    {
        await using var cluster = new NodeCluster(5, seeds: 2);
        await cluster.StartAllAsync();

        foreach (var id in cluster.Ids)
        {
            var before = await MembershipCrashTests.GenerationAsync(cluster[id]);
            await cluster.StopAsync(id);
            await cluster.SettleAsync();
            cluster.Start(id);
            await cluster.SettleAsync();
            Assert.True(await MembershipCrashTests.GenerationAsync(cluster[id]) > before);
            foreach (var node in cluster.Running.Where(n => n.Id != id))
            {
                Assert.Contains($"{node.Id} left {id} {before}", node.Lines());
            }
        }

        Assert.All(cluster.Running, n => Assert.DoesNotContain(n.Lines(), l => l.Contains(" failed ", StringComparison.Ordinal)));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Seed_DeadAtStart_AllJoinWhenItAppears()
    {
        await using var cluster = new NodeCluster(5);
        foreach (var id in cluster.Ids.Skip(1))
        {
            cluster.Start(id);
        }

        foreach (var node in cluster.Running)
        {
            await node.ExpectAsync(" log 3008 ");
            await node.ExpectViewAsync(node.Id);
        }

        cluster.Start("n0");
        await cluster.SettleAsync();
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Seeds_AllDeadAndBack_TheClusterIsOneAgainAndTakesANewcomer()
    {
        await using var cluster = new NodeCluster(7, seeds: 2);
        foreach (var id in cluster.Ids.SkipLast(1))
        {
            cluster.Start(id);
        }

        await cluster.SettleAsync();
        await Task.WhenAll(cluster.KillAsync("n0"), cluster.KillAsync("n1"));
        await cluster.SettleAsync();

        // A newcomer knows nobody but the dead seeds, and the seeds that return know nobody at all.
        var newcomer = cluster.Start("n6");
        await newcomer.ExpectAsync(" log 3008 ");
        await newcomer.ExpectViewAsync("n6");
        cluster.Start("n0");
        cluster.Start("n1");
        await cluster.SettleAsync();
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Flood_OfOneRpcConnection_FailsNobodyAndLosesNoGossip()
    {
        await using var cluster = new NodeCluster(5);
        await cluster.StartAllAsync();
        var marks = cluster.Mark();
        var ends = new[] { cluster["n1"], cluster["n2"] };
        var before = new Dictionary<string, Dictionary<string, double>>();
        foreach (var node in ends)
        {
            before[node.Id] = (await node.StatsAsync())[node.Id];
        }

        cluster["n1"].Send($"flood {cluster.AddressOf("n2")} 10");
        await cluster["n1"].ExpectAsync(" flooded ");

        // A suspicion may come from this machine's load; that the gossip does not wait behind the bytes shows in that nothing is lost.
        Assert.All(cluster.Running, n => Assert.DoesNotContain(n.Lines(marks[n]), l => l.Contains(" failed ", StringComparison.Ordinal)));
        foreach (var node in ends)
        {
            var stats = (await node.StatsAsync())[node.Id];
            Assert.Equal((0, 0), (Grown("failures"), Grown("messages.dropped")));
            Assert.InRange(Grown("failed_probes"), 0, Grown("probes") / 4);

            double Grown(string name) => stats[name] - before[node.Id][name];
        }
    }
}
