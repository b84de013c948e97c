namespace RpcNet.Threading;

/// <summary>
/// Notices when no call has got a thread for long, because the process was paused or its thread pool was blocked. Sockets
/// weren't read then either, so the cancellations of the next requests may still be unread.
/// </summary>
/// <remarks>Times are the system's timestamps. Callers share the state without a lock; a lost update only shifts a wait.</remarks>
internal static class ProcessStalls
{
    private static readonly TimeProvider Time = TimeProvider.System;
    private static readonly long Millisecond = Time.TimestampFrequency / 1000;
    private static readonly long ShortestStall = 200 * Millisecond;
    private static readonly long WatchTime = 600_000 * Millisecond;
    private static readonly LivenessTimer s_probe = new(Time, static () => ThreadPool.UnsafeQueueUserWorkItem(OnProbe, null));

    private static long s_lastRun;
    private static long s_watchUntil;
    private static long s_probeDueAt = long.MaxValue;

    /// <summary>When the process has had time to read its sockets after the last stall.</summary>
    public static long RecoveredAt { get; private set; }

    /// <summary>Later than <see cref="RecoveredAt"/>, because a request without a time may be as old as the stall.</summary>
    public static long UndatedRecoveredAt { get; private set; }

    /// <summary>Notes that a call has got a thread.</summary>
    public static void NoteRun(long arrivedAt, long now)
    {
        var lastRun = Volatile.Read(ref s_lastRun);
        if (now - lastRun > Millisecond)
        {
            var stall = now - Math.Max(lastRun, Math.Min(arrivedAt, Volatile.Read(ref s_probeDueAt)));
            if (stall > ShortestStall)
            {
                RecoveredAt = now + Math.Min(stall / 16, 50 * Millisecond);
                UndatedRecoveredAt = now + Math.Min(stall / 8, 250 * Millisecond);
            }

            Volatile.Write(ref s_lastRun, now);
        }
    }

    /// <summary>
    /// Called for a request that doesn't say when it was sent. Probes then wait for the thread pool in place of such requests.
    /// They stop when none has come for long, so that an idle process sleeps.
    /// </summary>
    public static void Watch(long now)
    {
        if (now + WatchTime > Volatile.Read(ref s_watchUntil) + ShortestStall)
        {
            Volatile.Write(ref s_watchUntil, now + WatchTime);
        }

        if (Volatile.Read(ref s_probeDueAt) == long.MaxValue)
        {
            ScheduleProbe(now);
        }
    }

    private static void ScheduleProbe(long now)
    {
        Volatile.Write(ref s_probeDueAt, now + ShortestStall);
        s_probe.Set(Time.GetElapsedTime(0, ShortestStall));
    }

    private static void OnProbe(object? state)
    {
        var now = Time.GetTimestamp();
        NoteRun(now, now);
        if (now < Volatile.Read(ref s_watchUntil))
        {
            ScheduleProbe(now);
        }
        else
        {
            Volatile.Write(ref s_probeDueAt, long.MaxValue);
        }
    }
}
