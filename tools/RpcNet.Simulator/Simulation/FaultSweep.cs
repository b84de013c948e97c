using RpcNet.Cluster;
using RpcNet.Cluster.Swim;

namespace RpcNet.Simulator.Simulation;

/// <summary>
/// Runs small clusters with random faults and then without, after which all views must be equal. The seed determines everything:
/// the size of the cluster, its network, and the faults.
/// </summary>
public static class FaultSweep
{
    /// <summary>The length of a tick.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(25);

    /// <summary>The share of the ticks, at the end, without faults.</summary>
    private const double CalmShare = 0.5;

    /// <summary>The last change is made this long before the end, and all nodes must have seen it by then.</summary>
    private static readonly TimeSpan LastWord = TimeSpan.FromSeconds(20);

    /// <summary>Runs one seed.</summary>
    public static SweepResult Run(int seed, int ticks = 5000) => Run(seed, ticks, rules: null);

    internal static SweepResult Run(int seed, int ticks, SwimRules? rules) => Run(seed, ticks, rules, out _);

    internal static SweepResult Run(int seed, int ticks, SwimRules? rules, out ClusterSimulation simulation)
    {
        var random = new Random(seed);
        var options = new SimulationOptions
        {
            Nodes = random.Next(3, 13),
            Seed = seed,
            Seeds = random.Next(1, 4),
            Cluster = new ClusterOptions
            {
                // Probations must end before the simulation does.
                AdjustProtocol = static s => (s.Quarantine.Probation, s.Quarantine.MaxProbation) = (TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(10)),
            },
            EncodeMessages = random.Next(4) == 0,
            Network = new NetworkConditions
            {
                Loss = random.Next(2) == 0 ? 0 : 0.2 * random.NextDouble(),
                Duplication = random.Next(2) == 0 ? 0 : 0.1 * random.NextDouble(),
                Jitter = TimeSpan.FromMilliseconds(random.Next(1, 100)),
            },
        };
        simulation = new ClusterSimulation(options, rules);
        var faults = new RandomFaults(simulation, random);
        var stormEnd = Tick * (int)(ticks * (1 - CalmShare));
        while (simulation.Now < stormEnd)
        {
            faults.Strike();
            simulation.Run(Tick);
        }

        faults.CalmDown();
        simulation.Run(Tick * ticks - simulation.Now - LastWord);

        // Gossip reaches almost all nodes, and comparing tables once finds the others. Comparisons alone would take too long.
        simulation.Nodes.FirstOrDefault(n => n.IsRunning && !n.Machine.IsConflicted)?.SetTags(new Dictionary<string, string> { ["last"] = "word" });
        simulation.Run(LastWord);
        var violations = simulation.Violations.ToList();
        if ((simulation.Divergence() ?? Recovery.FindMissingQuorum(simulation)) is { } divergence)
        {
            violations.Add($"seed {seed}, at the end: {divergence}");
        }

        foreach (var node in simulation.Nodes)
        {
            if (node.IsRunning && node.Machine.PendingUpdates > 0 && node.ViewSize > 1)
            {
                violations.Add($"seed {seed}, at the end: {node} still has {node.Machine.PendingUpdates} updates to send");
            }
        }

        return new SweepResult(seed, simulation.TraceHash, simulation.Steps, violations);
    }
}

/// <summary>The result of one seed.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="TraceHash">A hash of everything that happened.</param>
/// <param name="Steps">Inputs handled.</param>
/// <param name="Violations">Broken invariants; empty when the protocol is correct.</param>
public sealed record SweepResult(int Seed, ulong TraceHash, long Steps, IReadOnlyList<string> Violations);
