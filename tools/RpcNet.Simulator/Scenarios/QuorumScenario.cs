using RpcNet.Cluster;
using RpcNet.Simulator.Simulation;

namespace RpcNet.Simulator.Scenarios;

/// <summary>
/// The network splits in changing ways while nodes crash, leave and are replaced. At most one side may have the quorum, and a
/// connected majority must get it.
/// </summary>
internal sealed class QuorumScenario : Scenario
{
    /// <summary>How long a side may take to notice that it has lost the quorum.</summary>
    private const double Notice = 10;

    /// <summary>How long after the last fault the member lists are true, and a majority has the quorum.</summary>
    private const double RecoveryTime = 45;

    public override string Name => "quorum";

    public override string Description =>
        "clusters of 2 and more nodes split, hosts change sides, nodes crash, leave, restart and are replaced; two sides never have the quorum at once";

    public override ScenarioParameters Defaults => new(16, 8, 0);

    public override void Run(int seed, ScenarioParameters parameters, Samples samples)
    {
        var random = new Random(seed);
        var options = Options(seed, parameters with { Nodes = random.Next(2, parameters.Nodes + 1) }, convergedStart: seed % 2 == 0);
        var simulation = new ClusterSimulation(options);
        simulation.Run(TimeSpan.FromSeconds(40));
        var story = new Story(simulation, random);
        story.Watch(1);
        var end = simulation.Now + TimeSpan.FromMinutes(parameters.Minutes);
        while (simulation.Now < end)
        {
            story.Strike();

            // Some states last until failed members no longer count.
            story.Watch(random.Next(8) == 0 ? random.Next(110, 170) : random.Next(1, 40));
        }

        MeasureRecovery("as the network is");
        simulation.Heal();
        story.RestartSeeds();
        MeasureRecovery("after healing");
        if (Recovery.Measure(simulation, Recovery.FindDisagreement) > RecoveryTime)
        {
            samples.Note($"seed {seed}: the nodes don't agree on who counts");
        }

        story.RemoveDead();
        story.Watch(60);
        samples.Add("both", story.LongestBoth);
        samples.Add("takeovers", story.EarlyTakeovers);
        samples.Add("none", simulation.Nodes.Count(n => n.IsRunning && !n.HasQuorum));
        foreach (var node in simulation.Nodes.Where(static n => n.IsRunning && !n.HasQuorum))
        {
            samples.Note($"seed {seed}: {node} has no quorum 60 s after the last fault");
        }

        if (story.Worst is { } worst)
        {
            samples.Note($"seed {seed}: {worst}");
        }

        Finish(simulation, samples);

        void MeasureRecovery(string when)
        {
            string? last = null;
            var seconds = Recovery.Measure(simulation, s => Recovery.FindFault(s) is { } fault ? last = fault : null);
            samples.Add("recovery", seconds);
            if (seconds > RecoveryTime)
            {
                samples.Note($"seed {seed}, {when}, for {seconds} s: {last}");
            }
        }
    }

    public override IEnumerable<Figure> Summarize(ScenarioParameters parameters, Samples samples)
    {
        yield return new Figure("two sides with the quorum, this long after a split, max", samples.Max("both"), "s", Figure.AtMost(Notice));
        yield return new Figure("sides that took the quorum while another one had it", samples.Sum("takeovers"), "", Figure.AtMost(0));
        yield return new Figure("nodes without the quorum 60 s after the last fault", samples.Sum("none"), "", Figure.AtMost(0));
        yield return new Figure("until member lists are true and a majority has the quorum, p99", samples.Percentile("recovery", 0.99), "s");
        yield return new Figure("until member lists are true and a majority has the quorum, max", samples.Max("recovery"), "s", Figure.AtMost(RecoveryTime));
        yield return Violations(samples);
    }

    private sealed class Story(ClusterSimulation simulation, Random random)
    {
        private HashSet<int> _holders = [];
        private TimeSpan _moved;

        /// <summary>The longest time after a host last changed sides at which two sides had the quorum.</summary>
        public double LongestBoth { get; private set; }

        /// <summary>How often a side without the quorum gained it while another side still had it.</summary>
        public int EarlyTakeovers { get; private set; }

        public string? Worst { get; private set; }

        public void Strike()
        {
            var nodes = simulation.Nodes;
            var groups = nodes.Select(static n => n.Group).ToArray();
            var node = nodes[random.Next(nodes.Count)];
            switch (random.Next(10))
            {
                case 0 or 1:
                    var sides = random.Next(2, 4);
                    foreach (var each in nodes)
                    {
                        each.Group = random.Next(sides);
                    }

                    break;
                case 2 or 3 or 4:
                    node.Group = random.Next(3);
                    break;
                case 5 when node.IsRunning:
                    simulation.Crash(node);
                    break;
                case 6 when node.IsRunning && HasOld(node.Group, except: node):
                    simulation.Crash(node);
                    simulation.AddNode().Group = node.Group;
                    break;
                case 7 when HasOld(node.Group, except: node) && !(node.HasLeft && IsRememberedAsCrashed(node)):
                    simulation.Restart(node);
                    break;
                case 8 when node.IsRunning:
                    simulation.Leave(node);
                    break;
                case 9:
                    simulation.Heal();
                    break;
            }

            if (!groups.SequenceEqual(nodes.Take(groups.Length).Select(static n => n.Group)))
            {
                _moved = simulation.Now;
            }
        }

        /// <summary>Runs the simulation and checks once a second which side has the quorum.</summary>
        public void Watch(int seconds)
        {
            for (var second = 0; second < seconds; second++)
            {
                simulation.Run(TimeSpan.FromSeconds(1));
                var holders = simulation.Nodes.Where(static n => n.IsRunning && n.HasQuorum).Select(static n => n.Group).ToHashSet();
                if (holders.Count > 1)
                {
                    var since = (simulation.Now - _moved).TotalSeconds;
                    LongestBoth = Math.Max(LongestBoth, since);
                    Worst = since > Notice ? $"two sides have the quorum at {simulation.Now}, {since:0} s after the last split" : Worst;
                    if (second > 0 && holders.Any(side => !_holders.Contains(side) && holders.All(other => Size(side) >= Size(other))))
                    {
                        EarlyTakeovers++;
                        Worst = $"a side takes the quorum at {simulation.Now} while another one has it";
                    }
                }

                _holders = holders;
            }
        }

        private int Size(int side) => simulation.Nodes.Count(n => n.IsRunning && n.Group == side);

        /// <summary>Without the seeds, a node that was started while none could be reached finds no other node.</summary>
        public void RestartSeeds()
        {
            foreach (var seed in simulation.Nodes.Take(simulation.Options.Seeds).Where(static n => !n.IsRunning).ToArray())
            {
                simulation.Restart(seed);
            }
        }

        /// <summary>An operator removes the members whose processes are gone.</summary>
        public void RemoveDead()
        {
            simulation.Run(TimeSpan.FromSeconds(40));
            foreach (var node in simulation.Nodes.Where(static n => n.IsRunning).ToArray())
            {
                foreach (var dead in simulation.Nodes.Where(static n => !n.IsRunning))
                {
                    simulation.RemoveFailed(node, dead.Id);
                }
            }
        }

        /// <summary>
        /// Whether its side missed its leave. That side counts it as an old member when it starts again, the others don't.
        /// </summary>
        private bool IsRememberedAsCrashed(SimulatedNode node) =>
            simulation.Nodes.Any(n => n != node && n.IsRunning && n.Group == node.Group
                && n.Machine.Table.TryGet(node.Id, out var entry) && entry.State != MemberState.Left);

        /// <summary>
        /// Whether a node on this side remembers the cluster. When all nodes of a side restart, they consider themselves a new
        /// cluster.
        /// </summary>
        private bool HasOld(int group, SimulatedNode except) =>
            simulation.Nodes.Any(n => n != except && n.IsRunning && n.Group == group && n.Machine.IsAccepted);
    }
}
