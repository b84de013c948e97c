using System.Net;

namespace RpcNet.Cluster.Agents;

/// <summary>Registered in test hosts. It shows them how far the news of an agent has come.</summary>
internal sealed class AgentProbe
{
    private Agent? _agent;
    private HubDialer? _dialer;

    /// <summary>The agents that the host knows as a caller; null until it first asks for them.</summary>
    public AgentDirectory? Directory { get; set; }

    /// <summary>Null unless the host is an agent.</summary>
    public AgentRecord? Record { get; private set; }

    /// <summary>The address of the hub that has accepted the host's agent; null if there's none.</summary>
    public EndPoint? Hub => _agent is { Problem: null } ? _dialer!.LastHub : null;

    /// <inheritdoc cref="HubDialer.Failures"/>
    public int Failures => _dialer?.Failures ?? 0;

    public void Attach(Agent agent, HubDialer dialer, AgentRecord record)
    {
        _dialer = dialer;
        _agent = agent;
        Record = record;
    }

    /// <summary>Whether the host's list of agents lacks a route to an agent.</summary>
    public bool Misses(AgentRecord agent) => Directory?.View.Agents.Any(known => known.Route?.Record.Id == agent.Id) == false;
}
