using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>While the queue keeps up, the oldest call goes first. A call keeps its age when it's repeated.</summary>
[Tier(Tier.CI)]
public sealed class SlotOrderTests
{
    [Theory]
    [InlineData(TargetKind.Cluster, Callers.OneProcess, null, 0, true)]
    [InlineData(TargetKind.Address, Callers.OneProcess, JobKind.Write, 0, false)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 0, false)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Write, 0, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, null, 1, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, JobKind.Write, 0, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, JobKind.Write, 0, false)]
    [TierData(Tier.Nightly, TargetKind.Address, Callers.TenantPerCall, null, 0, true)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, JobKind.Upload, 0, true)]
    [TierData(Tier.Nightly, TargetKind.Names, Callers.OneProcess, null, 0, false)]
    public async Task Calls_WhileTheQueueKeepsUp_StartOldestFirst(
        TargetKind target, Callers callers, JobKind? kind, int keys, bool cancelsSome)
    {
        await using var farm = await Farm.StartAsync(FarmOptions.For(target, 2, 1, callers) with { Keys = keys });
        var calls = farm.PlanMany(40, 300, kind, interval: 50).ConvertAll(static c => c with { Patience = 30_000 });
        int[] cancelled = cancelsSome ? [10, 11, 12, 25] : [];
        foreach (var i in cancelled)
        {
            calls[i] = calls[i] with { Cancels = true, Patience = 800 };
        }

        var outcomes = await farm.RunAsync(calls);

        // Each process has a line for each method. Between lines, two offers at once can swap neighbors.
        var starts = calls.Join(farm.Starts, static c => c.Job, static s => s.Job, static (c, s) => (Call: c, s.At)).ToList();
        var overtaken = starts.Count(older => starts.Exists(s => s.At < older.At && IsBehind(s.Call, older.Call)));
        Farm.Report($"{overtaken} of {starts.Count} calls started after a newer call");
        Outcome.AssertAnswered([.. outcomes.Where(static o => !o.Call.Cancels)]);
        Assert.Equal(0, overtaken);
        await farm.AssertInvariantsAsync();

        static bool IsBehind(Arrival call, Arrival other) =>
            call.Process == other.Process && call.At - other.At > (call.Job.Kind == other.Job.Kind ? 0 : 300);
    }

    [Theory]
    [InlineData(TargetKind.Cluster, null)]
    [TierData(Tier.Nightly, TargetKind.Address, JobKind.Write)]
    [TierData(Tier.Nightly, TargetKind.Address, JobKind.Upload)]
    [TierData(Tier.Nightly, TargetKind.Agents, null)]
    public async Task Calls_ThatAreRefusedForMemory_KeepTheirPlaces(TargetKind target, JobKind? kind)
    {
        await using var farm = await Farm.StartAsync(FarmOptions.For(target, 1, 1) with { HasOwnBudgets = true });
        var calls = farm.PlanMany(20, 300, kind, interval: 10).ConvertAll(static c => c with { Patience = 60_000 });
        var server = farm.Workers[0].Get<RpcServer>();
        var running = farm.SendAsync(calls);
        await farm.AdvanceToAsync(1000);

        SetShortage(1L << 40);
        await farm.AdvanceToAsync(6000);
        SetShortage(-1L << 40);

        Outcome.AssertAnswered(await farm.FinishAsync(running));
        Assert.DoesNotContain(farm.Starts, static start => start.At is > 1100 and < 6000);
        Assert.All(farm.Starts.GroupBy(static s => s.Job.Kind), line => Assert.Equal(line.OrderBy(static s => s.Job.Id), line));
        await farm.AssertInvariantsAsync();

        void SetShortage(long bytes)
        {
            foreach (var method in server.Services.Methods)
            {
                method.Memory.Add(bytes);
            }

            foreach (var connection in server.OpenConnections)
            {
                connection.Memory.Add(bytes);
            }
        }
    }

    [Theory]
    [InlineData(TargetKind.Cluster, Callers.OneProcess, JobKind.Resumable, JobKind.Write, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Resumable, JobKind.Resumable, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Read, JobKind.Read, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.OneProcess, JobKind.Resumable, JobKind.Resumable, 16)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.TenantPerCall, JobKind.Resumable, JobKind.Resumable, 0)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, JobKind.Resumable, JobKind.Resumable, 0)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, JobKind.Resumable, JobKind.Resumable, 0)]
    [TierData(Tier.Nightly, TargetKind.Names, Callers.OneProcess, JobKind.Resumable, null, 0)]
    [TierData(Tier.Nightly, TargetKind.Director, Callers.TenantPerCall, JobKind.Read, null, 0)]
    public async Task Job_WhoseWorkerDies_TakesTheNextFreeSlot(
        TargetKind target, Callers callers, JobKind kind, JobKind? newerKind, int keys)
    {
        await using var farm = await Farm.StartAsync(new(target, 3, 1, callers) { Keys = keys });
        var oldest = farm.Plan(0, 60_000, kind);
        _ = farm.SendAsync([oldest]);
        await farm.AdvanceToAsync(1000);
        _ = farm.SendAsync(farm.PlanMany(2 + 12, 60_000, newerKind, interval: 20));
        await farm.AdvanceToAsync(50_000);

        await farm.Cluster.KillAsync(farm.Starts.First().Worker);
        farm.Reset();
        await farm.Cluster.AdvanceUntilAsync(() => farm.Starts.Any(s => s.Job == oldest.Job), TimeSpan.FromMinutes(14));

        Farm.Report($"The job stood still for {farm.Now / 1000:F1} s");
        Assert.InRange(farm.Now, 10_000, 12_000);
    }

    [Fact]
    public async Task Job_WhoseOnlyServerRestarts_StaysAheadOfNewerJobs()
    {
        await using var farm = await Farm.StartAsync(new(TargetKind.Address, 1, 1) { WaitsForReady = true });
        var plan = farm.PlanMany(13, 2000, JobKind.Resumable, interval: 50);
        var calls = farm.SendAsync(plan);
        await farm.AdvanceAsync(1500);

        await farm.Cluster.KillAsync(farm.Workers[0].Name);
        farm.Starts.Clear();
        await farm.AdvanceAsync(1000);
        await farm.StartAgainAsync(farm.Workers[0].Name);
        var outcomes = await farm.FinishAsync(calls);

        // One newer job may take the free slot while the interrupted job backs off.
        var ahead = farm.Starts.TakeWhile(s => s.Job != plan[0].Job).Count();
        Farm.Report($"{ahead} newer jobs started first");
        Outcome.AssertAnswered(outcomes);
        Assert.InRange(ahead, 0, 1);
    }
}
