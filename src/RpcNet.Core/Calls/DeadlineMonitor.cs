namespace RpcNet;

/// <summary>
/// Watches the deadlines of a connection's calls with a single timer, since a timer for each call would be slower. A new deadline only costs
/// a comparison, unless it's the next one.
/// </summary>
internal sealed class DeadlineMonitor : IDisposable
{
    private readonly TimeProvider _time;
    private readonly Func<long, long> _expire;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private long _due = long.MaxValue;
    private bool _disposed;

    /// <summary>Creates the monitor.</summary>
    /// <param name="time">The clock. Deadlines are its timestamps.</param>
    /// <param name="expire">Ends the calls whose deadline has passed at the given timestamp, and returns the next deadline.</param>
    public DeadlineMonitor(TimeProvider time, Func<long, long> expire)
    {
        _time = time;
        _expire = expire;
        _timer = time.CreateTimer(static state => ((DeadlineMonitor)state!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The current timestamp, to compare with deadlines.</summary>
    public long Now => _time.GetTimestamp();

    /// <summary>Returns the deadline for a timeout that starts now.</summary>
    public long DeadlineAfter(TimeSpan timeout) => Deadlines.After(timeout, _time);

    /// <summary>Returns the time until the deadline, never negative.</summary>
    public TimeSpan Remaining(long deadline)
    {
        var now = _time.GetTimestamp();
        return deadline <= now ? TimeSpan.Zero : _time.GetElapsedTime(now, deadline);
    }

    public bool HasPassed(long deadline) => deadline != long.MaxValue && _time.GetTimestamp() >= deadline;

    public void Arm(long deadline)
    {
        if (deadline < Volatile.Read(ref _due))
        {
            Schedule(deadline);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            _timer.Dispose();
        }
    }

    private void Schedule(long deadline)
    {
        lock (_gate)
        {
            if (_disposed || deadline >= _due)
            {
                return;
            }

            _due = deadline;
            var remaining = Remaining(deadline);
            if (remaining.TotalMilliseconds < uint.MaxValue - 1)
            {
                // Rounded up, so that the timer doesn't fire shortly before the deadline.
                _timer.Change(TimeSpan.FromMilliseconds(Math.Ceiling(remaining.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Tick()
    {
        lock (_gate)
        {
            if (_disposed)
            {
                return;
            }

            _due = long.MaxValue;
        }

        var next = _expire(_time.GetTimestamp());
        if (next != long.MaxValue)
        {
            Schedule(next);
        }
    }
}
