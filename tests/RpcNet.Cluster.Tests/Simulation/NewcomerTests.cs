using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

/// <summary>Nodes that nobody with the quorum has accepted never help a side to the quorum, and those that somebody may have accepted count against it.</summary>
public class NewcomerTests
{
    /// <summary>How long a side may take to notice that it has lost the quorum.</summary>
    private const int Notice = 10;

    [Fact]
    public void Split_WhenANewcomerIsDue_AnotherOneDoesNotMakeUpForIt() =>
        Assert.Null(FindFault(new Split(3, CutOff: [0], Early: [0, 1], Seconds: 9) { Late = [1, 0], Delay = 15 }));

    [Fact]
    public void Split_WhenANewcomerIsDue_AMemberThatRestartsCountsItToo() =>
        Assert.Null(FindFault(new Split(3, CutOff: [0], Early: [0, 1], Seconds: 9) { Restarts = true, Delay = 15 }));

    [Fact]
    public void Split_WhenANewcomerIsDue_ItsIdMayDecideBetweenEqualHalves() =>
        Assert.Null(FindFault(new Split(3, CutOff: [2], Early: [0, 1], Seconds: 9) { HaveLowIds = true }));

    [Fact]
    public void Split_WhenNewcomersAreDue_MembersThatWereAwayCountThemToo() =>
        Assert.Null(FindFault(new Split(5, CutOff: [2, 3, 4], Early: [2, 0], Seconds: 9) { Away = [3, 4] }));

    [Fact]
    public void Split_WithNewcomersOnEitherSideAtAnyMoment_TwoSidesNeverHaveTheQuorum()
    {
        var seeds = Enumerable.Range(1, TestRun.IsNightly ? 2100 : 7);

        var faults = seeds.Select(seed => FindFault(Split.Pick(seed))).OfType<string>().ToList();

        Assert.True(faults.Count == 0, $"{faults.Count} faults:\n{string.Join('\n', faults.Take(20))}");
    }

    /// <summary>Only one member has seen the newcomers, and for longer than they have to wait.</summary>
    [Fact]
    public void Newcomers_ThatComeBackToAMemberAsItIsCutOff_AreNotAccepted()
    {
        for (var lead = 0; lead < (TestRun.IsNightly ? 10 : 1); lead++)
        {
            var simulation = Clusters.Form(3);
            var member = simulation.Nodes[0];
            member.Group = 1;
            simulation.Wait(15);
            simulation.SetSeeds([member]);
            SimulatedNode[] newcomers = [Join(simulation, 1), Join(simulation, 1)];
            simulation.Wait(15);
            Array.ForEach(newcomers, static n => n.Group = 2);
            simulation.Wait(15);
            member.Group = 0;
            simulation.Wait(20 + lead);

            member.Group = 2;

            Assert.False(HaveTwoSidesTheQuorum(simulation, 30));
            Assert.Equal([0], simulation.SidesWithQuorum());
        }
    }

    [Fact]
    public void Newcomers_ThatCrashOnASideWithoutAMajority_CostNobodyTheQuorum()
    {
        var simulation = Clusters.Form(3);
        simulation.Nodes[0].Group = 1;
        simulation.Wait(15);
        simulation.SetSeeds([simulation.Nodes[0]]);
        for (var i = 0; i < 5; i++)
        {
            var newcomer = Join(simulation, 1);
            simulation.Wait(12);
            simulation.Crash(newcomer);
        }

        simulation.Wait(15);
        simulation.Heal();
        simulation.Wait(20);

        Assert.False(simulation.Run(TimeSpan.FromSeconds(45), () => simulation.Running().Any(static n => !n.HasQuorum)));
    }

    private static string? FindFault(Split split)
    {
        var simulation = Clusters.Form(split.Members, seed: split.Seed);
        Array.ForEach(split.Away, i => simulation.Nodes[i].Group = 2);
        simulation.Wait(split.Away.Length > 0 ? 15 : 0);
        var early = ListSides(split.Early).Select(side => (Node: Add(0), Side: side)).ToList();
        simulation.Wait(split.Seconds);

        simulation.Heal();
        early.ForEach(static e => e.Node.Group = e.Side);
        Array.ForEach(split.CutOff, i => simulation.Nodes[i].Group = 1);
        var later = simulation.Now + TimeSpan.FromSeconds(split.Delay);
        simulation.At(later, () => ListSides(split.Late).ForEach(side => Add(side)));

        // A side whose only member restarts has forgotten the cluster.
        if (split.Restarts && simulation.Nodes.Take(split.Members).Where(static n => n.Group == 0).ToList() is [_, .., var last])
        {
            simulation.At(later, () => simulation.Restart(last));
        }

        if (HaveTwoSidesTheQuorum(simulation, split.Delay + 45))
        {
            return $"two sides have the quorum: {split}";
        }

        simulation.Heal();
        return simulation.Run(TimeSpan.FromSeconds(45), () => simulation.Nodes.All(static n => n.HasQuorum)) ? null : $"no quorum after healing: {split}";

        SimulatedNode Add(int side) => Join(simulation, side, split.HaveLowIds);
    }

    private static List<int> ListSides(int[] counts) => [.. counts.SelectMany(static (count, side) => Enumerable.Repeat(side, count))];

    private static SimulatedNode Join(ClusterSimulation simulation, int side, bool hasLowId = false)
    {
        var node = hasLowId ? simulation.AddNode(new NodeId($"early-{simulation.Nodes.Count:d4}")) : simulation.AddNode();
        node.Group = side;
        return node;
    }

    private static bool HaveTwoSidesTheQuorum(ClusterSimulation simulation, double seconds)
    {
        simulation.Wait(Notice);
        for (var time = 0.0; time < seconds; time += 0.5)
        {
            if (simulation.SidesWithQuorum().Length > 1)
            {
                return true;
            }

            simulation.Wait(0.5);
        }

        return false;
    }

    /// <summary>A cluster that splits into the sides 0 and 1 while nodes join.</summary>
    /// <param name="Members">The size of the cluster before anybody joins.</param>
    /// <param name="CutOff">The members that go to side 1.</param>
    /// <param name="Early">For each side, how many of its nodes join before the split.</param>
    /// <param name="Seconds">The time from the early joins to the split.</param>
    private sealed record Split(int Members, int[] CutOff, int[] Early, double Seconds)
    {
        public int Seed { get; init; } = 1;

        /// <summary>The members that are behind another partition until the split, and so miss the early joins.</summary>
        public int[] Away { get; init; } = [];

        /// <summary>For each side, how many nodes join after the split.</summary>
        public int[] Late { get; init; } = [0, 0];

        /// <summary>The seconds from the split to the late joins.</summary>
        public int Delay { get; init; }

        /// <summary>Whether the newcomers have the lowest ids, which decide between equal halves.</summary>
        public bool HaveLowIds { get; init; }

        /// <summary>Whether a member of side 0 restarts at the time of the late joins.</summary>
        public bool Restarts { get; init; }

        /// <summary>Half of the splits come in the seconds in which one side may accept a newcomer without the other one's knowledge.</summary>
        public static Split Pick(int seed)
        {
            var random = new Random(seed);
            var members = 1 + (seed % 7);
            var tenths = random.Next(2) == 0 ? random.Next(251) : random.Next(50, 121);
            return new Split(members, PickMembers(members), Early: [random.Next(4), random.Next(4)], tenths / 10.0)
            {
                Seed = seed,
                Away = random.Next(3) == 0 ? PickMembers((members + 1) / 2) : [],
                Late = [random.Next(4), random.Next(4)],
                Delay = random.Next(21),
                HaveLowIds = random.Next(2) == 0,
                Restarts = random.Next(4) == 0,
            };

            int[] PickMembers(int fewerThan) => [.. Enumerable.Range(0, members).OrderBy(_ => random.Next()).Take(random.Next(fewerThan))];
        }

        public override string ToString() =>
            $"seed {Seed}, {Members} members, away [{string.Join(' ', Away)}], cut off [{string.Join(' ', CutOff)}] after {Seconds} s, " +
            $"early {Early[0]}+{Early[1]}, late {Late[0]}+{Late[1]} after {Delay} s, low ids {HaveLowIds}, restart {Restarts}";
    }
}
