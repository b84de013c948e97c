namespace RpcNet.Simulator.Simulation;

/// <summary>Causes random faults in a simulation.</summary>
internal sealed class RandomFaults(ClusterSimulation simulation, Random random)
{
    private int _tagVersion;

    /// <summary>Called once in each tick. About every two seconds it causes or ends a fault.</summary>
    public void Strike()
    {
        if (random.Next(80) != 0)
        {
            return;
        }

        var node = simulation.Nodes[random.Next(simulation.Nodes.Count)];
        switch (random.Next(14))
        {
            case 0 when node.IsRunning:
                simulation.Crash(node);
                break;
            case 1 or 2 when !node.IsRunning:
                simulation.Restart(node);
                break;
            case 3 when node.IsRunning:
                simulation.Crash(node);
                simulation.Restart(node);
                break;
            case 4 when node.IsRunning:
                simulation.Pause(node, TimeSpan.FromSeconds(20 * random.NextDouble()));
                break;
            case 5 when node.IsRunning:
                node.Slowness = TimeSpan.FromMilliseconds(random.Next(0, 400));
                break;
            case 6:
                node.EgressLoss = random.NextDouble();
                break;
            case 7:
                node.IngressLoss = random.NextDouble();
                break;
            case 8:
                node.Group = random.Next(3);
                break;
            case 9:
                simulation.Cut(node, simulation.Nodes[random.Next(simulation.Nodes.Count)]);
                break;
            case 10:
                simulation.Heal();
                break;
            case 11 when node.IsRunning:
                node.SetTags(new Dictionary<string, string> { ["version"] = $"{++_tagVersion}" });
                break;
            case 12 when node.IsRunning && random.Next(4) == 0:
                simulation.Leave(node);
                break;
            case 13:
                node.EgressLoss = node.IngressLoss = 0;
                break;
        }
    }

    /// <summary>
    /// Ends all faults. Processes that have ended aren't restarted, except for the seeds, including those that are leaving:
    /// without them two nodes that don't know each other can't meet.
    /// </summary>
    public void CalmDown()
    {
        foreach (var seed in simulation.Nodes.Take(simulation.Options.Seeds))
        {
            if (seed.IsRunning && seed.Machine.IsLeaving)
            {
                simulation.Crash(seed);
            }

            if (!seed.IsRunning)
            {
                simulation.Restart(seed);
            }
        }

        simulation.Heal();
        simulation.Network.Loss = 0;
        simulation.Network.Duplication = 0;
        foreach (var node in simulation.Nodes)
        {
            node.EgressLoss = 0;
            node.IngressLoss = 0;
            node.Slowness = TimeSpan.Zero;
        }
    }
}
