namespace RpcNet.Queues;

/// <summary>When a call began, on any steady clock, and how long it may take from then.</summary>
internal readonly record struct CallSpan(TimeSpan Start, TimeSpan Timeout)
{
    /// <summary>The timeout of a call without a deadline. Sums with it don't overflow.</summary>
    public static readonly TimeSpan Never = TimeSpan.FromDays(36_500);

    public TimeSpan End => Start + Timeout;

    /// <summary>Keeps a duration between zero and <see cref="Never"/>, which also stands for null.</summary>
    public static TimeSpan Limit(TimeSpan? duration) =>
        TimeSpan.FromTicks(Math.Clamp(duration?.Ticks ?? long.MaxValue, 0, Never.Ticks));
}

/// <summary>One or more calls in a <see cref="WaitOrder{T}"/>. It must not change while it's there.</summary>
internal abstract class Waiter
{
    private static long s_count;

    public static IComparer<Waiter> ByAge { get; } =
        Comparer<Waiter>.Create(static (a, b) => (a.Since, a.Number).CompareTo((b.Since, b.Number)));

    public static IComparer<Waiter> ByDeadline { get; } =
        Comparer<Waiter>.Create(static (a, b) => (a.Freshest.End, a.Number).CompareTo((b.Freshest.End, b.Number)));

    /// <summary>When the oldest call began.</summary>
    public TimeSpan Since { get; set; }

    /// <summary>The call that has the most time left.</summary>
    public CallSpan Freshest { get; set; }

    /// <summary>Orders waiters that began at the same time.</summary>
    public long Number { get; } = Interlocked.Increment(ref s_count);
}
