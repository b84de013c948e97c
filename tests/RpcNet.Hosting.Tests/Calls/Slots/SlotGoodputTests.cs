using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>At three times the capacity, the slots do work that a caller still waits for.</summary>
[Tier(Tier.CI)]
public sealed class SlotGoodputTests
{
    private const int Load = 3;

    [Theory]
    [InlineData(TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, JobKind.Read, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, JobKind.Write, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 32)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, null, 32)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.OneProcess, JobKind.Write, 0)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.ThreeProcesses, JobKind.Upload, 0)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.TenantPerCall, null, 0)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, null, 0)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.TenantPerCall, JobKind.Download, 32)]
    [TierData(Tier.Nightly, TargetKind.Names, Callers.ThreeProcesses, JobKind.Resumable, 0)]
    [TierData(Tier.Nightly, TargetKind.Director, Callers.OneProcess, JobKind.Converse, 0)]
    [TierData(Tier.Nightly, TargetKind.Service, Callers.OneProcess, JobKind.LargeWrite, 0)]
    public Task Overload_OnAnyRoute_UsesTheCapacity(TargetKind target, Callers callers, JobKind? kind, int keys) =>
        MeasureAsync(FarmOptions.For(target, 2, 4, callers) with { Keys = keys }, new Demand(100, 2000, kind));

    [Theory]
    [InlineData(TargetKind.Address, Callers.TenantPerCall, 1500, 0, 2000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, 5, 0, 200)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.OneProcess, 5, 0, 2000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, 20, 0, 500)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, 500, 0, 2000)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.ThreeProcesses, 1000, 0, 2000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, 1500, 0, 2000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, 1500, 0, 2000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, 100, 90, 2000)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.ThreeProcesses, 500, 450, 2000)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, 750, 745, 2000)]
    public Task Overload_WithAnyJobLength_UsesTheCapacity(
        TargetKind target, Callers callers, int length, int spread, int patience) =>
        MeasureAsync(FarmOptions.For(target, 2, 4, callers), new Demand(length, patience, Spread: spread));

    [Theory]
    [InlineData(TargetKind.Cluster, Callers.ThreeProcesses, 500, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, 100, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, 500, 450)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.OneProcess, 1500, 0)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, 300, 200)]
    public Task Overload_WhenCallersCancelWithoutADeadline_UsesTheCapacity(
        TargetKind target, Callers callers, int length, int spread) =>
        MeasureAsync(FarmOptions.For(target, 2, 4, callers), new Demand(length, 2000, Spread: spread, Cancels: true));

    [Theory]
    [InlineData(300, 1700, false)]
    [TierData(Tier.Nightly, 100, 1700, false)]
    [TierData(Tier.Nightly, 100, 1700, true)]
    [TierData(Tier.Nightly, 50, 900, false)]
    [TierData(Tier.Nightly, 100, 1850, false)]
    [TierData(Tier.Nightly, 1700, 100, false)]
    [TierData(Tier.Nightly, 5000, 300, false)]
    [TierData(Tier.Nightly, 5000, 300, true)]
    public Task Overload_AfterTheJobsLengthHasChanged_UsesTheCapacity(int earlierLength, int length, bool cancels) =>
        MeasureAsync(new(TargetKind.Cluster, 2, 4), new Demand(length, 2000, Cancels: cancels), earlierLength);

    private static async Task MeasureAsync(FarmOptions options, Demand demand, int? earlierLength = null)
    {
        await using var farm = await Farm.StartAsync(options);
        var random = new Random(1);
        var changeAt = earlierLength is null ? 0 : 3 * demand.Patience;

        // The measurement leaves out the beginning, when the queue is still short and any order succeeds.
        var from = changeAt + (2 * demand.Patience);
        var until = from + Math.Max(2 * demand.Patience, 20 * demand.Length);
        List<Arrival> calls = [];
        for (var at = 0.0; at < until; at += (double)(MeanLength(at) + options.RoundTrip) / options.TotalSlots / Load)
        {
            var length = MeanLength(at) + random.Next(-demand.Spread, demand.Spread + 1);
            calls.Add(farm.Plan(at, length, demand.Kind) with { Patience = demand.Patience, Cancels = demand.Cancels });
        }

        var answered = (await farm.RunAsync(calls)).Where(static o => o.IsAnswered).ToList();

        var share = answered.Sum(MeasuredSlotTime) / (options.TotalSlots * (until - from));
        Farm.Report($"{share:P0} of the capacity; {answered.Count} of {calls.Count} calls answered");
        await farm.AssertInvariantsAsync();
        Assert.True(share >= 0.9, $"Answered calls used {share:P0} of the capacity.");

        int MeanLength(double at) => at < changeAt ? earlierLength!.Value : demand.Length;

        // In a shared queue, a job holds its slot for its length and one round trip.
        double MeasuredSlotTime(Outcome outcome)
        {
            var begin = outcome.EndedAt - outcome.Call.Job.Milliseconds - options.RoundTrip;
            return Math.Clamp(outcome.EndedAt, from, until) - Math.Clamp(begin, from, until);
        }
    }

    private sealed record Demand(int Length, int Patience, JobKind? Kind = JobKind.Write, int Spread = 0, bool Cancels = false);
}
