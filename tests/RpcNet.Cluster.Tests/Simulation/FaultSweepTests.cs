using RpcNet.Testing.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

public class FaultSweepTests
{
    [Fact]
    public void Sweep_AFewSeeds_BreaksNoInvariant() => Sweep(seeds: 40, ticks: 4000);

    [Fact]
    [Tier(Tier.Sweep)]
    public void Sweep_AllSeeds_BreaksNoInvariant()
    {
        Sweep(seeds: 4096, ticks: 5000);
    }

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

    private static void Sweep(int seeds, int ticks)
    {
        var violations = new List<string>();
        Parallel.For(1, seeds + 1, seed =>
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
