using RpcNet.Cluster;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

/// <summary>Accidents that follow each other before the cluster has recovered.</summary>
[Tier(Tier.CI)]
public sealed class SeededLeaseTests
{
    public static TheoryData<int> Seeds => new(TestRun.Seeds(fast: 4, slow: 300));

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Job_ThroughAccidents_NeverOverlaps_AndRunsInTheEnd(int seed)
    {
        var random = new Random(unchecked(seed * 1_000_003));
        var store = seed % 4 == 0 ? Store.Outside : Store.Quorum;
        var rule = random.GetItems([QuorumRule.Majority, QuorumRule.Majority, QuorumRule.Static, QuorumRule.Static, QuorumRule.None], 1)[0];
        var isStated = rule != QuorumRule.Majority || random.Next(2) == 0;
        var count = random.GetItems([2, 3, 3, 3, 4, 5, 6, 7], 1)[0];
        await using var jobs = new JobCluster(store, seed)
        {
            LeaseSeconds = random.GetItems([5, 10, 10, 20, 30], 1)[0],
            Number = isStated ? (count / 2) + 1 : null,
        };
        var accidents = new Accidents(jobs, random, store, staticQuorum: (count / 2) + 1);
        jobs.Work = jobs.WriteAsync;
        jobs.Configure = builder => builder.Configuration["RpcNet:Cluster:Quorum"] = $"{rule}";
        jobs.Members.Tell($"{count} members, {store}, {rule}, {jobs.Number}, {jobs.LeaseSeconds} s");
        await jobs.StartAsync(count);

        for (var step = 0; step < 8; step++)
        {
            await accidents.CauseAsync();
            await jobs.Members.AdvanceAsync(random.GetItems([0.1, 1, 5, 12, jobs.LeaseSeconds + 3], 1)[0]);
        }

        await accidents.EndAsync();
        await jobs.Members.AdvanceAsync(jobs.LeaseSeconds);
        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder is not null, 90);
        jobs.AssertNoOverlap();
    }
}
