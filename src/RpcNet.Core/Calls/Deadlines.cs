namespace RpcNet;

/// <summary>Converts timeouts to deadlines and timers. <see cref="DeadlineMonitor"/> watches the deadlines of a connection.</summary>
internal static class Deadlines
{
    /// <summary>The longest timeout of a timer (2^32 − 2 ms). A longer one counts as infinite.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    /// <summary>Creates a source that is cancelled after the timeout.</summary>
    public static CancellationTokenSource CreateSource(TimeSpan timeout, TimeProvider time) =>
        new(Bound(timeout), time);

    /// <summary>Returns the timestamp after <paramref name="timeout"/>, or <see cref="long.MaxValue"/> if it's too far away.</summary>
    public static long After(TimeSpan timeout, TimeProvider time, long? start = null)
    {
        var ticks = timeout.TotalSeconds * time.TimestampFrequency;
        return ticks >= long.MaxValue / 2 ? long.MaxValue : (start ?? time.GetTimestamp()) + (long)ticks;
    }

    /// <summary>Rounds a pause up to whole milliseconds. Timers round down, so a loop that waits for the rest would spin.</summary>
    public static TimeSpan RoundUp(TimeSpan pause) => TimeSpan.FromMilliseconds(Math.Ceiling(Math.Max(0, pause.TotalMilliseconds)));

    /// <summary>Limits the timeout to the range of timers.</summary>
    public static TimeSpan Bound(TimeSpan timeout) =>
        timeout >= Longest ? Timeout.InfiniteTimeSpan : timeout < TimeSpan.Zero ? TimeSpan.Zero : timeout;
}
