using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>The waiting calls of a paused process don't hold up other callers.</summary>
[Tier(Tier.CI)]
public sealed class SlotPauseTests
{
    [Theory]
    [InlineData(TargetKind.Cluster, Callers.TenantPerCall, JobKind.Write, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, null, 32)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, JobKind.Upload, 32)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.OneProcess, JobKind.Write, 0)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.TenantPerCall, null, 0)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, null, 0)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.TenantPerCall, JobKind.Read, 0)]
    [TierData(Tier.Nightly, TargetKind.Names, Callers.OneProcess, JobKind.Converse, 0)]
    [TierData(Tier.Nightly, TargetKind.Director, Callers.TenantPerCall, JobKind.Download, 0)]
    public async Task Calls_WhileAnotherCallerIsPaused_AllSucceed(TargetKind target, Callers callers, JobKind? kind, int keys)
    {
        var options = FarmOptions.For(target, 2, 4, callers) with { Processes = 2, Keys = keys };
        await using var farm = await Farm.StartAsync(options);
        var backlog = farm.SendAsync(farm.PlanMany(208, 100, kind).Select(static c => c with { Process = 0 }));
        await farm.AdvanceAsync(80);
        await farm.Cluster.PauseAsync(farm.Processes[0].Name);

        // 20 calls a second are a quarter of the capacity.
        var calls = farm.PlanMany(300, 100, kind, interval: 50);
        var others = await farm.RunAsync(calls.Select(static c => c with { Process = 1, Patience = 2000 }));
        await farm.Cluster.ResumeAsync(farm.Processes[0].Name);
        var resumed = await farm.FinishAsync(backlog);

        Farm.Report($"The slowest call took {others.Max(static o => o.Duration):F0} ms");
        Outcome.AssertAnswered(others);
        Outcome.AssertAnswered(resumed);
        await farm.AssertInvariantsAsync();
    }
}
