using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

internal static class Clusters
{
    /// <summary>A cluster that has formed by itself, with every message encoded and decoded.</summary>
    public static ClusterSimulation Form(int nodes, QuorumRule rule = QuorumRule.Majority, int seed = 1, ClusterProfile profile = ClusterProfile.Lan)
    {
        var cluster = new ClusterOptions { Quorum = rule, StaticQuorum = (nodes / 2) + 1, Profile = profile };
        var simulation = new ClusterSimulation(new SimulationOptions { Nodes = nodes, Seeds = nodes, Seed = seed, Cluster = cluster, EncodeMessages = true });
        simulation.RecordsQuorum = true;
        simulation.Run(3 * simulation.Settings.Partition.StableViewTime);
        return simulation;
    }

    public static void Wait(this ClusterSimulation simulation, double seconds) => simulation.Run(TimeSpan.FromSeconds(seconds));

    public static SimulatedNode[] Running(this ClusterSimulation simulation) => [.. simulation.Nodes.Where(n => n.IsRunning)];

    public static int[] SidesWithQuorum(this ClusterSimulation simulation) => [.. simulation.Running().Where(n => n.HasQuorum).Select(n => n.Group).Distinct()];
}
