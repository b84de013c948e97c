using System.ComponentModel;

namespace RpcNet.Cluster;

/// <summary>Options of 0.1. Use ClusterOptions.Quorum and StaticQuorum.</summary>
[Obsolete("Use ClusterOptions.Quorum and StaticQuorum."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PartitionOptions
{
    /// <summary>Forwards to ClusterOptions.Quorum.</summary>
    public bool Enabled { get => Owner.Quorum != QuorumRule.None; set => Owner.Quorum = value ? Owner.Quorum : QuorumRule.None; }

    /// <summary>Forwards to ClusterOptions.Quorum.</summary>
    public QuorumRule Quorum { get => Owner.Quorum; set => Owner.Quorum = value; }

    /// <summary>Forwards to ClusterOptions.StaticQuorum.</summary>
    public int StaticQuorum { get => Owner.StaticQuorum; set => Owner.StaticQuorum = value; }

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public double MinUnreachableShare { get; set; } = 0.25;

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public TimeSpan SettleTime { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public TimeSpan IsolationTimeout { get; set; } = TimeSpan.FromSeconds(6);

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public TimeSpan StableViewTime { get; set; } = TimeSpan.FromSeconds(10);

    internal ClusterOptions Owner { get; init; } = new();
}
