namespace RpcNet.Cluster;

/// <summary>Keeps the leases of singletons. One in the container replaces the cluster's quorum.</summary>
/// <remarks>
/// A store needs no clock: a member takes a lease over when it has seen the same <see cref="LeaseRecord"/> for its duration. Both methods may be
/// called concurrently. They throw if the store can't be reached, and the exception's message appears in logs and health checks. A write that
/// throws or is cancelled may have happened.
/// </remarks>
public interface ILeaseStore
{
    /// <summary>Returns the last record that was written under a name, or the default value if there's none.</summary>
    ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken);

    /// <summary>Writes <paramref name="next"/> if the stored record equals <paramref name="current"/>, in one atomic and durable step.</summary>
    /// <returns>Whether it was written.</returns>
    ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken);
}

/// <summary>What an <see cref="ILeaseStore"/> keeps for a singleton.</summary>
/// <param name="Holder">The process that holds the lease; null if it's free.</param>
/// <param name="FencingNumber">The <see cref="ClusterLease.FencingNumber"/> of the last holder.</param>
/// <param name="Version">Grows with each write.</param>
/// <param name="Duration">How long the lease lasts after a write. Whole seconds.</param>
public readonly record struct LeaseRecord(string? Holder, long FencingNumber, long Version, TimeSpan Duration);
