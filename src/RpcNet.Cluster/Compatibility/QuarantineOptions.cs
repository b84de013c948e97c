using System.ComponentModel;

namespace RpcNet.Cluster;

/// <summary>Options of 0.1 that have no effect.</summary>
[Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class QuarantineOptions
{
    /// <summary>Has no effect.</summary>
    public bool Enabled { get; set; } = true;

    /// <summary>Has no effect.</summary>
    public double Quorum { get; set; } = 0.6;

    /// <summary>Has no effect.</summary>
    public TimeSpan Window { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Has no effect.</summary>
    public double MinHeartbeatShare { get; set; } = 0.6;

    /// <summary>Has no effect.</summary>
    public TimeSpan Probation { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Has no effect.</summary>
    public TimeSpan MaxProbation { get; set; } = TimeSpan.FromMinutes(30);
}
