namespace RpcNet.Cluster.Tests.Coordination.Singletons;

/// <summary>Holders and voters that have missed or forgotten what happened to a lease.</summary>
[Tier(Tier.CI)]
public sealed class ForgottenLeaseTests
{
    public static MatrixTheoryData<int, string, int> Endings =>
        new([1, 2], ["crashes", "stops", "sleeps"], TestRun.Seeds(fast: 3, slow: 40));

    /// <summary>Without c, the member a is a majority on its own. A clock that's set back hides the suspension.</summary>
    [Theory]
    [InlineData(Store.Quorum, "a", "b", 0, false)]
    [InlineData(Store.Quorum, "a", "b", -3600, false)]
    [InlineData(Store.Quorum, "b", "a", -3600, false)]
    [InlineData(Store.Quorum, "b", "a", 0, true)]
    [InlineData(Store.Outside, "a", "b", -3600, true)]
    public async Task Holder_ThatWakesAfterAnotherRun_CompetesAgain(
        Store store, string holder, string witness, int clockChange, bool witnessRestarts)
    {
        await using var jobs = await new JobCluster(store).StartAsync(holder: holder);
        var stale = jobs.Runs.Single();
        await jobs.Members.DrainAsync(witness);
        await jobs.SuspendAsync(holder);
        await jobs.MovesAwayAsync(holder, 15);
        await jobs.Members.Cluster.StopAsync("c");
        if (witnessRestarts)
        {
            jobs.Configure = static builder => builder.Configuration["RpcNet:Cluster:Tags:draining"] = "true";
            await jobs.KillAsync(witness);
            await jobs.Members.Cluster.StartAsync(witness);
            await jobs.Members.Cluster.StartAsync("c");
        }

        await jobs.Members.Cluster.ChangeTimeOfDayAsync(holder, TimeSpan.FromSeconds(clockChange));
        await jobs.WakeAsync(holder);
        await jobs.Members.AdvanceUntilAsync(() => stale.Token.IsCancellationRequested, 3.5);
        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder == holder, 60);

        Assert.Equal([holder, "c", holder], jobs.Runs.Select(static r => r.Member));
        jobs.AssertNoOverlap();
    }

    /// <summary>The holder's last messages reach the new processes, which can't reach their seed.</summary>
    [Theory]
    [MemberData(nameof(Endings))]
    public async Task Members_ThatRestartBesideACutOffHolder_DoNotSucceedIt(int count, string holder, int seed)
    {
        var random = new Random(unchecked(seed * 1_000_003));
        await using var jobs = await new JobCluster(Store.Quorum, seed).StartAsync(3 + (2 * count), holder: "e");
        var restarted = new[] { "d", "c" }[..count];
        await jobs.Members.AdvanceAsync(3 * random.NextDouble());
        await jobs.Members.CutOffAsync([.. restarted, "e"]);
        foreach (var member in restarted)
        {
            await jobs.KillAsync(member);
        }

        foreach (var member in restarted)
        {
            await jobs.Members.Cluster.StartAsync(member);
        }

        await jobs.Members.AdvanceAsync(3 * random.NextDouble());

        await (holder switch
        {
            "crashes" => jobs.KillAsync("e"),
            "stops" => jobs.Members.Cluster.StopAsync("e"),
            _ => jobs.SuspendAsync("e"),
        });
        await jobs.Members.AdvanceAsync(30);

        Assert.True(jobs.Runs.ToArray() is [{ Member: "e" }, { Member: not "e" } next] && !restarted.Contains(next.Member), jobs.Members.Story);
    }

    [Theory]
    [InlineData("Static", 30)]
    [InlineData("Static", 20)]
    [InlineData("Majority", 30)]
    public async Task Majority_ThatRestartsWhileTheHolderIsCutOff_WaitsForItsLease(string rule, int seconds)
    {
        await using var jobs = new JobCluster(Store.Quorum) { LeaseSeconds = seconds };
        jobs.Configure = builder =>
        {
            builder.Configuration["RpcNet:Cluster:Quorum"] = rule;
            builder.Configuration["RpcNet:Cluster:StaticQuorum"] = "2";
        };
        await jobs.StartAsync(holder: "c");

        await jobs.Members.CutOffAsync("c");
        await jobs.KillAsync("a");
        await jobs.KillAsync("b");
        await jobs.Members.Cluster.StartAsync();
        await jobs.MovesAwayAsync("c", seconds + 2);

        jobs.AssertNoOverlap();
    }

    [Fact]
    public async Task FormerHolder_ThatLetsGoLate_DoesNotFreeTheLeaseOfItsSuccessor()
    {
        await using var jobs = new JobCluster(Store.Quorum) { LeaseSeconds = 30 };
        jobs.Configure = static builder =>
        {
            builder.Configuration["RpcNet:Cluster:Quorum"] = "Static";
            builder.Configuration["RpcNet:Cluster:StaticQuorum"] = "2";
        };
        await jobs.StartAsync(holder: "a");
        await jobs.Members.DrainAsync("b");
        await jobs.Members.Cluster.PartitionAsync(["a"], ["c"]);
        jobs.Runs.Single().To = jobs.Members.Now;
        await jobs.Members.Cluster.PauseAsync("a");
        await jobs.MovesAwayAsync("a", 40);

        await jobs.Members.CutOffAsync("c");
        await jobs.KillAsync("b");
        await jobs.Members.Cluster.StartAsync("b");
        await jobs.Members.Cluster.ResumeAsync("a");
        await jobs.MovesAwayAsync("c", 60);

        jobs.AssertNoOverlap();
    }
}
