using System.ComponentModel;

namespace RpcNet.Cluster;

/// <summary>Options of 0.1. Use DirectorTarget.Create.</summary>
[Obsolete("Use DirectorTarget.Create."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DirectorClientOptions
{
    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public int MaxWorkers { get; set; } = 100;

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public TimeSpan MaxRetryDelay { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>The directors, as "host:port".</summary>
    public IList<string> Directors { get; set; } = [];

    /// <summary>How the calls are made.</summary>
    public ClusterClientOptions Calls { get; set; } = new();

    /// <summary>How workers are chosen.</summary>
    public WorkerRegistryOptions Workers { get; set; } = new();
}
