namespace RpcNet.Cluster;

/// <summary>Decides which side of a partition has the quorum.</summary>
public enum QuorumRule
{
    /// <summary>
    /// The side that reaches more than half of all members; of two equal halves, the one with the ordinally lowest node id.
    /// Crashed members count until they return or are removed. Members that left don't count.
    /// </summary>
    Majority = 0,

    /// <summary>
    /// A side that reaches at least <see cref="ClusterOptions.StaticQuorum"/> nodes. Also safe when a whole cluster starts while
    /// it is partitioned.
    /// </summary>
    Static = 1,

    /// <summary>Every side. A singleton still needs <see cref="ClusterOptions.StaticQuorum"/> or a lease store.</summary>
    None = 2,
}
