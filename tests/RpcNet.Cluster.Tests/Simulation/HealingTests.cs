using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

[Tier(Tier.CI)]
public class HealingTests
{
    /// <summary>No seed is left, so the two sides only know each other from before.</summary>
    [Theory]
    [InlineData(true, 1)]
    [TierData(Tier.Nightly, true, 2)]
    [TierData(Tier.Nightly, true, 3)]
    [InlineData(false, 1)]
    [TierData(Tier.Nightly, false, 2)]
    [TierData(Tier.Nightly, false, 3)]
    public void Partition_OfTheLastFourOfManyMembers_HealsInSeconds(bool othersLeft, int seed)
    {
        var simulation = new ClusterSimulation(new SimulationOptions { Nodes = 204, Seed = seed, ConvergedStart = true, CheckInvariants = false });
        simulation.Run(TimeSpan.FromSeconds(5));
        foreach (var node in simulation.Nodes.Take(200))
        {
            if (othersLeft)
            {
                simulation.Leave(node);
            }
            else
            {
                simulation.Crash(node);
            }

            simulation.Run(TimeSpan.FromSeconds(0.5));
        }

        simulation.Run(TimeSpan.FromSeconds(60));
        simulation.Nodes[200].Group = simulation.Nodes[201].Group = 1;
        simulation.Run(TimeSpan.FromSeconds(60));
        Assert.All(simulation.Nodes.Skip(200), n => Assert.Equal(2, n.ViewSize));

        simulation.Heal();

        Assert.True(simulation.Run(TimeSpan.FromSeconds(15), simulation.IsConverged), simulation.Divergence());
    }
}
