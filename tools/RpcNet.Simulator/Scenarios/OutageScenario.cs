using RpcNet.Simulator.Simulation;

namespace RpcNet.Simulator.Scenarios;

/// <summary>Many nodes crash at once. The rest must list only each other soon, and keep the quorum if they are the majority.</summary>
internal sealed class OutageScenario : Scenario
{
    private static readonly (string Name, Func<int, int> Count)[] Losses =
    [
        ("an eighth", static n => n / 8),
        ("just under half", static n => (n - 1) / 2),
        ("just over half", static n => (n / 2) + 1),
        ("three quarters", static n => 3 * n / 4),
        ("all but three", static n => n - 3),
        ("all but two", static n => n - 2),
        ("all but one", static n => n - 1),
    ];

    public override string Name => "outage";

    public override string Description => "from an eighth of the nodes to all but one crash at once, depending on the seed";

    public override ScenarioParameters Defaults => new(40, 0.25, 0);

    public override void Run(int seed, ScenarioParameters parameters, Samples samples)
    {
        var (name, count) = Losses[(uint)seed % Losses.Length];
        var lost = Math.Clamp(count(parameters.Nodes), 1, parameters.Nodes - 1);
        var simulation = new ClusterSimulation(Options(seed, parameters));
        simulation.RecordsQuorum = true;
        simulation.Run(TimeSpan.FromSeconds(15));
        var nodes = simulation.Nodes.ToArray();
        new Random(seed).Shuffle(nodes);
        var start = simulation.Now;
        Array.ForEach(nodes[..lost], simulation.Crash);

        samples.Add(name, Recovery.Measure(simulation, Recovery.FindWrongList));
        simulation.Run(TimeSpan.FromMinutes(parameters.Minutes));

        var survivors = nodes[lost..].Select(static n => n.Id).ToHashSet();
        var changes = simulation.Events.Where(e => e.At >= start && e.Kind == SimulationEventKind.QuorumChanged).ToArray();
        samples.Add("wrong", simulation.Events.Count(e => e.Kind == SimulationEventKind.Failed && survivors.Contains(e.Subject)));
        samples.Add("interrupted", lost < survivors.Count ? changes.DistinctBy(static e => e.Observer).Count() : 0);
        samples.Add("notice", lost <= survivors.Count ? 0
            : nodes[lost..].Any(static n => n.HasQuorum) ? double.PositiveInfinity
            : (changes[^1].At - start).TotalSeconds);
        Finish(simulation, samples);
    }

    public override IEnumerable<Figure> Summarize(ScenarioParameters parameters, Samples samples)
    {
        var isLarge = parameters.Nodes > 128;
        foreach (var (name, _) in Losses.Where(loss => samples.Count(loss.Name) > 0))
        {
            yield return new Figure($"{name} crash: until all member lists are true, max", samples.Max(name), "s", isLarge ? null : Figure.AtMost(15));
        }

        yield return new Figure("until a minority has lost the quorum, max", samples.Max("notice"), "s", Figure.AtMost(isLarge ? 30 : 10));
        yield return new Figure("nodes of a majority that lost the quorum", samples.Sum("interrupted"), "", Figure.AtMost(0));
        yield return new Figure("NodeFailed of survivors", samples.Sum("wrong"), "", Figure.AtMost(0));
        yield return Violations(samples);
    }
}
