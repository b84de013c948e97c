namespace RpcNet;

/// <summary>Converts durations to timestamps and timers.</summary>
internal static class Timestamps
{
    /// <summary>Returns the timestamp after <paramref name="timeout"/>, or <see cref="long.MaxValue"/> if it's too far away.</summary>
    public static long After(TimeSpan timeout, TimeProvider time, long? now = null)
    {
        var ticks = timeout.TotalSeconds * time.TimestampFrequency;
        return ticks >= long.MaxValue / 2 ? long.MaxValue : (now ?? time.GetTimestamp()) + (long)Math.Round(ticks);
    }

    /// <summary>Rounds a pause up to whole milliseconds. Timers round down, so a loop that waits for the rest would spin.</summary>
    public static TimeSpan RoundUp(TimeSpan pause) => TimeSpan.FromMilliseconds(Math.Ceiling(Math.Max(0, pause.TotalMilliseconds)));
}
