using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>No slot idles during a burst, even with many distant workers.</summary>
[Tier(Tier.CI)]
public sealed class SlotBurstTests
{
    private const int Length = 200;

    [Theory]
    [InlineData(TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 0, 1)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 0, 2)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 0, 3)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, null, 0, 4)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, JobKind.Write, 0, 5)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, JobKind.Read, 0, 6)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 100, 7)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.ThreeProcesses, null, 0, 8)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, JobKind.Write, 0, 9)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.ThreeProcesses, JobKind.Download, 0, 10)]
    [TierData(Tier.Nightly, TargetKind.Names, Callers.OneProcess, JobKind.Upload, 0, 11)]
    [TierData(Tier.Nightly, TargetKind.Director, Callers.TenantPerCall, JobKind.LargeWrite, 0, 12)]
    public async Task Burst_ForTwelveSlots_TakesAsLongAsInOneSharedQueue(
        TargetKind target, Callers callers, JobKind? kind, int keys, int seed)
    {
        var options = FarmOptions.For(target, 12, 1, callers) with { RoundTrip = 40, Keys = keys, Seed = seed };
        await using var farm = await Farm.StartAsync(options);

        var outcomes = await farm.RunAsync(farm.PlanMany(300, Length, kind));

        var rounds = outcomes.Length / options.TotalSlots;
        if (keys > 0)
        {
            // No queue can finish before the busiest owner does.
            rounds = farm.Starts.CountBy(static s => s.Worker).Max(static worker => worker.Value);
        }

        var ratio = farm.Now / (rounds * (Length + options.RoundTrip));
        Farm.Report($"{farm.Now / 1000:F1} s, {ratio:F2} times the shared queue's time");
        Outcome.AssertAnswered(outcomes);
        await farm.AssertInvariantsAsync();
        Assert.InRange(ratio, 0, 1.15);
    }
}
