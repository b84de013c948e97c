using Microsoft.Win32.SafeHandles;
using RpcNet.Threading;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// The thread of a loop, and its standbys. The I/O thread runs short work itself (<see cref="InlineDispatcher"/>). If
/// that takes a millisecond, a standby continues the loop, and the first thread becomes a standby when it returns. Each
/// of the dispatcher's two queues can hold one thread, so a loop needs three threads at most.
/// </summary>
/// <param name="name">The name of all its threads.</param>
/// <param name="runsCalls">Whether the thread runs calls at all.</param>
/// <param name="loop">Runs the loop until it ends, or until <see cref="RunCalls"/> returns false. Returns whether it has ended.</param>
internal sealed unsafe class IoThread(string name, bool runsCalls, Func<bool> loop)
{
    private static readonly TimeSpan TakeOver = TimeSpan.FromMilliseconds(1);

    // Setting the timer takes as long as a small call, so runs that start within this time share one setting.
    private static readonly TimeSpan Slack = TimeSpan.FromMicroseconds(250);

    private readonly InlineDispatcher _calls = CreateDispatcher();
    private Action? _watch;
    private long _watchedAt;
    private long _ranAt;
    private TimeSpan _pausesWhenWatched;
    private long _extendedWatch;
    private SafeFileHandle? _timer;
    private int _threads = 1;
    private int _standbys;
    private volatile bool _hasEnded;

    /// <summary>Whether <see cref="RunCalls"/> has something to do.</summary>
    public bool HasCalls => _calls.HasItems;

    public void Start() => StartThread(isStandby: false);

    /// <summary>Runs the calls that have arrived. Returns false if another thread has taken over the loop meanwhile.</summary>
    public bool RunCalls()
    {
        if (Volatile.Read(ref _standbys) == 0 && !TryStartStandby())
        {
            _calls.PassToPool();
            return true;
        }

        var before = _ranAt;
        _ranAt = TimeProvider.System.GetTimestamp();
        if (!_calls.Run(_watch ??= Watch))
        {
            return false;
        }

        // While runs are frequent, the next one postpones the timer before it expires.
        if (TimeProvider.System.GetElapsedTime(before, _ranAt) > TakeOver / 2)
        {
            _watchedAt = 0;
            SetTimer(TimeSpan.Zero);
        }

        return true;
    }

    private static InlineDispatcher CreateDispatcher()
    {
        // Real threads are watched by the real clock, also when a test controls the loop's.
        var findSpareProcessors = SpareProcessors.OfProcess.CreateReader();
        return new(() => new InlineQueue(TimeProvider.System, ReadUsage, findSpareProcessors));
    }

    private static ThreadUsage ReadUsage()
    {
        // The times of getrusage lag by up to a tick of the scheduler.
        TimeSpec time;
        var usage = stackalloc long[LibC.UsageFields];
        _ = LibC.ClockGetTime(LibC.ClockThread, &time);
        _ = LibC.GetUsage(LibC.UsageOfThread, usage);
        return new(TimeSpan.FromSeconds(time.TvSec, microseconds: time.TvNsec / 1000), usage[LibC.UsageVoluntarySwitches]);
    }

    private void Watch()
    {
        // The clock is read after the run has begun. Otherwise the timer could expire in between, unnoticed.
        var now = TimeProvider.System.GetTimestamp();
        if (TimeProvider.System.GetElapsedTime(_watchedAt, now) > Slack)
        {
            _watchedAt = now;
            _pausesWhenWatched = GC.GetTotalPauseDuration();
            SetTimer(TakeOver + Slack);
        }
    }

    // With the default stack, since handlers may need as much as on the thread pool. Without the creator's context, which they would see.
    private void StartThread(bool isStandby) => new Thread(() => Run(isStandby)) { IsBackground = true, Name = name }.UnsafeStart();

    /// <summary>Fails when the process has no descriptor or thread left, which mustn't end the connections that it has.</summary>
    private bool TryStartStandby()
    {
        if (_timer is null)
        {
            var timer = LibC.TimerCreate(LibC.ClockMonotonic, LibC.TimerCloseOnExec);
            if (timer < 0)
            {
                return false;
            }

            _timer = new SafeFileHandle(timer, ownsHandle: true);
        }

        try
        {
            StartThread(isStandby: true);
            Interlocked.Increment(ref _threads);
            Interlocked.Increment(ref _standbys);
            return true;
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            return false;
        }
    }

    private void Run(bool isStandby)
    {
        if (runsCalls)
        {
            _calls.Attach();
        }

        for (; !isStandby || WaitToTakeOver(); isStandby = true)
        {
            if (loop())
            {
                _calls.PassToPool();
                break;
            }

            Interlocked.Increment(ref _standbys);
        }

        End();
    }

    /// <summary>Each thread that ends wakes a standby, and the last one closes the timer.</summary>
    private void End()
    {
        lock (_calls)
        {
            _hasEnded = true;
            if (Interlocked.Decrement(ref _threads) == 0)
            {
                _timer?.Dispose();
            }
            else
            {
                SetTimer(TimeSpan.FromTicks(1));
            }
        }
    }

    /// <summary>Returns false when the loop has ended.</summary>
    private bool WaitToTakeOver()
    {
        while (!_hasEnded)
        {
            ulong expirations;
            if (LibC.Read((int)_timer!.DangerousGetHandle(), &expirations, sizeof(ulong)) > 0 && !TryExtend() && _calls.TryRelieve())
            {
                Interlocked.Decrement(ref _standbys);
                return true;
            }
        }

        return false;
    }

    /// <summary>A garbage collection has stopped the run, not a call. So the run gets its time again, but only once.</summary>
    private bool TryExtend()
    {
        if (GC.GetTotalPauseDuration() == _pausesWhenWatched || _extendedWatch == _watchedAt)
        {
            return false;
        }

        _extendedWatch = _watchedAt;
        SetTimer(TakeOver);
        return true;
    }

    /// <summary>Wakes the standby after that time; 0 for never.</summary>
    private void SetTimer(TimeSpan time)
    {
        var times = stackalloc TimeSpec[2];
        (times[0], times[1]) = (default, new TimeSpec { TvNsec = time.Ticks * TimeSpan.NanosecondsPerTick });
        _ = LibC.TimerSet(_timer!, 0, times, null);
    }
}
