namespace RpcNet.Threading;

/// <summary>What the calling thread has used so far.</summary>
/// <param name="ProcessorTime">The time for which it has run.</param>
/// <param name="Waits">How often it has blocked.</param>
internal readonly record struct ThreadUsage(TimeSpan ProcessorTime, long Waits);

/// <summary>
/// Times the work items that a thread runs in a row. Garbage collections and the time slices of other threads don't count, since they say
/// nothing about an item.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="readUsage">Takes system calls; null if they aren't worth it.</param>
/// <param name="threshold">Shorter times aren't examined.</param>
internal struct RunClock(TimeProvider time, Func<ThreadUsage>? readUsage, TimeSpan threshold)
{
    private readonly ThreadUsage _usage = readUsage?.Invoke() ?? default;
    private TimeSpan _pauses = GC.GetTotalPauseDuration();
    private long _last = time.GetTimestamp();

    /// <summary>The time of all items so far.</summary>
    public TimeSpan Elapsed { get; private set; }

    /// <summary>Returns the time of the item that has just ended.</summary>
    public TimeSpan EndItem()
    {
        var now = time.GetTimestamp();
        var taken = time.GetElapsedTime(_last, now);
        _last = now;
        if (taken > threshold)
        {
            if (readUsage?.Invoke() is { } usage && usage.Waits == _usage.Waits)
            {
                taken = TimeSpan.FromTicks(Math.Min(taken.Ticks, (usage.ProcessorTime - _usage.ProcessorTime - Elapsed).Ticks));
            }

            var pauses = GC.GetTotalPauseDuration();
            taken = TimeSpan.FromTicks(Math.Max(0, (taken - (pauses - _pauses)).Ticks));
            _pauses = pauses;
        }

        Elapsed += taken;
        return taken;
    }
}
