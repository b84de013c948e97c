namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>How the client's or the server's threads shared the work. What wasn't measured is null.</summary>
/// <param name="BusiestName">The name of the busiest thread.</param>
/// <param name="BusiestPercent">The busiest thread's part of its process's time.</param>
/// <param name="BusiestUsPerCall">The busiest thread's time, divided by all calls.</param>
/// <param name="ContendedLocksPer1000Calls">How often a thread had to wait for a managed lock.</param>
internal sealed record ThreadUse(string? BusiestName, double? BusiestPercent, double? BusiestUsPerCall, double? ContendedLocksPer1000Calls)
{
    public static ThreadUse Of(BusiestThread? busiest, ProcessReading before, ProcessReading after, double calls) => new(
        busiest?.Name,
        busiest?.ShareOfProcess * 100,
        busiest?.ShareOfSide * (after.CpuSeconds - before.CpuSeconds) / calls * 1e6,
        (after.ContendedLocks - before.ContendedLocks) / calls * 1000);

    /// <summary>Returns the medians, and the most frequent name.</summary>
    public static ThreadUse Combine(IReadOnlyList<ThreadUse> windows)
    {
        double? Median(Func<ThreadUse, double?> value) =>
            windows.Select(value).OfType<double>().ToList() is { Count: > 0 } values ? Medians.Of(values) : null;
        return new(
            windows.GroupBy(static w => w.BusiestName).MaxBy(static g => g.Count())?.Key,
            Median(static w => w.BusiestPercent),
            Median(static w => w.BusiestUsPerCall),
            Median(static w => w.ContendedLocksPer1000Calls));
    }
}
