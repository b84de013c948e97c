namespace RpcNet.Simulator.Scenarios;

/// <summary>The scenarios of the package RpcNet.Testing, and those that only the tool has.</summary>
internal static class ScenarioList
{
    public static IReadOnlyList<Scenario> All { get; } =
        [.. Scenario.All, new OutageScenario(), new QuorumScenario(), new TurnoverScenario(), new HostileScenario()];
}
