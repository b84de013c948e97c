using System.ComponentModel;

namespace RpcNet.Cluster;

/// <summary>Options of 0.1 that have no effect.</summary>
[Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterConnectionOptions
{
    /// <summary>Has no effect.</summary>
    public int MaxConnections { get; set; } = 128;

    /// <summary>Has no effect.</summary>
    public TimeSpan IdleClose { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Has no effect.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Has no effect.</summary>
    public TimeSpan SendTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Has no effect.</summary>
    public TimeSpan RedialDelay { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Has no effect.</summary>
    public TimeSpan MaxRedialDelay { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Has no effect.</summary>
    public int SendQueueLength { get; set; } = 64;

    /// <summary>Has no effect.</summary>
    public int ReceiveQueueLength { get; set; } = 4096;
}
