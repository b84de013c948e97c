namespace RpcNet.Cluster.Leases;

/// <summary>One moment on both clocks.</summary>
/// <remarks>
/// On Linux and macOS, the monotonic clock stops while the machine is suspended. Only the time of day then shows that time has passed. It
/// may also have been set, so it's a reason to ask, and orders nothing.
/// </remarks>
internal readonly record struct ClockReading(long Timestamp, DateTimeOffset TimeOfDay)
{
    public static ClockReading Now(TimeProvider time) => new(time.GetTimestamp(), time.GetUtcNow());

    /// <summary>Whether so much time may have passed since. A time of day that was set back as far could hide a suspension.</summary>
    public bool MayBeOlderThan(TimeSpan age, TimeProvider time) =>
        time.GetElapsedTime(Timestamp) >= age || (time.GetUtcNow() - TimeOfDay).Duration() >= age;
}
