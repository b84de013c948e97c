namespace RpcNet.Threading;

/// <summary>
/// A timer that fires although all threads of the pool are blocked. All such timers share one thread, which runs while any of them is set.
/// So callbacks must be short, and must not throw or run the application's code. A callback that runs out of memory runs again.
/// </summary>
internal sealed class LivenessTimer : TimerEntry, IDisposable
{
    /// <summary>The wait after a failed allocation. Each failure costs a full collection, so other work needs time in between.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan s_longestWait = TimeSpan.FromHours(1);

    /// <summary>How long the thread stays without a timer. Starting one for each short timer would cost more than the timers.</summary>
    private static readonly TimeSpan s_linger = TimeSpan.FromSeconds(1);
    private static readonly object s_gate = new();
    private static readonly TimerHeap s_timers = new();

    private static LivenessTimer? s_firing;
    private static bool s_hasThread;
    private static TimeSpan s_wakesAt;

    private readonly Action _callback;
    private readonly ITimer? _ofOtherClock;
    private bool _isDisposed;

    /// <param name="time">The clock. One that isn't the system's fires the timer itself.</param>
    /// <param name="callback">Runs when the timer fires.</param>
    public LivenessTimer(TimeProvider time, Action callback)
    {
        _callback = callback;
        if (!time.IsRealTime())
        {
            _ofOtherClock = time.CreateTimer(
                static timer => ((LivenessTimer)timer!).Fire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    private static TimeSpan Now => TimeProvider.System.GetElapsedTime(0);

    /// <summary>Fires once after <paramref name="wait"/>, but within an hour. If this method fails, the timer stays as it was.</summary>
    public void Set(TimeSpan wait)
    {
        wait = RoundUp(wait);
        if (_ofOtherClock is not null)
        {
            _ofOtherClock.Change(wait, Timeout.InfiniteTimeSpan);
            return;
        }

        lock (s_gate)
        {
            if (_isDisposed)
            {
                return;
            }

            // The extra place lets the timer that is firing be set again without memory.
            if (HeapIndex < 0 && this != s_firing)
            {
                s_timers.Reserve(s_timers.Count + 2);
            }

            if (!s_hasThread)
            {
                new Thread(Run) { Name = "RpcNet liveness", IsBackground = true }.UnsafeStart();
                s_hasThread = true;
            }

            var dueAt = Now + wait;
            s_timers.Set(this, (ulong)dueAt.Ticks);
            if (dueAt < s_wakesAt)
            {
                Monitor.Pulse(s_gate);
            }
        }
    }

    public void Dispose()
    {
        _ofOtherClock?.Dispose();
        lock (s_gate)
        {
            _isDisposed = true;
            s_timers.Remove(this);
        }
    }

    private static TimeSpan RoundUp(TimeSpan wait) =>
        TimeSpan.FromMilliseconds(Math.Ceiling(Math.Clamp(wait.TotalMilliseconds, 0, s_longestWait.TotalMilliseconds)));

    private static void Run()
    {
        while (WaitForNext() is { } timer)
        {
            timer.Fire();
        }
    }

    private static LivenessTimer? WaitForNext()
    {
        lock (s_gate)
        {
            s_firing = null;
            while (s_timers.Count > 0 || Linger())
            {
                var dueAt = TimeSpan.FromTicks((long)s_timers.Earliest);
                var wait = dueAt - Now;
                if (wait <= TimeSpan.Zero)
                {
                    s_firing = (LivenessTimer)s_timers.First;
                    s_timers.Remove(s_firing);
                    return s_firing;
                }

                s_wakesAt = dueAt;
                Monitor.Wait(s_gate, RoundUp(wait));
            }

            s_hasThread = false;
            return null;
        }
    }

    /// <summary>Returns whether a timer was set meanwhile. Called under the lock.</summary>
    private static bool Linger()
    {
        s_wakesAt = TimeSpan.MaxValue;
        Monitor.Wait(s_gate, s_linger);
        return s_timers.Count > 0;
    }

    private void Fire()
    {
        try
        {
            _callback();
        }
        catch (OutOfMemoryException)
        {
            Set(RetryDelay);
        }
    }
}
