using RpcNet.Cluster.Swim;
using RpcNet.Simulator.Scenarios;
using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

/// <summary>The side with the quorum stops counting lost members, and no second majority comes of it.</summary>
[Tier(Tier.CI)]
public class RetirementTests
{
    public static MatrixTheoryData<ClusterProfile, bool> Replacements { get; } = new(Enum.GetValues<ClusterProfile>(), [false, true]);

    [Theory]
    [MemberData(nameof(Replacements))]
    public void OldestOfThree_ReplacedAgainAndAgain_TheQuorumStays(ClusterProfile profile, bool startsFirst)
    {
        var simulation = Clusters.Form(3, profile: profile);
        for (var i = 0; i < 5; i++)
        {
            simulation.SetSeeds(simulation.Running());
            simulation.AddNode();
            simulation.Wait(startsFirst ? 90 : 0);
            simulation.Crash(simulation.Nodes[i]);
            simulation.Wait(330);

            Assert.All(simulation.Running(), n => Assert.True(n.HasQuorum, $"{n} after {i + 1} crashes"));
        }
    }

    [Fact]
    public void Members_LostOneByOne_TheLastTwoHaveTheQuorumButNotTheLastOne()
    {
        var simulation = Clusters.Form(7);
        for (var running = 6; running > 0; running--)
        {
            simulation.Crash(simulation.Nodes[running]);
            simulation.Wait(150);

            Assert.All(simulation.Running(), n => Assert.Equal(running > 1, n.HasQuorum));
        }
    }

    [Fact]
    public void Newcomers_ThatCrashBeforeTheyCount_DontUseUpTheQuorum()
    {
        var simulation = Clusters.Form(3);
        for (var i = 0; i < 10; i++)
        {
            var newcomer = simulation.AddNode();
            simulation.Wait(2);
            simulation.Crash(newcomer);
            simulation.Wait(15);
        }

        Assert.All(simulation.Running(), n => Assert.True(n.HasQuorum));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void LargeMinority_AwayForLong_StillMakesAMajorityWithOneMore(int nodes)
    {
        var simulation = Clusters.Form(nodes);
        simulation.Nodes.Skip((nodes / 2) + 1).ToList().ForEach(n => n.Group = 1);
        simulation.Wait(600);

        simulation.Nodes[nodes / 2].Group = 1;
        simulation.Wait(30);

        Assert.Equal([1], simulation.SidesWithQuorum());
    }

    /// <summary>Four of the seven meet, while the other three are a majority of the five that weren't lost.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void MembersChangeSides_AtAnyMomentOfARetirement_TwoSidesNeverHaveTheQuorum(bool haveRestarted)
    {
        var outcomes = new HashSet<int>();
        for (var moment = 118; moment <= 148; moment += 2)
        {
            var simulation = Clusters.Form(7, seed: moment);
            var movers = simulation.Nodes.Skip(3).Take(2).ToList();
            simulation.Nodes[5].Group = simulation.Nodes[6].Group = 1;
            simulation.Wait(60);

            // After a restart, their own time for the retirement hasn't come.
            movers.Where(_ => haveRestarted).ToList().ForEach(simulation.Restart);
            simulation.Wait(moment - 60);

            movers.ForEach(n => n.Group = 1);
            simulation.Wait(10);

            for (var second = 0; second < 50; second++)
            {
                Assert.True(simulation.SidesWithQuorum().Length <= 1, $"{second + 10} s after a move at {moment} s");
                simulation.Wait(1);
            }

            outcomes.UnionWith(simulation.SidesWithQuorum());
            simulation.Heal();
            simulation.Wait(20);
            Assert.All(simulation.Nodes, n => Assert.True(n.HasQuorum));
        }

        Assert.Equal(2, outcomes.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void RetiredMember_ComesBack_CountsAgain(bool restarts)
    {
        var simulation = Clusters.Form(5);
        var member = simulation.Nodes[4];
        member.Group = 1;
        simulation.Wait(150);
        Assert.Equal(VoteState.Retired, simulation.Nodes[0].Machine.VoteOf(member.Id).State);

        simulation.Heal();
        if (restarts)
        {
            simulation.Restart(member);
        }

        simulation.Wait(30);
        simulation.Crash(simulation.Nodes[0]);
        simulation.Crash(simulation.Nodes[1]);
        simulation.Wait(15);

        Assert.All(simulation.Running(), n => Assert.True(n.HasQuorum));
    }

    [Fact]
    public void HostileMember_RetiresEverybody_TheConnectedMembersKeepTheQuorum()
    {
        var simulation = Clusters.Form(5);
        var before = simulation.Events.Count;

        new HostileMember(simulation, simulation.Nodes[0], simulation.Nodes, new Random(1)) { Repertoire = ["votes"] }.Begin();
        simulation.Wait(30);

        Assert.NotEqual(default, simulation.Nodes[1].Machine.VoteOf(simulation.Nodes[2].Id));
        Assert.Empty(simulation.Events.Skip(before));
    }
}
