namespace RpcNet.Cluster;

/// <summary>The lease under which a singleton runs. The job and its scoped services can inject it.</summary>
/// <remarks>All members may be called concurrently. Tests can derive from this class.</remarks>
public abstract class ClusterLease
{
    /// <summary>The singleton's name.</summary>
    public abstract string Name { get; }

    /// <summary>
    /// Higher than that of every earlier run of the job, on any member. Send it with each write, and let the receiver refuse a number below the
    /// highest that it has seen. It's at least the time of the run's start, in milliseconds since 1970.
    /// </summary>
    public abstract long FencingNumber { get; }

    /// <summary>
    /// Whether the lease still lasts. This reads the clock, so it's false at once when a paused process continues too late; the job's token is
    /// cancelled a moment later.
    /// </summary>
    public abstract bool IsHeld { get; }
}
