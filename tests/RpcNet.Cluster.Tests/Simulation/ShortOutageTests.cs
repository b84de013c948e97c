namespace RpcNet.Cluster.Tests.Simulation;

/// <summary>A member that has heard nobody for a while needs no probation, whatever else it has announced meanwhile.</summary>
public class ShortOutageTests
{
    private const int Members = 6;

    /// <summary>Far less than a probation.</summary>
    private static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(10);

    public static MatrixTheoryData<double, string> Outages => new([0, 1, 3], ["never", "at the start", "at the end", "all the time"]);

    [Theory]
    [MemberData(nameof(Outages))]
    public void Member_ThatChangesItsTags_ReturnsWithoutProbation(double secondsFailed, string when)
    {
        var simulation = Clusters.Form(Members);
        simulation.Wait(30);
        var member = simulation.Nodes[^1];
        var others = simulation.Nodes.Except([member]).ToList();

        member.Group = 1;
        ChangeTags("at the start");
        simulation.Wait(3);
        Assert.True(simulation.Run(ReturnTime, () => others.TrueForAll(static n => n.ViewSize < Members)));
        simulation.Wait(secondsFailed);
        ChangeTags("at the end");
        member.Group = 0;
        for (var step = 0; step < 100; step++)
        {
            simulation.At(simulation.Now + (ReturnTime * step / 100), () => ChangeTags("all the time"));
        }

        Assert.True(simulation.Run(ReturnTime, () => others.TrueForAll(static n => n.ViewSize == Members)), simulation.Divergence());

        void ChangeTags(string moment)
        {
            if (moment == when)
            {
                member.SetTags(new Dictionary<string, string> { ["changed"] = $"{simulation.Now.Ticks}" });
            }
        }
    }
}
