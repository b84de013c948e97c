using RpcNet.Cluster;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

/// <summary>The only seed has stopped, and the two other members crash and restart, one after the other.</summary>
[Tier(Tier.CI)]
public sealed class StoppedSeedTests
{
    private const int SeedsSilent = 3008;

    public static TheoryData<int> Seeds => [.. TestRun.Seeds(fast: 2, slow: 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Member_FoundJustBeforeTheOtherRestarts_KeepsTheClusterGoing(int seed)
    {
        await using var jobs = await new JobCluster(Store.Quorum, seed).StartAsync();

        await RestartBothAsync(jobs, secondsTogether: 0.1);

        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder is not null, 30);
        jobs.AssertNoOverlap();
    }

    [Fact]
    public async Task Members_WithoutATable_WarnOfTheSeed_AndGoOnWhenItReturns()
    {
        await using var jobs = await new JobCluster(Store.Quorum).StartAsync();

        await RestartBothAsync(jobs, secondsTogether: 0);
        await jobs.Members.AdvanceAsync(10);
        jobs.Members.Log.Clear();
        await jobs.Members.AdvanceAsync(40);

        Assert.Equal(2, CountMembers(jobs, "b"));
        Assert.Null(jobs.Holder);
        Assert.Contains(jobs.Members.Log, static entry => entry is { Member: "b", Id: SeedsSilent });

        await jobs.Members.Cluster.StartAsync("a");
        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder is not null, 30);
    }

    private static int CountMembers(JobCluster jobs, string member) => jobs.Members.Get<IClusterMembership>(member).Members.Length;

    private static async Task RestartBothAsync(JobCluster jobs, double secondsTogether)
    {
        await jobs.Members.Cluster.StopAsync("a");
        await jobs.Members.AdvanceAsync(20);
        await jobs.KillAsync("b");
        await jobs.Members.Cluster.StartAsync("b");

        // A step is shorter than a message's way.
        for (var step = 0; step < 10_000 && CountMembers(jobs, "b") < 2; step++)
        {
            await jobs.Members.AdvanceAsync(0.001);
        }

        await jobs.Members.AdvanceAsync(secondsTogether);
        await jobs.KillAsync("c");
        await jobs.Members.Cluster.StartAsync("c");
    }
}
