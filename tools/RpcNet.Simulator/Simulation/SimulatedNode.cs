using System.Collections.Frozen;
using System.Net;
using RpcNet.Cluster;
using RpcNet.Cluster.Swim;

namespace RpcNet.Simulator.Simulation;

/// <summary>One simulated process: a state machine, and its conditions.</summary>
public sealed class SimulatedNode
{
    private readonly ClusterSimulation _simulation;

    internal SimulatedNode(ClusterSimulation simulation, int index, NodeId id, IPEndPoint address)
    {
        _simulation = simulation;
        Index = index;
        Id = id;
        Address = address;
        Effects = new EffectSink(simulation, this);
    }

    /// <summary>The index in the simulation's nodes.</summary>
    public int Index { get; }

    /// <summary>The node's id.</summary>
    public NodeId Id { get; }

    /// <summary>The node's address.</summary>
    public IPEndPoint Address { get; }

    /// <summary>Whether the process runs.</summary>
    public bool IsRunning { get; internal set; }

    /// <summary>Whether the process ended after a leave.</summary>
    public bool HasLeft { get; internal set; }

    /// <summary>When the process goes on after a pause.</summary>
    public TimeSpan PausedUntil { get; internal set; }

    /// <summary>Every input is handled late by up to this time, as on an overloaded machine.</summary>
    public TimeSpan Slowness { get; set; }

    /// <summary>
    /// The share of outgoing packets that are lost in addition to the network's own losses. As with QUIC, their messages arrive
    /// late or are lost with the connection.
    /// </summary>
    public double EgressLoss { get; set; }

    /// <summary>As <see cref="EgressLoss"/>, for incoming packets.</summary>
    public double IngressLoss { get; set; }

    /// <summary>Whether the node keeps to itself what it hears about others.</summary>
    internal bool IsMute { get; set; }

    /// <summary>Nodes in different groups can't reach each other.</summary>
    public int Group { get; set; }

    /// <summary>How often the node has started.</summary>
    public int Starts { get; internal set; }

    /// <summary>Bytes of messages sent.</summary>
    public long SentBytes { get; internal set; }

    /// <summary>Messages sent.</summary>
    public long SentMessages { get; internal set; }

    /// <summary>Counts the connections that a real node would need; null doesn't count.</summary>
    internal ConnectionModel? Connections { get; set; }

    /// <summary>The number of live members as the node sees them, including itself.</summary>
    public int ViewSize => Machine.LiveCount;

    /// <summary>Whether the node has the quorum.</summary>
    internal bool HasQuorum => Machine.HasQuorum;

    internal SwimMachine Machine { get; set; } = null!;

    internal EffectSink Effects { get; }

    internal TimeSpan WakeAt { get; set; } = TimeSpan.MaxValue;

    internal long BytesThisSecond { get; set; }

    /// <summary>Publishes new tags.</summary>
    public void SetTags(IReadOnlyDictionary<string, string> tags) =>
        _simulation.Step(this, m => m.SetTags(_simulation.Now, tags.ToFrozenDictionary(StringComparer.Ordinal)));

    /// <inheritdoc/>
    public override string ToString() => Id.Value;
}
