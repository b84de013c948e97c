namespace RpcNet.Simulator.Scenarios;

/// <summary>What the command line can set.</summary>
/// <param name="Nodes">How many nodes.</param>
/// <param name="Minutes">How long it runs, in virtual minutes.</param>
/// <param name="Loss">The share of messages lost or late, each way.</param>
public sealed record ScenarioParameters(int Nodes, double Minutes, double Loss);
