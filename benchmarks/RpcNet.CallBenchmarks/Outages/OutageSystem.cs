using RpcNet.CallBenchmarks.Coordination;
using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>A system that takes part in the outages.</summary>
/// <param name="Name">The name in results and on the command line.</param>
/// <param name="Engine">For RpcNet, the value of RpcNet:Transport:Engine.</param>
/// <param name="Create">Makes the program of a host.</param>
internal sealed record OutageSystem(string Name, string Engine, Func<HostPlan, IOutageProgram> Create)
{
    private const string AgentName = "rpcnet-agent";

    /// <summary>The first entry of each name has that system's defaults.</summary>
    public static IReadOnlyList<OutageSystem> All { get; } =
    [
        .. new[] { "Auto", "Ngtcp2", "SystemNetQuic", "Tcp" }.Select(
            static engine => new OutageSystem("rpcnet", engine, plan => new RpcNetOutageProgram(plan, engine))),
        .. new[] { "Auto", "Tcp" }.Select(
            static engine => new OutageSystem(AgentName, engine, plan => new RpcNetOutageProgram(plan, engine))),
#if PEER_GRPC
        new("grpc", "HTTP/2", static plan => new GrpcOutageProgram(plan)),
#endif
    ];

    public string Id => $"{Name}/{Engine}";

    /// <summary>Whether the one server is an agent, which dials the caller. Changes of the network then happen at the agent.</summary>
    public bool HasAgent => Name == AgentName;

    /// <summary>The build that the servers run; null for this build. The caller always runs this build.</summary>
    public OtherBuild? ServerBuild { get; init; }

    /// <summary>The name in tables, such as "rpcnet/Auto to 0.6".</summary>
    public string Label => ServerBuild is null ? Id : $"{Id} to {ServerBuild.Name}";

    /// <summary>Returns an event as it is for this system; null if the system can't take part.</summary>
    public Outage? Adapt(Outage outage)
    {
        if (HasAgent)
        {
            var concernsAgents = outage.Disturbance
                is Disturbance.ReplaceReplica or Disturbance.ChangeRoute or Disturbance.FreezeCaller or Disturbance.Subscribe
                or Disturbance.OpenStreams or Disturbance.GrowStreams;
            return concernsAgents ? outage with { Servers = 1 } : null;
        }

        return outage;
    }

    /// <exception cref="UsageException">There's no such system.</exception>
    public static OutageSystem Find(string name) => All.FirstOrDefault(system => system.Id == name || system.Name == name)
        ?? throw new UsageException($"the outages have no system '{name}'; known are {string.Join(", ", All.Select(static s => s.Id))}");
}
