using RpcNet.Simulator.Scenarios;
using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

public class QuorumTests
{
    [Fact]
    public void HostMovesToTheSmallSide_OnlyTheLargeSideHasTheQuorum()
    {
        var simulation = Converged(16);
        Split(simulation, 5);
        simulation.Run(TimeSpan.FromSeconds(60));
        Assert.Equal([0], Holders(simulation));

        simulation.Nodes[15].Group = 1;
        simulation.Run(TimeSpan.FromSeconds(60));

        Assert.Equal([0], Holders(simulation));
    }

    [Theory]
    [InlineData(16, 9)]
    [InlineData(5, 3)]
    public void CrashedNodes_ReplacedOneByOne_AllHaveTheQuorum(int nodes, int replaced)
    {
        var simulation = Converged(nodes);
        foreach (var node in simulation.Nodes.Skip(nodes - replaced).ToArray())
        {
            simulation.Crash(node);
            simulation.AddNode();
            simulation.Run(TimeSpan.FromSeconds(30));
        }

        Assert.All(simulation.Nodes.Where(n => n.IsRunning), n => Assert.True(n.Machine.HasQuorum, $"{n}"));
    }

    /// <summary>The nodes can't know that the others crashed, even when new ones have replaced them. An operator can.</summary>
    [Theory]
    [InlineData(16, 9)]
    [InlineData(5, 3)]
    public void CrashedTogetherAndReplaced_RemovedByAnOperator_AllHaveTheQuorum(int nodes, int replaced)
    {
        var simulation = Converged(nodes);
        var gone = simulation.Nodes.Skip(nodes - replaced).ToArray();
        foreach (var node in gone)
        {
            simulation.Crash(node);
            simulation.AddNode();
        }

        simulation.Run(TimeSpan.FromSeconds(60));
        Assert.Empty(Holders(simulation));

        foreach (var node in gone)
        {
            simulation.RemoveFailed(simulation.Nodes[0], node.Id);
        }

        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.All(simulation.Nodes.Where(n => n.IsRunning), n => Assert.True(n.HasQuorum, $"{n}"));
        Assert.Empty(simulation.Violations);
    }

    /// <summary>No accepted node is left that could accept the others again.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(8)]
    public void AllNodesRestartOneAfterTheOther_HaveTheQuorumAgain(int secondsBetween)
    {
        var simulation = Converged(3);
        foreach (var node in simulation.Nodes)
        {
            simulation.Crash(node);
            simulation.Restart(node);
            simulation.Run(TimeSpan.FromSeconds(secondsBetween));
        }

        simulation.Run(TimeSpan.FromSeconds(30));

        Assert.All(simulation.Nodes, n => Assert.True(n.HasQuorum, $"{n}"));
    }

    /// <summary>A member with the quorum tells it which members count, so it doesn't have to wait like a side that regains the majority.</summary>
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void NodeThatJoinsAHealthyCluster_HasTheQuorumAtOnce(bool isNew, bool wasRemoved)
    {
        var simulation = new ClusterSimulation(new SimulationOptions { Nodes = 8, Seeds = 3, Network = { Jitter = TimeSpan.FromMilliseconds(20) } });
        simulation.Run(TimeSpan.FromSeconds(40));
        var node = simulation.Nodes[7];
        if (isNew)
        {
            node = simulation.AddNode();
        }
        else
        {
            simulation.Crash(node);
            simulation.Run(TimeSpan.FromSeconds(30));
            if (wasRemoved)
            {
                simulation.RemoveFailed(simulation.Nodes[0], node.Id);
                simulation.Run(TimeSpan.FromSeconds(5));
            }

            simulation.Restart(node);
        }

        simulation.Run(TimeSpan.FromSeconds(2));

        Assert.True(node.HasQuorum);
    }

    /// <summary>A minority doesn't become the majority by new nodes, however many join.</summary>
    [Fact]
    public void NodesThatJoinACutOffMinority_GiveItNoQuorum()
    {
        var simulation = Converged(9);
        Split(simulation, 4);
        simulation.Run(TimeSpan.FromSeconds(30));
        for (var i = 0; i < 20; i++)
        {
            simulation.AddNode().Group = 1;
        }

        simulation.Run(TimeSpan.FromSeconds(60));

        Assert.Equal(24, simulation.Nodes[0].ViewSize);
        Assert.Equal([0], Holders(simulation));

        simulation.Heal();
        simulation.Run(TimeSpan.FromSeconds(60));
        Assert.All(simulation.Nodes, n => Assert.True(n.HasQuorum, $"{n}"));
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(16, 1, 40)]
    [InlineData(16, 2433, 2433)]
    [InlineData(80, 48, 51)]
    public void HostsChangeSidesWhileNodesComeAndGo_TwoSidesNeverHaveTheQuorumAtOnce(int mostNodes, int firstSeed, int lastSeed) =>
        Sweep(mostNodes, firstSeed, lastSeed);

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(FaultSweepTests.Blocks), MemberType = typeof(FaultSweepTests))]
    public void HostsChangeSidesWhileNodesComeAndGo_ThousandsOfSeeds_TwoSidesNeverHaveTheQuorumAtOnce(int firstSeed) =>
        Sweep(16, firstSeed, firstSeed + 255);

    /// <summary>It receives the others' messages, so only they can tell it.</summary>
    [Fact]
    public void QuarantinedNode_KnowsThatItIsExcluded_AndHasNoQuorum()
    {
        var simulation = Converged(16);
        var node = simulation.Nodes[15];
        node.EgressLoss = 0.8;
        simulation.Run(TimeSpan.FromSeconds(60));

        Assert.Equal(15, simulation.Nodes[0].ViewSize);
        Assert.NotNull(node.Machine.Exclusion(simulation.Now));
        Assert.False(node.HasQuorum);

        node.EgressLoss = 0;
        Assert.True(simulation.Run(TimeSpan.FromMinutes(3), () => simulation.Nodes[0].ViewSize == 16));
        simulation.Run(TimeSpan.FromSeconds(20));
        Assert.Null(node.Machine.Exclusion(simulation.Now));
        Assert.True(node.HasQuorum);
    }

    [Fact]
    public void ClusterOfTwo_Split_OneOfThemHasTheQuorum()
    {
        var simulation = Converged(2);
        Split(simulation, 1);
        simulation.Run(TimeSpan.FromSeconds(60));

        Assert.Single(simulation.Nodes, n => n.Machine.HasQuorum);
    }

    [Fact]
    public void StaticQuorum_FewerNodesThanThat_HaveNone()
    {
        var cluster = new ClusterOptions { Quorum = QuorumRule.Static, StaticQuorum = 4 };
        var simulation = new ClusterSimulation(new SimulationOptions { Nodes = 3, Cluster = cluster });
        simulation.Run(TimeSpan.FromSeconds(60));
        Assert.All(simulation.Nodes, n => Assert.False(n.Machine.HasQuorum));

        simulation.AddNode();
        simulation.Run(TimeSpan.FromSeconds(60));

        Assert.All(simulation.Nodes, n => Assert.True(n.Machine.HasQuorum));
    }

    private static void Sweep(int mostNodes, int firstSeed, int lastSeed)
    {
        var scenario = ScenarioList.All.Single(static s => s.Name == "quorum");
        var parameters = scenario.Defaults with { Nodes = mostNodes };
        var samples = new Samples();
        Parallel.For(firstSeed, lastSeed + 1, seed =>
        {
            var own = new Samples();
            scenario.Run(seed, parameters, own);
            lock (samples)
            {
                samples.Merge(own);
            }
        });

        Assert.Empty(samples.Notes);
        Assert.DoesNotContain(scenario.Summarize(parameters, samples), static f => f.IsMet == false);
    }

    private static ClusterSimulation Converged(int nodes)
    {
        var simulation = new ClusterSimulation(new SimulationOptions { Nodes = nodes, ConvergedStart = true });
        simulation.Run(TimeSpan.FromSeconds(40));
        return simulation;
    }

    private static void Split(ClusterSimulation simulation, int near)
    {
        foreach (var node in simulation.Nodes.Take(near))
        {
            node.Group = 1;
        }
    }

    private static int[] Holders(ClusterSimulation simulation) =>
        [.. simulation.Nodes.Where(n => n.IsRunning && n.Machine.HasQuorum).Select(n => n.Group).Distinct().Order()];
}
