using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>A long queue takes no room from other methods, and a full queue refuses calls and logs it.</summary>
[Tier(Tier.CI)]
public sealed class SlotBacklogTests
{
    private const int Jobs = 1100;
    private const int QueueFullEvent = 1131;

    [Theory]
    [InlineData(TargetKind.Address, Callers.OneProcess, JobKind.Write, 0, 1000)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.OneProcess, JobKind.Write, 0, 2000)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.OneProcess, null, 0, 1000)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.OneProcess, JobKind.Upload, 0, 100)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.TenantPerCall, JobKind.Download, 0, 1000)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.ThreeProcesses, JobKind.LargeWrite, 0, 1000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 0, 1000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Read, 8, 1000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, null, 0, 2000)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, JobKind.Write, 0, 1000)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.ThreeProcesses, null, 8, 1000)]
    [TierData(Tier.Nightly, TargetKind.Names, Callers.OneProcess, JobKind.Converse, 0, 1000)]
    public async Task Backlog_AtOneWorker_BlocksNoOtherMethodAndEndsAtMaxWaiting(
        TargetKind target, Callers callers, JobKind? kind, int keys, int maxWaiting)
    {
        await using var farm = await Farm.StartAsync(new(target, 1, 32, callers) { Keys = keys, MaxWaiting = maxWaiting });
        var other = farm.Channels[0].CreateClient<INewer>().WithTimeout(TimeSpan.FromMilliseconds(200));
        var running = farm.SendAsync(farm.PlanMany(farm.Options.Slots, 8000, kind));
        await farm.AdvanceAsync(200);
        var count = Jobs - farm.Options.Slots;
        var backlog = farm.SendAsync(farm.PlanMany(count, 10, kind));
        await farm.AdvanceAsync(1000);

        var unary = await TryAsync(() => other.FillAsync(1).AsTask());
        var stream = await TryAsync(() => other.CountAsync(JobCalls.Input()).AsTask());

        // CountAsync is recorded like a job, but it needs no slot.
        farm.Starts.Clear();
        await farm.AdvanceToAsync(7000);
        var waiting = farm.Waiting;
        var failed = (await farm.FinishAsync(backlog)).Where(static o => !o.IsAnswered).ToList();
        await farm.FinishAsync(running);

        var warnings = farm.Warnings.Ids.Count(static id => id == QueueFullEvent);
        Farm.Report($"Other methods: {unary}, {stream}; {waiting} waited, {failed.Count} refused, {warnings} warnings");
        Assert.Equal(("answered", "answered"), (unary, stream));
        var excess = Math.Max(0, count - maxWaiting);
        Assert.Equal((count - excess, excess), (waiting, failed.Count));
        Assert.All(failed, static o => Assert.Equal(RpcStatusCode.ResourceExhausted, o.Fault!.Status));
        Assert.DoesNotContain(failed, static o => o.Fault!.MayHaveExecuted);
        Assert.Equal(excess > 0, warnings > 0);
        await farm.AssertInvariantsAsync();

        async Task<string> TryAsync(Func<Task> call)
        {
            var error = await farm.FinishAsync(farm.Cluster.RunAsync(async () => await Record.ExceptionAsync(call)));
            return error is null ? "answered" : $"{Assert.IsType<RpcFaultException>(error).Status}";
        }
    }
}
