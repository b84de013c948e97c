using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>The same arrivals run with control and without. To run other seeds, set RPCNET_SEEDS.</summary>
[Tier(Tier.CI)]
public sealed class OverloadControllerTests
{
    /// <summary>For each rule, a workload that misses a target without it.</summary>
    private static readonly Dictionary<OverloadRules, (string Workload, int Seed)> Witnesses = new()
    {
        [OverloadRules.LongStreams] = ("long streams", 1),
        [OverloadRules.WithinCapacity] = (Targets.ShortRun, 140),
        [OverloadRules.ToleratedLoad] = ("queue polls", 4),
        [OverloadRules.AnswersHoldUp] = ("queue polls", 6),
        [OverloadRules.MuchToLose] = (Targets.ShortRun, 496),
        [OverloadRules.SlowWork] = (Targets.ShortRun, 56),
        [OverloadRules.LittleToGain] = ("more hits than capacity", 5),
        [OverloadRules.UsualLoad] = (Targets.ShortRun, 2595),
        [OverloadRules.Backoff] = (Targets.ShortRun, 1323),
        [OverloadRules.Canaries] = (Targets.ShortRun, 1840),
        [OverloadRules.PatientCalls] = ("patient caller", 2),
        [OverloadRules.Lulls] = ("waves", 2),
        [OverloadRules.CheapCalls] = ("warming cache", 2),
        [OverloadRules.Expiry] = ("polls that look overloaded", 1),
        [OverloadRules.ThreadWaits] = ("threads", 2),
        [OverloadRules.FlatLatency] = ("nearly quick", 5),
        [OverloadRules.AlignedRaises] = ("mixed methods", 4),
    };

    public static TheoryData<string> Overloaded { get; } = new(Workloads.Overloaded);

    public static TheoryData<string> Ambiguous { get; } = new(Workloads.Ambiguous);

    public static TheoryData<string> Healthy { get; } = new(Workloads.Healthy);

    public static TheoryData<string> Rules { get; } = new(Enum.GetNames<OverloadRules>().Except(["None", "All"]));

    [Fact]
    public void Control_InADrawnDisturbance_DoesNoHarm() => AssertNoMiss(Targets.Disturbed, TestRun.Seeds(fast: 60, slow: 1000));

    [Theory]
    [MemberData(nameof(Healthy))]
    public void Control_WhereALimitWouldNotHelp_DoesNoHarm(string workload) => AssertNoMiss(workload, TestRun.Seeds(fast: 1, slow: 40));

    [Theory]
    [MemberData(nameof(Overloaded))]
    public void Overload_ThatIsPlain_KeepsMostOfTheCapacity(string workload) => AssertNoMiss(workload, TestRun.Seeds(fast: 2, slow: 40));

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Ambiguous))]
    public void Overload_ThatIsAmbiguous_IsNeverHarmedAndMostlyHelped(string workload)
    {
        var seeds = TestRun.Seeds(fast: 40, slow: 40);

        Assert.All(seeds, seed => Assert.Null(Targets.FindHarm(workload, seed)));

        // At a cold start, a shared processor can make even the first answer slow.
        var least = workload.StartsWith("processor", StringComparison.Ordinal) ? 0.95 : 0.5;
        Assert.InRange(seeds.Average(seed => Targets.FindLackOfHelp(workload, seed) is null ? 1 : 0), least, 1);
    }

    [Fact]
    public void Overload_ThatIsLeftAlone_CausesAWarning()
    {
        var run = new Workloads("more hits than capacity", new Simulation(seed: 5, OverloadRules.All));

        Assert.Contains(OverloadRules.LittleToGain, run.World.Warnings);
        Assert.True(run.World.Log[^1].Change is LimitChange { To: OverloadState.Off, Reason: LimitReason.CheapCallsLost });
    }

    [Theory]
    [MemberData(nameof(Rules))]
    public void Rule_SwitchedOff_IsMissedByAWorkload(string name)
    {
        var rule = Enum.Parse<OverloadRules>(name);
        var (workload, seed) = Witnesses[rule];

        Assert.Null(Targets.FindMiss(workload, seed));
        Assert.NotNull(Targets.FindMiss(workload, seed, OverloadRules.All & ~rule));
    }

    private static void AssertNoMiss(string workload, int[] seeds)
    {
        var misses = seeds.Select(seed => Targets.FindMiss(workload, seed)).OfType<string>().ToList();
        Assert.True(misses.Count == 0, string.Join('\n', misses));
    }
}
