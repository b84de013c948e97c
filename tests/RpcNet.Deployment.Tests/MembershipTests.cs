namespace RpcNet.Deployment.Tests;

/// <summary>SIGKILL and restarts among five processes.</summary>
[Tier(Tier.CI)]
public sealed class MembershipCrashTests
{
    [Fact]
    public async Task Kill_OneOfFive_IsFailedOnceByEachAndReturnsAtItsAddressWithANewGeneration()
    {
        await using var cluster = new NodeCluster(5);
        await cluster.StartAllAsync();
        var first = await GenerationAsync(cluster["n4"]);

        await cluster.KillAsync("n4");
        await cluster.SettleAsync();
        foreach (var node in cluster.Running)
        {
            Assert.Equal($"{node.Id} failed n4 {first}", Assert.Single(node.Lines(), l => l.Contains(" failed ", StringComparison.Ordinal)));
        }

        var again = cluster.Start("n4");
        await cluster.SettleAsync();
        var second = await GenerationAsync(again);
        Assert.True(second > first);
        foreach (var node in cluster.Running.Where(n => n != again))
        {
            await node.ExpectAsync($"joined n4 {second}");
            Assert.Single(node.Lines(), l => l.Contains(" failed ", StringComparison.Ordinal));
        }
    }

    internal static async Task<ulong> GenerationAsync(NodeProcess node)
    {
        var ready = await node.ExpectAsync($"{node.Id} ready ");
        return ulong.Parse(ready.Split(' ')[2], System.Globalization.CultureInfo.InvariantCulture);
    }
}

/// <summary>SIGSTOP and SIGCONT among five processes.</summary>
[Tier(Tier.CI)]
public sealed class MembershipPauseTests
{
    [Fact]
    public async Task Stop_OneOfFiveUntilItIsFailed_AccusesNobodyWhenItWakesAndIsBack()
    {
        await using var cluster = new NodeCluster(5);
        await cluster.StartAllAsync();
        var sleeper = cluster["n2"];
        var others = cluster.Running.Where(n => n != sleeper).ToArray();

        // While the processes start and connect, a probe can fail for real, just before the stop.
        await Task.WhenAll(cluster.Running.Select(static n => n.ProbedAsync(members: 1, probes: 9)));
        var suspicions = (await sleeper.StatsAsync())["n2"]["suspicions"];
        sleeper.Signal(ProcessSignal.Stop);
        foreach (var node in others)
        {
            await node.ExpectAsync("suspect n2 by ");
            await node.ExpectAsync("failed n2 ");
        }

        var marks = cluster.Mark();
        sleeper.Signal(ProcessSignal.Continue);

        // What it believes as it wakes counts; later a loaded machine may give anybody a reason for a suspicion.
        await sleeper.ExpectAsync(" log 3012 ", marks[sleeper]);
        var atWaking = (await sleeper.StatsAsync())["n2"]["suspicions"];
        Assert.True(atWaking == suspicions, $"n2 has suspected a member:\n{sleeper.Output}");
        foreach (var node in others)
        {
            await node.ExpectAsync("joined n2 ", marks[node]);
        }

        await cluster.SettleAsync();
        var stats = (await sleeper.StatsAsync())["n2"];
        Assert.True(stats["pauses"] >= 1);
        Assert.Equal(0, stats["failures"]);
        Assert.DoesNotContain(sleeper.Lines(), l => l.Contains(" failed ", StringComparison.Ordinal));
        Assert.All(others, n => Assert.Single(n.Lines(), l => l.Contains(" failed ", StringComparison.Ordinal)));
    }
}

/// <summary>A thread pool that runs nothing.</summary>
public sealed class MembershipStarvationTests
{
    private const string Members = "abcde";

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("")]
    [InlineData("pool")]
    [InlineData("tcp")]
    public async Task Starve_TheThreadPoolOfFiveMembers_AccusesNobody(string transport)
    {
        Engine.Require();
        using var folder = new TempFolder();
        var addresses = Members.Select(m => $"{m}=127.0.0.1:{Ports.Find()}").ToArray();
        await using var process = NodeProcess.Start(
            string.Join(',', addresses),
            addresses[0][2..],
            folder.Path,
            environment: ("RPCNET_NODE_TRANSPORT", transport));
        foreach (var member in Members)
        {
            await process.ExpectAsync($"{member} view a,b,c,d,e");
        }

        // One round of probes and more, so that everybody has a connection to everybody.
        await process.ProbedAsync(Members.Length, 9);
        var from = process.LineCount;
        var before = await process.StatsAsync(Members.Length);
        process.Send("starve 5");
        await process.ExpectAsync("starved ", from);
        var after = await process.StatsAsync(Members.Length);
        Assert.DoesNotContain(process.Lines(), l => l.Contains("starvation", StringComparison.Ordinal));
        if (transport == "tcp")
        {
            // Only the connections need the pool, so probes are sent and nobody can answer.
            await process.ProbedAsync(Members.Length, after["a"]["probes"] + 8);
            after = await process.StatsAsync(Members.Length);
        }
        else if (transport == "" && RpcNet.Transports.Ngtcp2.Ngtcp2Transport.IsSupported)
        {
            // Ten were due, more if the machine was slow to tell. If it gives this process little time some may fall away, but not the most.
            Assert.All(Members, m => Assert.True(after[$"{m}"]["probes"] - before[$"{m}"]["probes"] >= 6));
            Assert.All(Members, m => Assert.True(after[$"{m}"]["messages.received"] - before[$"{m}"]["messages.received"] >= 15));
        }
        else
        {
            await process.ExpectAsync(" log 3012 ", from);
            await process.ProbedAsync(Members.Length, after["a"]["probes"] + 8);
            after = await process.StatsAsync(Members.Length);
            Assert.All(Members, m => Assert.InRange(after[$"{m}"]["pauses"] - before[$"{m}"]["pauses"], 1, 4));
        }

        Assert.All(Members, m => Assert.Equal(before[$"{m}"]["suspicions"], after[$"{m}"]["suspicions"]));
        Assert.DoesNotContain(process.Lines(from), l => l.Contains(" suspect ", StringComparison.Ordinal) || l.Contains(" failed ", StringComparison.Ordinal));
    }
}
