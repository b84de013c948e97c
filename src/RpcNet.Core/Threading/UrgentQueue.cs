using System.Collections.Concurrent;

namespace RpcNet.Threading;

/// <summary>Work for the thread pool that spare threads can take over. <see cref="StallMonitor"/> decides when they do.</summary>
internal sealed class UrgentQueue : IThreadPoolWorkItem
{
    /// <summary>Each piece of work can block a thread, and each thread needs memory for its stack.</summary>
    private const int MaxSpareThreads = 64;

    private readonly ConcurrentQueue<(Action Run, long QueuedAt)> _work = new();
    private int _spareThreads;

    /// <summary>Null if no work waits.</summary>
    public long? OldestQueuedAt => _work.TryPeek(out var oldest) ? oldest.QueuedAt : null;

    public void Enqueue(Action work, long now)
    {
        _work.Enqueue((work, now));
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Starts a thread that runs until no work waits.</summary>
    public void AddSpareThread()
    {
        if (_spareThreads >= MaxSpareThreads)
        {
            return;
        }

        try
        {
            new Thread(RunAll) { Name = "RpcNet spare", IsBackground = true }.UnsafeStart();
            Interlocked.Increment(ref _spareThreads);
        }
        catch (OutOfMemoryException)
        {
            // The system allows no more threads. The monitor's next check tries again.
        }
    }

    public void Execute()
    {
        _work.TryDequeue(out var work);
        work.Run?.Invoke();
    }

    private void RunAll()
    {
        var clean = ExecutionContext.Capture()!;
        while (!_work.IsEmpty)
        {
            Execute();
            ExecutionContext.Restore(clean);
            SynchronizationContext.SetSynchronizationContext(null);
        }

        Interlocked.Decrement(ref _spareThreads);
    }
}
