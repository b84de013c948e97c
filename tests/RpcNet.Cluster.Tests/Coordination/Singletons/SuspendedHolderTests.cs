using RpcNet.Cluster;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

/// <summary>A holder whose time of day jumps. Its machine may have been suspended, or its clock may have been set.</summary>
public sealed class SuspendedHolderTests
{
    /// <summary>The holder notices the jump within 0.25 s, and then gives the store 1 s.</summary>
    private const double SecondsToCancel = 1.3;

    [Theory]
    [InlineData(Store.Quorum, 60, 0, false)]
    [InlineData(Store.Outside, 60, 0, true)]
    [TierData(Tier.CI, Store.Quorum, 13, 0, true)]
    [TierData(Tier.CI, Store.Quorum, 60, -3600, false)]
    [TierData(Tier.CI, Store.Outside, 13, 0, false)]
    [TierData(Tier.CI, Store.Outside, 60, -3600, true)]
    public async Task Holder_ThatWakesAfterATakeover_NeverClaimsTheLease(Store store, int seconds, int clockChange, bool isCutOff)
    {
        await using var jobs = await new JobCluster(store).StartAsync(holder: "b");
        var stale = jobs.Runs.Single();
        var membership = jobs.Members.Get<IClusterMembership>("b");
        await jobs.SuspendAsync("b");
        await jobs.Members.AdvanceAsync(seconds);
        await jobs.Members.Cluster.ChangeTimeOfDayAsync("b", TimeSpan.FromSeconds(clockChange));
        if (isCutOff)
        {
            jobs.Outside.OutageOf = static member => member == "b" ? Outage.Hangs : Outage.None;
            await jobs.Members.CutOffAsync("b");
        }

        // None of the holder's timers has run since the suspension began.
        Assert.True(jobs.Runs.Last().Lease.IsHeld);
        Assert.False(stale.Lease.IsHeld);
        Assert.False(clockChange == 0 && membership.HasQuorum);

        await jobs.WakeAsync("b");
        await jobs.Members.AdvanceUntilAsync(() => stale.Lease.IsHeld || stale.Token.IsCancellationRequested, SecondsToCancel);
        Assert.False(stale.Lease.IsHeld);
        jobs.AssertNoOverlap();
    }

    [Theory]
    [InlineData(Store.Quorum, 3600, true)]
    [InlineData(Store.Outside, -3600, false)]
    [TierData(Tier.CI, Store.Quorum, -3600, false)]
    [TierData(Tier.CI, Store.Quorum, 8, false)]
    [TierData(Tier.CI, Store.Outside, 3600, false)]
    public async Task Holder_WhoseClockIsSet_DoubtsOnlyUntilTheStoreAnswers(Store store, int seconds, bool lacksAMember)
    {
        await using var jobs = await new JobCluster(store).StartAsync(holder: "b");
        var run = jobs.Runs.Single();
        if (lacksAMember)
        {
            await jobs.Members.CutOffAsync("c");
        }

        await jobs.Members.Cluster.ChangeTimeOfDayAsync("b", TimeSpan.FromSeconds(seconds));
        Assert.False(run.Lease.IsHeld);

        await jobs.Members.AdvanceUntilAsync(() => run.Lease.IsHeld, 0.7);
        await jobs.Members.AdvanceAsync(15);
        Assert.True(jobs.Runs.ToList() is [{ Lease.IsHeld: true, Token.IsCancellationRequested: false }], jobs.Members.Story);
    }

    [Fact]
    public async Task Job_ThatReturnsBecauseOfADoubt_RunsAgain()
    {
        await using var jobs = new JobCluster(Store.Outside);
        var step = new TaskCompletionSource();
        jobs.Work = async (run, time) =>
        {
            await step.Task.WaitAsync(run.Token);
            while (run.Lease.IsHeld)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, run.Token);
            }
        };
        await jobs.StartAsync(count: 1);

        await jobs.Members.Cluster.ChangeTimeOfDayAsync("a", TimeSpan.FromHours(1));
        step.SetResult();

        await jobs.Members.AdvanceUntilAsync(() => jobs.Runs.Count == 2, 1);
        jobs.AssertNoOverlap();
    }
}
