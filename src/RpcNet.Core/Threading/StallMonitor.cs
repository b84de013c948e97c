using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RpcNet.Threading;

/// <summary>
/// Notices when work gets no thread, because the process is paused or its thread pool is blocked (design/internals/stalls.md).
/// Each clock has one monitor.
/// </summary>
/// <remarks>
/// Times are timestamps of <see cref="Time"/>. All members can be called concurrently. They take no lock; a lost update only
/// shifts a wait.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "It lives as long as its clock, and its timers stop by themselves.")]
internal sealed class StallMonitor : IThreadPoolWorkItem
{
    /// <summary>A server reads a backlog about this many times faster than clients wrote it.</summary>
    public const int CatchUpSpeed = 8;

    /// <summary>The most that a wrong guess about a stall may cost a call.</summary>
    public const int LongestCatchUpMs = 250;

    /// <summary>Longer than the usual garbage collection or time slice. It's also the interval of periodic probes.</summary>
    public const int ShortestStallMs = 200;

    /// <summary>A request with a timestamp gets a wait for its own delay, so it needs less for the process's stall.</summary>
    private const int DatedCatchUpSpeed = 16;
    private const int LongestDatedCatchUpMs = 50;

    /// <summary>Periodic probes end after ten minutes, so that an idle process sleeps.</summary>
    private const int WatchTimeMs = 600_000;

    private const long Never = long.MaxValue;

    /// <summary>A pool that is faster than this has no backlog.</summary>
    private static readonly TimeSpan NegligibleDelay = TimeSpan.FromMilliseconds(5);

    /// <summary>A pool that is slower than this is late. It's half of the shortest time that gossip allows for an answer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a pool may need for the work that piled up while it was late.</summary>
    private static readonly TimeSpan PoolRecovery = TimeSpan.FromSeconds(1);

    private static readonly StallMonitor OfSystem = new(TimeProvider.System);
    private static readonly ConditionalWeakTable<TimeProvider, StallMonitor> OfOtherClocks = [];

    private readonly UrgentQueue _urgent = new();
    private readonly LivenessTimer? _urgentTimer;
    private readonly LivenessTimer? _probeTimer;
    private bool _isUrgentTimerSet;
    private long _probeDueAt = Never;
    private long _probeQueuedAt = Never;
    private long _probeRanAt;
    private long _lastDelayTicks;
    private long _lateAt = Never;
    private long _lastRun;
    private long _watchUntil;

    private StallMonitor(TimeProvider time)
    {
        Time = time;
        Millisecond = time.TimestampFrequency / 1000;
        IsEnabled = time.IsRealTime() || time is ISimulatedProcess;
        if (IsEnabled)
        {
            _urgentTimer = new LivenessTimer(time, CheckUrgentWork);
            _probeTimer = new LivenessTimer(time, ProbePool);
        }
    }

    public TimeProvider Time { get; }

    /// <summary>A millisecond in the units of a timestamp.</summary>
    public long Millisecond { get; }

    /// <summary>False for an application's own clock. Its jumps aren't stalls, and a wait on it may never end.</summary>
    public bool IsEnabled { get; }

    /// <summary>When the process has had time to read its sockets after the last stall.</summary>
    public long RecoveredAt { get; private set; }

    /// <summary>Later than <see cref="RecoveredAt"/>, because a request without a timestamp may be as old as the stall.</summary>
    public long UndatedRecoveredAt { get; private set; }

    /// <summary>Whether a probe waits for too long, or did until a moment ago. Call <see cref="ProbePool"/> first.</summary>
    public bool IsPoolLate => GetAge(ref _probeQueuedAt) > Patience || GetAge(ref _lateAt) < PoolRecovery;

    public bool IsProbing => Volatile.Read(ref _probeQueuedAt) != Never;

    public static StallMonitor For(TimeProvider time) =>
        time.IsRealTime() ? OfSystem : OfOtherClocks.GetValue(time, static time => new StallMonitor(time));

    /// <summary>Notes that a call has got a thread.</summary>
    public void NoteRun(long arrivedAt, long now)
    {
        var lastRun = Volatile.Read(ref _lastRun);
        if (now - lastRun <= Millisecond)
        {
            // All cores share the field, so it's written rarely.
            return;
        }

        var waitingSince = Math.Min(arrivedAt, Volatile.Read(ref _probeDueAt));
        var stall = now - Math.Max(lastRun, waitingSince);
        if (stall > ShortestStallMs * Millisecond)
        {
            RecoveredAt = now + Math.Min(stall / DatedCatchUpSpeed, LongestDatedCatchUpMs * Millisecond);
            UndatedRecoveredAt = now + Math.Min(stall / CatchUpSpeed, LongestCatchUpMs * Millisecond);
        }

        Volatile.Write(ref _lastRun, now);
    }

    /// <summary>Called for a request without a timestamp. Periodic probes then find the stalls that such requests can't show.</summary>
    public void Watch(long now)
    {
        var until = now + (WatchTimeMs * Millisecond);
        if (until - Volatile.Read(ref _watchUntil) > ShortestStallMs * Millisecond)
        {
            Volatile.Write(ref _watchUntil, until);
        }

        if (Volatile.Read(ref _probeDueAt) == Never)
        {
            ScheduleProbe(now);
        }
    }

    /// <inheritdoc cref="ISimulatedProcess.TryCatchUpAtOnce"/>
    public Task? TryCatchUpAtOnce() => (Time as ISimulatedProcess)?.TryCatchUpAtOnce();

    /// <summary>Returns how long work currently waits for the thread pool. The first call after a quiet time only starts a probe.</summary>
    public TimeSpan MeasurePoolDelay()
    {
        if (!IsEnabled)
        {
            return TimeSpan.Zero;
        }

        if (GetAge(ref _probeQueuedAt) is { } age)
        {
            return TimeSpan.FromTicks(Math.Max(age.Ticks, Volatile.Read(ref _lastDelayTicks)));
        }

        if (GetAge(ref _probeRanAt) > NegligibleDelay)
        {
            ProbePool();
        }

        return TimeSpan.Zero;
    }

    /// <summary>Queues the probe, unless it's queued already. It repeats while the pool is slow.</summary>
    public void ProbePool()
    {
        var wasQueued = Interlocked.CompareExchange(ref _probeQueuedAt, Time.GetTimestamp(), Never) != Never;
        if (!wasQueued)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>Runs work on the thread pool, or on a spare thread if the pool is late.</summary>
    /// <param name="work">May run the application's code and block, but must not throw.</param>
    public void QueueUrgent(Action work)
    {
        // Some fake clocks advance whenever they're read.
        _urgent.Enqueue(work, IsEnabled ? Time.GetTimestamp() : Never);
        SetUrgentTimer();
    }

    /// <summary>
    /// Creates a timer whose callback is urgent work. An application's own clock runs the callback itself, so that a test sees
    /// the effect as soon as it has advanced the clock.
    /// </summary>
    public LivenessTimer CreateUrgentTimer(Action callback) => new(Time, IsEnabled ? () => QueueUrgent(callback) : callback);

    void IThreadPoolWorkItem.Execute()
    {
        var now = Time.GetTimestamp();
        var delay = Time.GetElapsedTime(Volatile.Read(ref _probeQueuedAt), now);
        Volatile.Write(ref _probeRanAt, now);
        Volatile.Write(ref _lastDelayTicks, delay.Ticks);
        if (delay > Patience)
        {
            Volatile.Write(ref _lateAt, now);
        }

        // The timer may have fired just now and found this probe queued, so the clock is read again afterward.
        Interlocked.Exchange(ref _probeQueuedAt, Never);
        if (IsEnabled)
        {
            ContinueWatch(Time.GetTimestamp());
            if (delay > NegligibleDelay)
            {
                ProbePool();
            }
        }
    }

    private TimeSpan? GetAge(ref long timestamp) =>
        Volatile.Read(ref timestamp) is not Never and var since ? Time.GetElapsedTime(since) : null;

    private void ContinueWatch(long now)
    {
        // The timer counts in other units, so it can fire a fraction of a millisecond early.
        if (now + Millisecond < Volatile.Read(ref _probeDueAt))
        {
            return;
        }

        NoteRun(now, now);
        if (now < Volatile.Read(ref _watchUntil))
        {
            ScheduleProbe(now);
        }
        else
        {
            Volatile.Write(ref _probeDueAt, Never);
        }
    }

    private void ScheduleProbe(long now)
    {
        Volatile.Write(ref _probeDueAt, now + (ShortestStallMs * Millisecond));
        _probeTimer?.Set(TimeSpan.FromMilliseconds(ShortestStallMs));
    }

    private void SetUrgentTimer()
    {
        var wasSet = Interlocked.Exchange(ref _isUrgentTimerSet, true);
        if (!wasSet)
        {
            _urgentTimer?.Set(Patience / 2);
        }
    }

    private void CheckUrgentWork()
    {
        Interlocked.Exchange(ref _isUrgentTimerSet, false);
        if (_urgent.OldestQueuedAt is not { } queuedAt)
        {
            return;
        }

        if (Time.GetElapsedTime(queuedAt) >= Patience)
        {
            _urgent.AddSpareThread();
        }

        SetUrgentTimer();
    }
}
