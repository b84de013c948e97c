using RpcNet.Simulator.Scenarios;

namespace RpcNet.Cluster.Tests.Simulation;

public class ScenarioTests
{
    public static TheoryData<string, int> NamesAndSeeds()
    {
        var data = new TheoryData<string, int>();
        foreach (var scenario in ScenarioList.All)
        {
            data.Add(scenario.Name, 1_000_001);
            data.Add(scenario.Name, int.MaxValue);
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(NamesAndSeeds))]
    public void Run_LargeSeed_GivesFigures(string name, int seed)
    {
        var scenario = ScenarioList.All.Single(s => s.Name == name);
        var parameters = new ScenarioParameters(8, 0.2, 0);
        var samples = new Samples();

        scenario.Run(seed, parameters, samples);

        Assert.NotEmpty(scenario.Summarize(parameters, samples));
    }
}
