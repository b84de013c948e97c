using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>The suite for each engine and each kind of target.</summary>
public static class Matrix
{
    private static readonly string[] Engines = ["InMemory", "Ngtcp2", "Tcp", "SystemNetQuic"];

    /// <summary>The engine that a host would use on this machine.</summary>
    private static readonly string DefaultEngine =
        Ngtcp2Transport.IsSupported ? "Ngtcp2" : SystemNetQuicTransport.IsSupported ? "SystemNetQuic" : "Tcp";

    /// <summary>In CI, each case meets every engine once, each time with another target. The cases differ in which target meets which engine.</summary>
    internal static Tier ChooseTier(int turn, string engine, TargetKind target)
    {
        if (Engines.ElementAtOrDefault((turn + (int)target) % Enum.GetValues<TargetKind>().Length) != engine)
        {
            return Tier.Nightly;
        }

        return engine == "InMemory" || engine == DefaultEngine ? Tier.Everyday : Tier.CI;
    }

    public sealed class InMemoryByAddress() : InMemoryCalls(TargetKind.Address);

    public sealed class InMemoryByName() : InMemoryCalls(TargetKind.Name);

    public sealed class InMemoryByNames() : InMemoryCalls(TargetKind.Names);

    public sealed class InMemoryByCluster() : InMemoryCalls(TargetKind.Cluster);

    public sealed class InMemoryByDirector() : InMemoryCalls(TargetKind.Director);

    public sealed class InMemoryByService() : InMemoryCalls(TargetKind.Service);

    [NotApplicable(nameof(Client_FromTheContainer_Calls), "An agent has no address.")]
    public sealed class InMemoryByAgents() : InMemoryCalls(TargetKind.Agents);

    public sealed class Ngtcp2ByAddress() : Ngtcp2Calls(TargetKind.Address);

    public sealed class Ngtcp2ByName() : Ngtcp2Calls(TargetKind.Name);

    public sealed class Ngtcp2ByNames() : Ngtcp2Calls(TargetKind.Names);

    public sealed class Ngtcp2ByCluster() : Ngtcp2Calls(TargetKind.Cluster);

    public sealed class Ngtcp2ByDirector() : Ngtcp2Calls(TargetKind.Director);

    public sealed class Ngtcp2ByService() : Ngtcp2Calls(TargetKind.Service);

    [NotApplicable(nameof(Client_FromTheContainer_Calls), "An agent has no address.")]
    public sealed class Ngtcp2ByAgents() : Ngtcp2Calls(TargetKind.Agents);

    public sealed class LossyRequests() : LossyCalls(isServerLossy: false);

    public sealed class LossyResponses() : LossyCalls(isServerLossy: true);

    public sealed class TcpByAddress() : TcpCalls(TargetKind.Address);

    public sealed class TcpByName() : TcpCalls(TargetKind.Name);

    public sealed class TcpByNames() : TcpCalls(TargetKind.Names);

    public sealed class TcpByCluster() : TcpCalls(TargetKind.Cluster);

    public sealed class TcpByDirector() : TcpCalls(TargetKind.Director);

    public sealed class TcpByService() : TcpCalls(TargetKind.Service);

    [NotApplicable(nameof(Client_FromTheContainer_Calls), "An agent has no address.")]
    public sealed class TcpByAgents() : TcpCalls(TargetKind.Agents);

    public sealed class SystemNetQuicByAddress() : SystemNetQuicCalls(TargetKind.Address);

    public sealed class SystemNetQuicByName() : SystemNetQuicCalls(TargetKind.Name);

    public sealed class SystemNetQuicByNames() : SystemNetQuicCalls(TargetKind.Names);

    public sealed class SystemNetQuicByCluster() : SystemNetQuicCalls(TargetKind.Cluster);

    public sealed class SystemNetQuicByDirector() : SystemNetQuicCalls(TargetKind.Director);

    public sealed class SystemNetQuicByService() : SystemNetQuicCalls(TargetKind.Service);

    [NotApplicable(nameof(Client_FromTheContainer_Calls), "An agent has no address.")]
    public sealed class SystemNetQuicByAgents() : SystemNetQuicCalls(TargetKind.Agents);
}
