using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Waiting at the client costs nothing where it doesn't help.</summary>
[Tier(Tier.CI)]
public sealed class SlotCostTests
{
    [Theory]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.Cluster)]
    public async Task Call_ToAFreeSlotBesideAJobThatHasWaited_TakesOneRoundTrip(TargetKind target)
    {
        await using var farm = await Farm.StartAsync(new(target, 1, 2) { RoundTrip = 40 });
        var earlier = farm.SendAsync([.. farm.PlanMany(2, 1000, JobKind.Write), farm.Plan(500, 3000, JobKind.Write)]);
        await farm.AdvanceAsync(2000);

        var outcome = Assert.Single(await farm.RunAsync(farm.PlanMany(1, 0, JobKind.Write)));

        Assert.InRange(outcome.Duration, 40, 45);
        Outcome.AssertAnswered([outcome, .. await farm.FinishAsync(earlier)]);
    }

    [Theory]
    [InlineData(TargetKind.Address, JobKind.Upload)]
    [InlineData(TargetKind.Cluster, JobKind.Write)]
    [TierData(Tier.Nightly, TargetKind.Address, JobKind.Write)]
    [TierData(Tier.Nightly, TargetKind.Agents, JobKind.Download)]
    public async Task Jobs_ShorterThanARoundTrip_KeepTheSlotBusy(TargetKind target, JobKind kind)
    {
        await using var farm = await Farm.StartAsync(new(target, 1, 1) { RoundTrip = 40 });

        Outcome.AssertAnswered(await farm.RunAsync(farm.PlanMany(200, 10, kind)));

        // With a round trip for each job, they'd take 10 s.
        Assert.InRange(farm.Starts.Last().At - farm.Starts.First().At, 1990, 2400);
    }

    [Fact]
    public async Task ShortJobs_ThatHaveComeAheadOfALongJobsSlot_MoveToAnotherWorker()
    {
        await using var farm = await Farm.StartAsync(new(TargetKind.Cluster, 2, 1));
        var before = farm.SendAsync([.. farm.PlanMany(50, 5, JobKind.Write), farm.Plan(30, 5000, JobKind.Write)]);
        await farm.AdvanceAsync(40);

        var after = await farm.RunAsync(farm.PlanMany(50, 5, JobKind.Write));

        Assert.InRange(after.Max(static o => o.Duration), 0, 1000);
        Outcome.AssertAnswered([.. after, .. await farm.FinishAsync(before)]);
    }
}
