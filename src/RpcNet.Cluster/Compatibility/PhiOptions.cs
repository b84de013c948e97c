using System.ComponentModel;

namespace RpcNet.Cluster;

/// <summary>Options of 0.1 that have no effect.</summary>
[Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PhiOptions
{
    /// <summary>Has no effect.</summary>
    public bool Enabled { get; set; } = true;

    /// <summary>Has no effect.</summary>
    public double Threshold { get; set; } = 8;

    /// <summary>Has no effect.</summary>
    public int WindowSize { get; set; } = 100;

    /// <summary>Has no effect.</summary>
    public TimeSpan MinStandardDeviation { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Has no effect.</summary>
    public TimeSpan AcceptablePause { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Has no effect.</summary>
    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Has no effect.</summary>
    public int Monitors { get; set; } = 10;
}
