namespace RpcNet.Cluster.Leases;

/// <summary>What to run on one member.</summary>
/// <param name="Name">The singleton's name.</param>
/// <param name="Duration">How long the lease lasts.</param>
/// <param name="RunAsync">Runs the job once, until it throws or the token is cancelled.</param>
/// <param name="IsDraining">Whether a member should hand its jobs over.</param>
internal sealed record SingletonJob(
    string Name, TimeSpan Duration, Func<ClusterLease, CancellationToken, Task> RunAsync, Func<ClusterMember, bool> IsDraining)
{
    /// <summary>The name of the lease in its store.</summary>
    public required string Key { get; init; }

    /// <inheritdoc cref="LeaseHolder.Class"/>
    public string? Class { get; init; }

    /// <summary>Whether a holder outside the cluster is a problem.</summary>
    public bool ReportsStrangers { get; init; }
}
