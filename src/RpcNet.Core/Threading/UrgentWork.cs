using System.Collections.Concurrent;

namespace RpcNet.Threading;

/// <summary>
/// Runs work that must not wait for a blocked thread pool, such as the end of a call at its deadline. The pool gets the
/// work first. Work that is still waiting after 100 ms gets a spare thread.
/// </summary>
/// <remarks>The work may run the application's code. If that blocks a spare thread, the next one takes over.</remarks>
internal static class UrgentWork
{
    private const int MaxSpareThreads = 64;

    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(100);
    private static readonly ConcurrentQueue<(Action Run, long QueuedAt)> s_work = new();
    private static readonly LivenessTimer s_watch = new(TimeProvider.System, Check);
    private static bool s_isWatching;
    private static int s_spareThreads;

    /// <param name="work">Must not throw.</param>
    /// <param name="time">The caller's clock. Real waiting means nothing to one that isn't the system's.</param>
    public static void Queue(Action work, TimeProvider time)
    {
        if (time != TimeProvider.System)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static work => work(), work, preferLocal: false);
            return;
        }

        s_work.Enqueue((work, time.GetTimestamp()));
        ThreadPool.UnsafeQueueUserWorkItem(static _ => RunNext(), null);
        Watch();
    }

    private static void Watch()
    {
        var wasWatching = Interlocked.Exchange(ref s_isWatching, true);
        if (!wasWatching)
        {
            s_watch.Set(s_patience / 2);
        }
    }

    private static void Check()
    {
        Interlocked.Exchange(ref s_isWatching, false);
        if (!s_work.TryPeek(out var oldest))
        {
            return;
        }

        if (TimeProvider.System.GetElapsedTime(oldest.QueuedAt) >= s_patience && s_spareThreads < MaxSpareThreads)
        {
            StartSpareThread();
        }

        Watch();
    }

    private static void StartSpareThread()
    {
        try
        {
            new Thread(RunAll) { Name = "RpcNet spare", IsBackground = true }.UnsafeStart();
            Interlocked.Increment(ref s_spareThreads);
        }
        catch (OutOfMemoryException)
        {
            // The system allows no more threads. The next check tries again.
        }
    }

    private static void RunAll()
    {
        var clean = ExecutionContext.Capture()!;
        while (!s_work.IsEmpty)
        {
            RunNext();
            ExecutionContext.Restore(clean);
            SynchronizationContext.SetSynchronizationContext(null);
        }

        Interlocked.Decrement(ref s_spareThreads);
    }

    private static void RunNext()
    {
        s_work.TryDequeue(out var work);
        work.Run?.Invoke();
    }
}
