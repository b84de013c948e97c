using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

/// <summary>A member that answers keeps its id.</summary>
public class DuplicateIdTests
{
    private static readonly int Seeds = TestRun.IsNightly ? 500 : 12;

    public static MatrixTheoryData<int, int, QuorumRule> Cases { get; } = new([1, 2, 3, 12], [-60, 0, 60], Enum.GetValues<QuorumRule>());

    [Theory]
    [MemberData(nameof(Cases))]
    public void SecondProcess_WaitsUntilTheMemberIsGone(int nodes, int clockMinutes, QuorumRule rule)
    {
        var simulation = Clusters.Form(nodes, rule);
        var member = simulation.Nodes[^1];
        var (identity, before) = (member.Machine.Local.Identity, simulation.Events.Count);

        var second = simulation.AddNode(member.Id, TimeSpan.FromMinutes(clockMinutes));
        simulation.Wait(30);

        AssertHasTheId(simulation, member);
        Assert.Equal(identity, member.Machine.Local.Identity);
        Assert.Contains($"{member.Address} has the same node id", second.Machine.Exclusion(simulation.Now));
        var events = simulation.Events.Skip(before).ToLookup(e => e.Observer == second.Index, e => e.Kind);
        Assert.Equal([SimulationEventKind.Conflict], events[false]);
        Assert.Single(events[true], SimulationEventKind.Conflict);
        Assert.True(rule == QuorumRule.None || !events[true].Contains(SimulationEventKind.QuorumChanged));

        simulation.Crash(member);
        simulation.Wait(5);

        AssertHasTheId(simulation, second);
        simulation.Wait(25);

        // Alone, it has nobody who could accept it.
        Assert.All(simulation.Running(), n => Assert.Equal(nodes > 1 || rule != QuorumRule.Majority, n.HasQuorum));
    }

    [Theory]
    [InlineData(0.3)]
    [InlineData(1)]
    [InlineData(2)]
    public void SecondProcess_WhileTheMemberStandsStill_GivesTheIdBack(double seconds)
    {
        var simulation = Clusters.Form(5);
        var member = simulation.Nodes[^1];

        simulation.Pause(member, TimeSpan.FromSeconds(seconds));
        simulation.AddNode(member.Id);
        simulation.Wait(5);

        AssertHasTheId(simulation, member);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1.5)]
    [InlineData(10)]
    public void Restart_AtAnotherAddress_IsSeenByAllAtOnce(double downSeconds)
    {
        var simulation = Clusters.Form(16);
        simulation.Crash(simulation.Nodes[^1]);
        simulation.Wait(downSeconds);

        var restarted = simulation.AddNode(simulation.Nodes[^1].Id);
        simulation.Wait(0.5);

        AssertHasTheId(simulation, restarted);
        Assert.True(restarted.HasQuorum);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void OneOnEachSideOfAPartition_TheOneWithTheQuorumKeepsTheId(bool isMemberCutOff)
    {
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var simulation = Clusters.Form(7, seed: seed);
            var member = simulation.Nodes[^1];
            simulation.Nodes[0].Group = 1;
            member.Group = isMemberCutOff ? 1 : 0;
            simulation.Wait(15);
            simulation.SetSeeds([simulation.Nodes[isMemberCutOff ? 1 : 0]]);
            var second = simulation.AddNode(member.Id);
            second.Group = 1 - member.Group;
            simulation.Wait(20);

            simulation.Heal();
            simulation.Wait(35);

            AssertHasTheId(simulation, isMemberCutOff ? second : member);
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void SeveralStartTogether_OneGetsTheIdAndKeepsIt(int count)
    {
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var simulation = Clusters.Form(4, seed: seed);
            for (var i = 0; i < count; i++)
            {
                simulation.SetSeeds([simulation.Nodes[i]]);
                simulation.AddNode(new NodeId("worker"));
                simulation.Wait(seed % 4 * 0.001);
            }

            simulation.Wait(30);
            var before = simulation.Events.Count;
            simulation.Wait(20);

            AssertHasTheId(simulation, Assert.Single(simulation.Nodes.Skip(4), n => !n.Machine.IsConflicted));
            Assert.DoesNotContain(simulation.Events.Skip(before), e => e.Kind == SimulationEventKind.Failed);
        }
    }

    private static void AssertHasTheId(ClusterSimulation simulation, SimulatedNode holder)
    {
        foreach (var node in simulation.Running())
        {
            if (node.Id == holder.Id)
            {
                Assert.True(node.Machine.IsConflicted == (node != holder), $"seed {simulation.Options.Seed}, process {node.Index}");
            }
            else
            {
                Assert.Equal(holder.Address, node.Machine.Table.LiveRecords().SingleOrDefault(r => r.Id == holder.Id)?.Address);
            }
        }
    }
}
