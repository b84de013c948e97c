using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Until a call has started, no stop, crash or restart of a worker fails it.</summary>
[Tier(Tier.CI)]
public sealed class SlotRestartTests
{
    private const int Calls = 12;

    /// <summary>Long enough to keep a slot until the test has counted the waiting calls.</summary>
    private const int Length = 3000;

    public static IEnumerable<ITheoryDataRow> Losses => TestRun.Rows(new MatrixTheoryData<TargetKind, bool, bool>(
        [TargetKind.Cluster, TargetKind.Names, TargetKind.Agents], [false, true], [false, true]));

    public static IEnumerable<ITheoryDataRow> Restarts => TestRun.Rows(new MatrixTheoryData<TargetKind, Callers, bool>(
        [TargetKind.Address, TargetKind.Cluster, TargetKind.Agents], Enum.GetValues<Callers>(), [false, true]));

    [Theory]
    [MemberData(nameof(Losses))]
    public Task WaitingCalls_WhenAWorkerOrTheirKeysOwnerEnds_RunElsewhere(TargetKind target, bool hasKey, bool isKilled) =>
        CheckAsync(new(target, 3, 1) { Keys = hasKey ? 1 : 0 }, farm => farm.EndAsync(farm.Starts.First().Worker, isKilled));

    [Theory]
    [InlineData(TargetKind.Cluster, Callers.OneProcess, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, Callers.ThreeProcesses, false)]
    [TierData(Tier.Nightly, TargetKind.Names, Callers.TenantPerCall, true)]
    [TierData(Tier.Nightly, TargetKind.Agents, Callers.OneProcess, false)]
    public Task WaitingCalls_WhenTheRemainingQueuesAreFull_KeepWaiting(TargetKind target, Callers callers, bool isKilled) =>
        CheckAsync(
            new(target, 2, 1, callers) { MaxWaiting = Calls / 2 },
            farm => farm.EndAsync(farm.Workers[0].Name, isKilled));

    [Theory]
    [MemberData(nameof(Restarts))]
    public Task WaitingCalls_WhenTheOnlyWorkerRestarts_RunAfterwards(TargetKind target, Callers callers, bool isKilled) =>
        CheckAsync(new(target, 1, 1, callers), farm => RestartAllAsync(farm, isKilled));

    [Theory]
    [InlineData(TargetKind.Cluster, 1, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, 1, false)]
    [TierData(Tier.Nightly, TargetKind.Cluster, 0, true)]
    [TierData(Tier.Nightly, TargetKind.Director, 0, true)]
    [TierData(Tier.Nightly, TargetKind.Names, 0, false)]
    [TierData(Tier.Nightly, TargetKind.Agents, 1, true)]
    public Task WaitingCalls_WhenAllWorkersRestart_RunAfterwards(TargetKind target, int keys, bool isKilled) =>
        CheckAsync(new(target, 2, 1) { Keys = keys }, farm => RestartAllAsync(farm, isKilled));

    [Fact]
    public async Task ShortUploads_WhenTheOnlyWorkerStopsAndReturns_AllRun()
    {
        await using var farm = await Farm.StartAsync(new(TargetKind.Address, 1, 1));
        var calls = farm.SendAsync(farm.PlanMany(100, 10, JobKind.Upload));
        await farm.AdvanceAsync(100);

        await RestartAllAsync(farm, isKilled: false);

        Outcome.AssertAnswered(await farm.FinishAsync(calls));
    }

    private static async Task RestartAllAsync(Farm farm, bool isKilled)
    {
        foreach (var worker in farm.Workers)
        {
            await farm.EndAsync(worker.Name, isKilled);
        }

        await farm.AdvanceAsync(3000);
        foreach (var worker in farm.Workers)
        {
            await farm.StartAgainAsync(worker.Name);
        }
    }

    private static async Task CheckAsync(FarmOptions options, Func<Farm, Task> disturb)
    {
        await using var farm = await Farm.StartAsync(options);
        var running = farm.SendAsync(farm.PlanMany(options.Keys > 0 ? 1 : options.Workers, Length, JobKind.Write));
        await farm.AdvanceAsync(200);
        var plan = farm.PlanMany(Calls, Length, interval: 20).ConvertAll(static c => c with { Patience = 120_000 });
        var calls = farm.SendAsync(plan);
        await farm.AdvanceAsync(1300);
        Assert.Equal(Calls, farm.Waiting);

        await disturb(farm);
        var started = farm.Starts.Count;
        await farm.Cluster.AdvanceUntilAsync(() => calls.IsCompleted || IsSettled(), TimeSpan.FromMinutes(3));
        var reported = farm.Waiting;
        var waiting = plan.Count(c => farm.Starts.All(s => s.Job != c.Job));

        Farm.Report($"The workers reported {reported} of {waiting} waiting calls");
        Outcome.AssertAnswered(await farm.FinishAsync(calls));

        // A full queue may or may not count the calls beyond its limit.
        Assert.InRange(reported, Math.Min(waiting, options.MaxWaiting), waiting);
        await farm.FinishAsync(running);
        await farm.AssertInvariantsAsync();

        // Every caller has had time to reconnect, and no slot is changing hands.
        bool IsSettled() => farm.Starts.Count > started + 1 && farm.Now - farm.Starts.Last().At is > 500 and < 1400;
    }
}
