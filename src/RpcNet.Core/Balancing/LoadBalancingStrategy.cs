namespace RpcNet.Balancing;

/// <summary>How a channel chooses one of several servers for a call.</summary>
/// <remarks>With every strategy but <see cref="ConsistentHash"/>, a call with an affinity key goes to the server that owns the key.</remarks>
public enum LoadBalancingStrategy
{
    /// <summary>The server with the fewest calls in flight. The time to choose grows with the number of servers.</summary>
    LeastConnections,

    /// <summary>Each server in turn (round robin).</summary>
    RoundRobin,

    /// <summary>A random server.</summary>
    Random,

    /// <summary>The one with fewer calls in flight of two random servers (power of two choices, Mitzenmacher 2001).</summary>
    PowerOfTwoChoices,

    /// <summary>The server with the smallest (calls in flight + 1) / capacity.</summary>
    WeightedLeastConnections,

    /// <summary>
    /// The one with the lower smoothed latency · (calls in flight + 1) of two random servers. The smoothed latency rises immediately and
    /// falls slowly.
    /// </summary>
    PeakEwma,

    /// <summary>
    /// The server that owns the call's <see cref="RpcCallOptions.AffinityKey"/> (rendezvous hashing, weighted by capacity). While that
    /// server has more than 1.25 times the mean load, the next one for the key. When a server is removed, only its own keys move. Calls
    /// without a key go to one of two random servers.
    /// </summary>
    ConsistentHash,

    /// <summary>
    /// The less loaded of two random servers in the local zone (tag "zone"), or one in another zone if that has less than half the load.
    /// </summary>
    ZoneLocal,

    /// <summary>
    /// <see cref="PowerOfTwoChoices"/> for a channel whose keys must move as little as possible. A key stays with a canary that fails, a
    /// director is asked for all workers before the first call, and a chat client keeps each conversation on one worker.
    /// </summary>
    StickyKeys,
}
