using Nerdbank.MessagePack;
using PolyType;
using RpcNet.Resolvers;

namespace RpcNet.Cluster;

/// <summary>Whether a worker takes calls.</summary>
internal enum WorkerPhase
{
    /// <summary>Ready for calls.</summary>
    Ready = 0,

    /// <summary>Not ready yet.</summary>
    Starting = 1,

    /// <summary>Finishes its calls and takes no new ones.</summary>
    Draining = 2,
}

/// <summary>A worker's load, reported directly to the processes that call it, never by gossip.</summary>
[GenerateShape]
internal sealed partial record LoadReport
{
    /// <summary>
    /// Increases with each report, so that an older report never replaces a newer one. Starts again when the worker restarts.
    /// </summary>
    [Key(0)]
    public long Sequence { get; init; }

    /// <summary>Calls in progress, without those to RpcNet's built-in services.</summary>
    [Key(1)]
    public int InFlight { get; init; }

    /// <summary>Open RPC connections, including those that only watch the load.</summary>
    [Key(2)]
    public int Connections { get; init; }

    /// <summary>The worker's capacity relative to others; 0 if not specified.</summary>
    [Key(3)]
    public double Capacity { get; init; }

    /// <summary>Whether it takes calls.</summary>
    [Key(4)]
    public WorkerPhase Phase { get; init; }

    internal ServerLoad ToServerLoad() => new(InFlight, Capacity, Phase switch
    {
        WorkerPhase.Starting => ResolvedState.Starting,
        WorkerPhase.Draining => ResolvedState.Draining,
        _ => ResolvedState.Ready,
    });
}
