using System.Net;
using RpcNet.CallBenchmarks.Paths;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The addresses of a child process: those of the simulated path if its scenario has one, or else the loopback.</summary>
internal static class LoadAddresses
{
    private static readonly bool HasPath = Environment.GetEnvironmentVariable(SimulatedPath.Variable) is not null;

    public static IPAddress Listen => HasPath ? SimulatedPath.Server() : IPAddress.Loopback;

    public static IPAddress Call => HasPath ? SimulatedPath.ServerFromClient() : IPAddress.Loopback;
}
