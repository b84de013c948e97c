using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>Holds a connection's calls back, in order, while it reads the cancellations that may be behind them.</summary>
/// <remarks>Calls share this class without a lock; a race only starts a second timer.</remarks>
internal sealed class CatchUp(DispatchQueue queue, StallMonitor stalls)
{
    /// <summary>About the shortest wait that a call can get.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(2);

    private volatile Task _hold = Task.CompletedTask;

    /// <summary>Waits for a moment. All calls that wait share one timer.</summary>
    public async Task HoldAsync(CancellationToken cancellationToken)
    {
        if (_hold.IsCompleted)
        {
            // Synchronous continuations keep the calls in order.
            var ended = new TaskCompletionSource();
            _hold = ended.Task;
            Task.Delay(Step, stalls.Time, CancellationToken.None).ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() =>
            {
                var now = stalls.Time.GetTimestamp();
                stalls.NoteRun(now, now);
                ended.SetResult();

                // The calls have waited for a thread once already.
                ((IThreadPoolWorkItem)queue).Execute();
            });
        }

        await _hold.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await queue;
    }
}
