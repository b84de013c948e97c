namespace RpcNet.Testing.InMemory;

public sealed partial class InMemoryNetwork
{
    private const int QuietRounds = 8;

    // Other tests in the process use the thread pool too, so it may never be empty.
    private const int QuietRoundsForBusyPool = 64;

    private long _delayed;
    private long _resuming;
    private long _activity;

    /// <summary>
    /// Messages whose delay hasn't passed yet, and completed operations whose continuations haven't finished running. Messages held by a
    /// partition don't count.
    /// </summary>
    public long InFlight => Interlocked.Read(ref _resuming) + Interlocked.Read(ref _delayed);

    /// <summary>A number that grows whenever a message arrives or an operation completes.</summary>
    internal long Activity => Interlocked.Read(ref _activity);

    /// <summary>
    /// Waits until nothing seems to happen until the clock moves: no completed operation has continuations left to run, and the work that
    /// they queued to the thread pool has probably run. Doesn't wait for delayed messages.
    /// </summary>
    /// <remarks>
    /// This is a guess. It misses a thread-pool thread that the system has preempted or that runs for long without using the network, and
    /// all threads outside the pool. For a test that needs certainty, use <see cref="RpcTestCluster"/>, which counts the work.
    /// </remarks>
    public async Task WaitForIdleAsync(CancellationToken cancellationToken = default)
    {
        var quiet = 0;
        for (var poolWasEmpty = 0; poolWasEmpty < QuietRounds && quiet < QuietRoundsForBusyPool;)
        {
            var activity = Interlocked.Read(ref _activity);
            await YieldToThreadPoolAsync().ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            if (activity != Interlocked.Read(ref _activity) || Interlocked.Read(ref _resuming) != 0)
            {
                quiet = poolWasEmpty = 0;
            }
            else
            {
                quiet++;
                poolWasEmpty = ThreadPool.PendingWorkItemCount == 0 ? poolWasEmpty + 1 : 0;
            }
        }
    }

    internal void MessageSent(int count = 1) => Interlocked.Add(ref _delayed, count);

    internal void MessageArrived()
    {
        Interlocked.Decrement(ref _delayed);
        Interlocked.Increment(ref _activity);
    }

    /// <summary>Completes an operation on the thread pool. It's in flight until its continuations have run as far as they can.</summary>
    internal void Resume(Action complete)
    {
        Interlocked.Increment(ref _resuming);

        // A caller outside the test cluster also causes work in the cluster.
        using var scope = Tracker?.Enter();
        ThreadPool.UnsafeQueueUserWorkItem(
            static s =>
            {
                try
                {
                    s.complete();
                }
                finally
                {
                    Interlocked.Increment(ref s.Item1._activity);
                    Interlocked.Decrement(ref s.Item1._resuming);
                }
            },
            (this, complete),
            preferLocal: false);
    }

    private static Task YieldToThreadPoolAsync()
    {
        var ran = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ThreadPool.UnsafeQueueUserWorkItem(static ran => ran.SetResult(), ran, preferLocal: false);
        return ran.Task;
    }
}
