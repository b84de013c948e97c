using RpcNet.Simulator.Scenarios;
using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

/// <summary>Member lists are true soon after a fault, however many members it took and whatever happened before.</summary>
[Tier(Tier.CI)]
public class RecoveryTests
{
    public static MatrixTheoryData<QuorumRule, bool> Histories { get; } = new(Enum.GetValues<QuorumRule>(), [false, true]);

    [Theory]
    [InlineData("outage", 5, 0.25)]
    [InlineData("outage", 16, 0.25)]
    [InlineData("outage", 40, 0.25)]
    [InlineData("turnover", 7, 8)]
    public void Scenario_MeetsItsTargets(string name, int nodes, double minutes)
    {
        var scenario = ScenarioList.All.Single(s => s.Name == name);
        var parameters = new ScenarioParameters(nodes, minutes, 0);
        var samples = new Samples();

        for (var seed = TestRun.IsNightly ? 700 : 7; seed > 0; seed--)
        {
            scenario.Run(seed, parameters, samples);
        }

        Assert.DoesNotContain(scenario.Summarize(parameters, samples), f => f.IsMet == false);
    }

    [Fact]
    public void Crash_JustAfterAnotherMemberRestarted_ThatOneSeesItWithTheOthers()
    {
        var simulation = Clusters.Form(16);
        simulation.Restart(simulation.Nodes[1]);
        simulation.Wait(3);

        simulation.Crash(simulation.Nodes[2]);
        simulation.Wait(10);

        var times = simulation.Events.Where(e => e.Kind == SimulationEventKind.Failed && e.Subject == simulation.Nodes[2].Id).Select(e => e.At).ToArray();
        Assert.Equal(15, times.Length);
        Assert.InRange((times[^1] - times[0]).TotalSeconds, 0, 0.5);
    }

    [Theory]
    [InlineData(QuorumRule.Majority)]
    [InlineData(QuorumRule.Static)]
    [InlineData(QuorumRule.None)]
    public void Partition_OfSixteen_EachSeesItsSideWithinSevenSeconds(QuorumRule rule)
    {
        var simulation = Clusters.Form(16, rule);

        simulation.Nodes.Take(8).ToList().ForEach(n => n.Group = 1);

        Assert.InRange(Recovery.Measure(simulation, Recovery.FindWrongList), 1, 7);
    }

    [Theory]
    [MemberData(nameof(Histories))]
    public void Partition_WithAHundredCrashesAndNoSeed_HealsInSeconds(QuorumRule rule, bool crashesComeLater)
    {
        var cluster = new ClusterOptions { Quorum = rule, StaticQuorum = 3 };
        var simulation = new ClusterSimulation(new SimulationOptions { Nodes = 104, ConvergedStart = true, Cluster = cluster });
        simulation.Nodes.Where(n => n.Index is 100 or 101).ToList().ForEach(n => n.Group = 1);
        simulation.Wait(crashesComeLater ? 40 : 0);
        simulation.Nodes.Take(100).ToList().ForEach(simulation.Crash);
        simulation.Wait(90);
        Assert.All(simulation.Running(), n => Assert.Equal(2, n.ViewSize));

        simulation.Heal();

        Assert.InRange(Recovery.Measure(simulation, Recovery.FindWrongList), 0, 7);
    }

    [Fact]
    public void Member_CutOffNowAndThen_IsBackInSecondsEachTime()
    {
        var simulation = Clusters.Form(6);
        for (var i = 0; i < 8; i++)
        {
            simulation.Nodes[5].Group = 1;
            simulation.Wait(40);
            simulation.Heal();

            Assert.InRange(Recovery.Measure(simulation, Recovery.FindWrongList), 0, 7);
            simulation.Wait(120);
        }
    }
}
