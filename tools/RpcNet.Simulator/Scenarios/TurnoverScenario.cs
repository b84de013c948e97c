using RpcNet.Simulator.Simulation;

namespace RpcNet.Simulator.Scenarios;

/// <summary>Nodes crash again and again, and others with new ids and addresses replace them, as the pods of a deployment do.</summary>
internal sealed class TurnoverScenario : Scenario
{
    public override string Name => "turnover";

    public override string Description => "every minute or two, up to just under half of 3 or more nodes crash and are replaced; then a partition without seeds";

    public override ScenarioParameters Defaults => new(9, 60, 0);

    public override void Run(int seed, ScenarioParameters parameters, Samples samples)
    {
        var random = new Random(seed);
        var size = random.Next(3, Math.Max(3, parameters.Nodes) + 1);
        var simulation = new ClusterSimulation(Options(seed, parameters with { Nodes = size }, convergedStart: false));
        simulation.RecordsQuorum = true;
        simulation.Run(TimeSpan.FromSeconds(30));
        var running = simulation.Nodes.ToList();
        var end = simulation.Now + TimeSpan.FromMinutes(parameters.Minutes);
        while (simulation.Now < end)
        {
            for (var count = random.Next(1, (size + 1) / 2); count > 0; count--)
            {
                // The oldest has the lowest id, which decides between equal halves.
                var victim = running[seed % 2 == 0 ? 0 : random.Next(running.Count)];
                simulation.Crash(victim);
                running.Remove(victim);
            }

            simulation.Run(TimeSpan.FromSeconds(random.Next(10)));
            simulation.SetSeeds(running);
            while (running.Count < size)
            {
                running.Add(simulation.AddNode());
            }

            simulation.Run(TimeSpan.FromSeconds(random.Next(60, 120)));
        }

        // Each node reports once that it has gained the quorum.
        var changes = simulation.Events.Where(static e => e.Kind == SimulationEventKind.QuorumChanged).ToLookup(static e => e.Observer);
        samples.Add("interrupted", simulation.Nodes.Count(n => changes[n.Index].Count() != 1));

        simulation.SetSeeds([]);
        running[..random.Next(1, size)].ForEach(static n => n.Group = 1);
        simulation.Run(TimeSpan.FromSeconds(random.Next(20, 300)));
        samples.Add("sides", running.Where(static n => n.HasQuorum).DistinctBy(static n => n.Group).Count() == 1 ? 0 : 1);
        simulation.Heal();
        samples.Add("healed", Recovery.Measure(simulation, Recovery.FindWrongList));
        Finish(simulation, samples);
    }

    public override IEnumerable<Figure> Summarize(ScenarioParameters parameters, Samples samples)
    {
        yield return new Figure("nodes that lost the quorum or never had it", samples.Sum("interrupted"), "", Figure.AtMost(0));
        yield return new Figure("partitions without exactly one side with the quorum", samples.Sum("sides"), "", Figure.AtMost(0));
        yield return new Figure("healing to true member lists, max", samples.Max("healed"), "s", Figure.AtMost(15));
        yield return Violations(samples);
    }
}
