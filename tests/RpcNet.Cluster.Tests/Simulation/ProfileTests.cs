using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

/// <summary>Runs each profile in the network that it's for: the times of docs/run-a-cluster/members.md, and no member that fails for a slow network.</summary>
public class ProfileTests
{
    [Theory]
    [InlineData(ClusterProfile.Local, 0.1, 0.5, 0, 0.5, 4)]
    [InlineData(ClusterProfile.Lan, 0.5, 5, 0.01, 2, 8)]
    [InlineData(ClusterProfile.Wan, 120, 60, 0.02, 10, 60)]
    public void Crash_IsReportedByAllInTime_AndNobodyElseFails(ClusterProfile profile, double delay, double jitter, double loss, double earliest, int latest)
    {
        var simulation = Create(profile, delay, jitter, loss);
        Assert.True(simulation.Run(TimeSpan.FromMinutes(2), simulation.IsConverged), simulation.Divergence());
        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.DoesNotContain(simulation.Events, static e => e.Kind == SimulationEventKind.Failed);

        var start = simulation.Now;
        var victim = simulation.Nodes[^1];
        simulation.Crash(victim);
        simulation.Run(TimeSpan.FromMinutes(3));

        var failures = simulation.Events.Where(static e => e.Kind == SimulationEventKind.Failed).ToList();
        Assert.Equal(simulation.Nodes.Count - 1, failures.Count);
        Assert.All(failures, f => Assert.Equal(victim.Id, f.Subject));
        Assert.All(failures, f => Assert.InRange((f.At - start).TotalSeconds, earliest, latest));
        Assert.Empty(simulation.Violations);
    }

    [Theory]
    [InlineData(ClusterProfile.Local, 0.1, 0.5)]
    [InlineData(ClusterProfile.Wan, 120, 60)]
    public void Partition_LeavesOneSideWithTheQuorum_AndHeals(ClusterProfile profile, double delay, double jitter)
    {
        var simulation = Create(profile, delay, jitter, loss: 0);
        Assert.True(simulation.Run(TimeSpan.FromMinutes(2), simulation.IsConverged), simulation.Divergence());
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.All(simulation.Nodes, static n => Assert.True(n.Machine.HasQuorum));

        foreach (var node in simulation.Nodes.Take(4))
        {
            node.Group = 1;
        }

        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.All(simulation.Nodes, static n => Assert.Equal(n.Group == 0, n.Machine.HasQuorum));
        Assert.All(simulation.Nodes, n => Assert.Contains(simulation.Events, e => e.Kind == SimulationEventKind.PartitionDetected && e.Observer == n.Index));

        simulation.Heal();
        Assert.True(simulation.Run(TimeSpan.FromMinutes(3), simulation.IsConverged), simulation.Divergence());
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.All(simulation.Nodes, static n => Assert.True(n.Machine.HasQuorum));
        Assert.Empty(simulation.Violations);
    }

    private static ClusterSimulation Create(ClusterProfile profile, double delay, double jitter, double loss) => new(new SimulationOptions
    {
        Nodes = 12,
        Cluster = new ClusterOptions { Profile = profile },
        Network = { Delay = TimeSpan.FromMilliseconds(delay), Jitter = TimeSpan.FromMilliseconds(jitter), Loss = loss },
    });
}
