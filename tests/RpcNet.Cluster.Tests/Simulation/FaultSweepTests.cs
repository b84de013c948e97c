using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

public class FaultSweepTests
{
    [Fact]
    [Tier(Tier.CI)]
    public void Sweep_AFewSeeds_BreaksNoInvariant() => Sweep(seeds: 40, ticks: 4000);

    /// <summary>The first seeds of 16 blocks, which the parts of a sweep can share.</summary>
    public static TheoryData<int> Blocks => [.. Enumerable.Range(0, 16).Select(static block => (256 * block) + 1)];

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Blocks))]
    public void Sweep_AllSeeds_BreaksNoInvariant(int firstSeed) =>
        Sweep(seeds: 256, ticks: 5000, firstSeed);

    /// <summary>The only seed leaves when the faults end. Without it, the others would never meet.</summary>
    [Fact]
    public void Sweep_SeedLeavesAsTheFaultsEnd_BreaksNoInvariant() => Assert.Empty(FaultSweep.Run(45).Violations);

    /// <summary>Two members consider each other failed, so that neither gets the other's heartbeats. The others' word has to end that.</summary>
    [Theory]
    [InlineData(226)]
    [InlineData(294)]
    public void Sweep_TwoMembersExcludeEachOther_BreaksNoInvariant(int seed) => Assert.Empty(FaultSweep.Run(seed).Violations);

    [Fact]
    public void Sweep_SameSeed_SameTraceHash() =>
        Assert.Equal(FaultSweep.Run(3, 1500).TraceHash, FaultSweep.Run(3, 1500).TraceHash);

    private static void Sweep(int seeds, int ticks, int firstSeed = 1)
    {
        var violations = new List<string>();
        Parallel.For(firstSeed, firstSeed + seeds, seed =>
        {
            var result = FaultSweep.Run(seed, ticks);
            lock (violations)
            {
                violations.AddRange(result.Violations);
            }
        });

        Assert.Empty(violations);
    }
}
