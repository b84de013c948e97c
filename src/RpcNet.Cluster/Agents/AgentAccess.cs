using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tcp;

namespace RpcNet.Cluster.Agents;

/// <summary>What a process needs to call agents.</summary>
/// <param name="Transport">The engine of connections to hubs.</param>
/// <param name="Engine">The engine of connections through tunnels.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">Where to log.</param>
internal sealed record AgentAccess(ITransport Transport, TcpTransport Engine, TimeProvider Time, ILogger Logger)
{
    public required Func<HubAddress, TransportConnectOptions> CreateOptions { get; init; }

    /// <summary>Returns why a certificate isn't that of the agent with a name, or null.</summary>
    public required Func<PeerCertificateContext, string, string?> ValidateAgent { get; init; }
}

/// <summary>A member that accepts agents.</summary>
/// <param name="Id">Its node id.</param>
/// <param name="Generation">Differs after a restart.</param>
/// <param name="Address">Where it listens.</param>
/// <param name="Local">Its agents, if it's this process. Their calls need no relay.</param>
/// <param name="Cluster">The name of its cluster; null for a caller that isn't a member.</param>
internal sealed record HubAddress(string Id, ulong Generation, IPEndPoint Address, AgentList? Local = null, string? Cluster = null);

/// <summary>A way to an agent.</summary>
/// <param name="Hub">The node id of its hub.</param>
/// <param name="Record">What the hub knows.</param>
/// <param name="Status">Whether the hub hears the agent.</param>
/// <param name="OpenAsync">Opens a tunnel, which is outdated with the task.</param>
internal sealed record AgentRoute(string Hub, AgentRecord Record, PeerStatus Status, Func<Task, CancellationToken, Task<Carrier>> OpenAsync);
