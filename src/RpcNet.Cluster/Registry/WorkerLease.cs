using RpcNet.Balancing;

namespace RpcNet.Cluster;

/// <summary>
/// A worker selected for one call. The call counts as in flight there until the lease is disposed. If the lease is never disposed, the
/// worker looks busy until a garbage collection finds the lease and a warning is logged.
/// </summary>
public sealed class WorkerLease : IDisposable
{
    private readonly EndpointSelector _selector;
    private int _ended;

    internal WorkerLease(Worker worker, EndpointSelector selector) => (Worker, _selector) = (worker, selector);

    /// <summary>Ends a lease that was never disposed.</summary>
    ~WorkerLease()
    {
        if (TryEnd())
        {
            Worker.LoseLease();
        }
    }

    /// <summary>The selected worker.</summary>
    public Worker Worker { get; }

    /// <summary>
    /// Reports the outcome of the call, before <see cref="Dispose"/>. <see cref="LoadBalancingStrategy.PeakEwma"/> and ejection use it.
    /// Don't report a call whose outcome doesn't depend on the worker, such as one that its caller cancelled.
    /// </summary>
    /// <param name="duration">How long the call took.</param>
    /// <param name="succeeded">False if the worker is at fault.</param>
    public void Complete(TimeSpan duration, bool succeeded) =>
        _selector.Pool.All.Record(Worker, kind: _selector, duration, succeeded ? CallOutcome.Answered : CallOutcome.Failed);

    /// <summary>Ends the call.</summary>
    public void Dispose()
    {
        if (TryEnd())
        {
            Worker.Leave();
        }

        GC.SuppressFinalize(this);
    }

    /// <summary>
    /// Ends the lease when another process makes the call, for example after a director has returned the worker's address to a client. The
    /// call counts until the worker's next report, which includes it if it's running. For a worker that doesn't report its load, it counts
    /// for about a second.
    /// </summary>
    public void HandOver()
    {
        if (TryEnd())
        {
            Worker.HandOver();
        }

        GC.SuppressFinalize(this);
    }

    private bool TryEnd() => Interlocked.Exchange(ref _ended, 1) == 0;
}
