using System.ComponentModel;
using RpcNet.Balancing;

namespace RpcNet.Cluster;

/// <summary>Options of 0.1. Use RpcBalancingOptions.</summary>
[Obsolete("Use RpcBalancingOptions."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OutlierOptions
{
    /// <summary>Forwards to FailuresBeforeEjection.</summary>
    public bool Enabled { get => Owner.FailuresBeforeEjection > 0; set => Owner.FailuresBeforeEjection = value ? Owner.FailuresBeforeEjection : 0; }

    /// <summary>Forwards to FailuresBeforeEjection.</summary>
    public int ConsecutiveFailures { get => Owner.FailuresBeforeEjection; set => Owner.FailuresBeforeEjection = Enabled ? value : 0; }

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public TimeSpan Interval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public int MinCalls { get; set; } = 50;

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public double ExcessFailureShare { get; set; } = 0.05;

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public double SlowFactor { get; set; } = 5;

    /// <summary>Forwards to EjectionTime.</summary>
    public TimeSpan BaseEjectionTime { get => Owner.EjectionTime; set => Owner.SetEjectionTime(value); }

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public TimeSpan MaxEjectionTime { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public double MaxEjectedShare { get; set; } = 0.5;

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public double MaxSlowShare { get; set; } = 0.1;

    internal RpcBalancingOptions Owner { get; init; } = new();
}
