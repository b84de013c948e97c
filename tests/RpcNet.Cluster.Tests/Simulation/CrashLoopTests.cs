using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

/// <summary>Processes that crash soon after they have joined, each under a new id, don't count against the majority that saw them crash.</summary>
public class CrashLoopTests
{
    public static MatrixTheoryData<ClusterProfile, int> Splits { get; } = TestRun.IsNightly ? new(Enum.GetValues<ClusterProfile>(), [1, 2, 4]) : new([ClusterProfile.Lan], [1]);

    private static int Seeds => TestRun.IsNightly ? 50 : 1;

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void Newcomers_ThatCrashAgainAndAgain_TheQuorumStays(int nodes, int crashed)
    {
        foreach (var (life, gap, seed) in from life in (int[])[1, 7] from gap in (int[])[0, 4, 25] from seed in Enumerable.Range(1, Seeds) select (life, gap, seed))
        {
            var simulation = Clusters.Form(nodes, seed: seed);

            // They have the lowest ids, which decide between equal halves.
            simulation.Nodes.Take(crashed).ToList().ForEach(simulation.Crash);
            var (rest, before) = (simulation.Running(), simulation.Events.Count);
            simulation.SetSeeds(rest);
            for (var i = 0; i < 8; i++)
            {
                var newcomer = simulation.AddNode();
                simulation.Wait(life);
                simulation.Crash(newcomer);
                simulation.Wait(gap);
            }

            simulation.AddNode();
            simulation.Wait(45);

            var changes = simulation.Events.Skip(before).Count(e => e.Kind == SimulationEventKind.QuorumChanged && rest.Any(n => n.Index == e.Observer));
            Assert.Equal((life, gap, seed, 0, true), (life, gap, seed, changes, simulation.Running().All(n => n.HasQuorum)));
        }
    }

    /// <summary>The newcomers only look crashed. They are with a member that may still accept them.</summary>
    [Theory]
    [MemberData(nameof(Splits))]
    public void Newcomers_CutOffWithAMemberAtAnyMoment_TwoSidesNeverHaveTheQuorum(ClusterProfile profile, int newcomers)
    {
        foreach (var (tenths, seed) in from tenths in Enumerable.Range(-5, 18) from seed in Enumerable.Range(1, Seeds) select (tenths, seed))
        {
            var simulation = Clusters.Form(3, seed: seed, profile: profile);
            var tenth = simulation.Settings.Partition.StableViewTime / 10;

            // With a negative time, the member is cut off before they join.
            simulation.Nodes[0].Group = tenths < 0 ? 1 : 0;
            simulation.Run(Math.Max(0, -tenths) * tenth);
            var added = Enumerable.Range(0, newcomers).Select(_ => simulation.AddNode()).ToList();
            simulation.Run(Math.Max(0.5, tenths) * tenth);
            added.Append(simulation.Nodes[0]).ToList().ForEach(n => n.Group = 1);
            simulation.Run(10 * tenth);

            for (var step = 0; step < 20; step++)
            {
                Assert.True(simulation.SidesWithQuorum().Length <= 1, $"seed {seed}, cut off after {tenths} tenths");
                simulation.Run(2 * tenth);
            }
        }
    }
}
