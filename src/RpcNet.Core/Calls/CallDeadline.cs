using RpcNet.Threading;

namespace RpcNet;

/// <summary>The time at which a call ends, on the client or the server. The default value is no deadline.</summary>
internal readonly struct CallDeadline
{
    private readonly TimeProvider? _time;
    private readonly long _timestamp;

    private CallDeadline(TimeProvider time, long timestamp)
    {
        _time = time;
        _timestamp = timestamp;
    }

    public bool Exists => _time is not null;

    /// <summary>Never negative; null without a deadline.</summary>
    public TimeSpan? Remaining => _time?.GetElapsedTime(Math.Min(_time.GetTimestamp(), _timestamp), _timestamp);

    /// <summary>Reads the clock, because a timer may be late.</summary>
    public bool HasPassed => Remaining == TimeSpan.Zero;

    public static CallDeadline After(TimeSpan? timeout, TimeProvider time, long? now = null) =>
        timeout is { } limit && Timestamps.After(limit, time, now) is not long.MaxValue and var end ? new(time, end) : default;

    /// <summary>Returns the timestamp on a clock, which may not be the call's; <see cref="long.MaxValue"/> for none.</summary>
    public long On(TimeProvider time) =>
        time == _time ? _timestamp : Remaining is { } rest ? Timestamps.After(rest, time) : long.MaxValue;

    /// <summary>Runs an action once the deadline has passed, never earlier. Disposing the result stops the wait.</summary>
    public IDisposable? Watch<TState>(Action<TState> onPassed, TState state) =>
        _time is null ? null : Watch(_time, _timestamp, onPassed, state);

    private static DeadlineMonitor Watch<TState>(TimeProvider time, long end, Action<TState> onPassed, TState state)
    {
        var monitor = new DeadlineMonitor(StallMonitor.For(time), now =>
        {
            if (now < end)
            {
                return end;
            }

            onPassed(state);
            return long.MaxValue;
        });
        monitor.Arm(end);
        return monitor;
    }
}
