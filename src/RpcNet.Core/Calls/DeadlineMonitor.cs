using RpcNet.Threading;

namespace RpcNet;

/// <summary>
/// The timer of all deadlines, which also fires while the thread pool is blocked. It can watch many calls, and then a new
/// deadline only costs a comparison, unless it's the next one.
/// </summary>
internal sealed class DeadlineMonitor : IDisposable
{
    private readonly TimeProvider _time;
    private readonly Func<long, long> _expire;
    private readonly LivenessTimer _timer;
    private readonly Lock _gate = new();
    private long _due = long.MaxValue;
    private bool _disposed;

    /// <summary>Creates the monitor.</summary>
    /// <param name="stalls">Deadlines are timestamps of its clock.</param>
    /// <param name="expire">Ends the calls whose deadline has passed at the given timestamp, and returns the next deadline.</param>
    public DeadlineMonitor(StallMonitor stalls, Func<long, long> expire)
    {
        _time = stalls.Time;
        _expire = expire;
        _timer = stalls.CreateUrgentTimer(Tick);
    }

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

            var previous = _due;
            _due = deadline;
            var remaining = _time.GetElapsedTime(_time.GetTimestamp(), deadline);
            try
            {
                _timer.Set(remaining > TimeSpan.Zero ? remaining : TimeSpan.FromTicks(1));
            }
            catch
            {
                // The timer has kept its time.
                _due = previous;
                throw;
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
