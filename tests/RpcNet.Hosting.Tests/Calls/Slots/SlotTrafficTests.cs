using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>A request above 64 KiB travels once, when it has a slot.</summary>
[Tier(Tier.CI)]
public sealed class SlotTrafficTests
{
    private const int Running = 3;
    private const int Waiting = 60;

    [Theory]
    [InlineData(TargetKind.Cluster, Callers.OneProcess, 0, 70, false)]
    [InlineData(TargetKind.Address, Callers.TenantPerCall, 0, 70, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, 0, 1024, false)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, 0, 1024, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, 0, 70, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, 0, 200, false)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, 16, 200, false)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.OneProcess, 0, 1024, false)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, 0, 200, false)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.ThreeProcesses, 16, 200, true)]
    [TierData(Tier.Nightly, TargetKind.Names, Callers.ThreeProcesses, 0, 200, false)]
    [TierData(Tier.Nightly, TargetKind.Director, Callers.OneProcess, 0, 200, true)]
    public async Task LargeRequest_ThatWaits_TravelsOnce(TargetKind target, Callers callers, int keys, int kib, bool isCold)
    {
        var sent = new SentBytes();
        var options = FarmOptions.For(target, Running, 1, callers) with { Keys = keys };
        await using var farm = await Farm.StartAsync(options, sent.Watch);
        var data = new byte[kib * 1024];
        new Random(1).NextBytes(data);
        var before = sent.Count;

        var first = SendAsync(farm.PlanMany(Running, 2000, JobKind.Write));
        if (!isCold)
        {
            await farm.AdvanceAsync(500);
        }

        var others = SendAsync(farm.PlanMany(Waiting, 600, JobKind.Write));
        await farm.AdvanceAsync(500);
        var early = CountRequests();
        await farm.FinishAsync(Task.WhenAll(first, others));
        var total = CountRequests();

        Farm.Report($"{early:F1} requests sent while {Running} calls ran; {total:F1} for all {Running + Waiting} calls");
        await farm.AssertInvariantsAsync();

        // Headers and gossip take less than one request.
        const double Allowance = 0.9;
        Assert.InRange(early, Running, Running + Allowance);
        Assert.InRange(total, Running + Waiting, (1.02 * (Running + Waiting)) + Allowance);

        double CountRequests() => (double)(sent.Count - before) / data.Length;

        Task<string[]> SendAsync(List<Arrival> calls) =>
            farm.Cluster.RunAsync(() => Task.WhenAll(calls.Select(c => farm.ClientFor(c).WriteAsync(c.Job, data).AsTask())));
    }
}
