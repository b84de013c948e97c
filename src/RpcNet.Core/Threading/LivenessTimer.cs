namespace RpcNet.Threading;

/// <summary>
/// A timer that fires although all threads of the pool are blocked. All such timers share one thread, which runs while any of them is set.
/// So callbacks must be short, and must not throw or run the application's code.
/// </summary>
internal sealed class LivenessTimer : IDisposable
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromHours(1);
    private static readonly object s_gate = new();
    private static readonly SortedSet<LivenessTimer> s_timers =
        new(Comparer<LivenessTimer>.Create(static (a, b) => (a._dueAt, a._id).CompareTo((b._dueAt, b._id))));

    private static long s_lastId;
    private static bool s_hasThread;
    private static TimeSpan s_wakesAt;

    private readonly long _id = Interlocked.Increment(ref s_lastId);
    private readonly Action _callback;
    private readonly ITimer? _ofOtherClock;
    private TimeSpan _dueAt;
    private bool _isDisposed;

    /// <param name="time">The clock. One that isn't the system's fires the timer itself.</param>
    /// <param name="callback">Runs when the timer fires.</param>
    public LivenessTimer(TimeProvider time, Action callback)
    {
        _callback = callback;
        if (!time.IsRealTime())
        {
            _ofOtherClock = time.CreateTimer(static action => ((Action)action!)(), callback, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    private static TimeSpan Now => TimeProvider.System.GetElapsedTime(0);

    /// <summary>Fires once after <paramref name="wait"/>, but within an hour.</summary>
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

            s_timers.Remove(this);
            _dueAt = Now + wait;
            s_timers.Add(this);
            if (!s_hasThread)
            {
                new Thread(Run) { Name = "RpcNet liveness", IsBackground = true }.UnsafeStart();
                s_hasThread = true;
            }
            else if (_dueAt < s_wakesAt)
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
            timer._callback();
        }
    }

    private static LivenessTimer? WaitForNext()
    {
        lock (s_gate)
        {
            while (s_timers.Min is { } next)
            {
                var wait = next._dueAt - Now;
                if (wait <= TimeSpan.Zero)
                {
                    s_timers.Remove(next);
                    return next;
                }

                s_wakesAt = next._dueAt;
                Monitor.Wait(s_gate, RoundUp(wait));
            }

            s_hasThread = false;
            return null;
        }
    }
}
