namespace RpcNet.Threading;

/// <summary>Measures how long work waits for the thread pool. It queues itself when asked, and again while the pool is slow.</summary>
/// <remarks>All members can be called concurrently. Real waiting means nothing to a clock that isn't the system's.</remarks>
internal sealed class PoolDelay(TimeProvider time) : IThreadPoolWorkItem
{
    private static readonly TimeSpan s_negligible = TimeSpan.FromMilliseconds(5);

    private long _queuedAt;
    private long _lastTicks;
    private bool _isQueued;

    public TimeSpan Measure()
    {
        var isQueued = Volatile.Read(ref _isQueued);
        var queuedAt = Volatile.Read(ref _queuedAt);
        var age = time.GetElapsedTime(queuedAt);
        if (isQueued)
        {
            return TimeSpan.FromTicks(Math.Max(age.Ticks, Volatile.Read(ref _lastTicks)));
        }

        if (age > s_negligible && time == TimeProvider.System)
        {
            Queue(queuedAt);
        }

        return TimeSpan.Zero;
    }

    void IThreadPoolWorkItem.Execute()
    {
        var queuedAt = Volatile.Read(ref _queuedAt);
        var delay = time.GetElapsedTime(queuedAt);
        Volatile.Write(ref _lastTicks, delay.Ticks);
        Volatile.Write(ref _isQueued, false);
        if (delay > s_negligible)
        {
            Queue(queuedAt);
        }
    }

    private void Queue(long queuedAt)
    {
        var isFirst = Interlocked.CompareExchange(ref _queuedAt, time.GetTimestamp(), queuedAt) == queuedAt;
        if (isFirst)
        {
            Volatile.Write(ref _isQueued, true);
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }
}
