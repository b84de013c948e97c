using RpcNet.Threading;

namespace RpcNet.Testing.VirtualTime;

/// <summary>The cluster's time as one node sees it. Its timers don't fire while the node is paused or after it was killed.</summary>
/// <remarks>The node's <see cref="StallMonitor"/> finds a pause as it does in a real process: its probe and its calls are late.</remarks>
internal sealed class NodeClock(Pump pump) : TimeProvider, ISimulatedProcess
{
    private readonly Lock _gate = new();
    private readonly List<VirtualTimer> _late = [];
    private State _state;
    private long _suspendedSince;
    private long _suspended;
    private long _timeOfDayOffset;

    private enum State
    {
        Running,
        Paused,
        Suspended,
        Stopped,
    }

    public VirtualClock Clock => pump.Clock;

    public WorkTracker Tracker => pump.Tracker;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <summary>Doesn't advance while the node is suspended, like a machine's monotonic clock.</summary>
    public override long GetTimestamp()
    {
        lock (_gate)
        {
            return (_state == State.Suspended ? _suspendedSince : Clock.Now) - _suspended;
        }
    }

    public override DateTimeOffset GetUtcNow() => Clock.Start.AddTicks(Clock.Now + Interlocked.Read(ref _timeOfDayOffset));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new VirtualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    public Task? TryCatchUpAtOnce()
    {
        if (pump.MessagesTakeTime())
        {
            return null;
        }

        // A timer fires only when nothing is in flight.
        var idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = CreateTimer(_ => idle.SetResult(), state: null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        return idle.Task;
    }

    public void Pause()
    {
        lock (_gate)
        {
            _state = _state == State.Running ? State.Paused : _state;
        }
    }

    public void Suspend()
    {
        lock (_gate)
        {
            if (_state == State.Running)
            {
                (_state, _suspendedSince) = (State.Suspended, Clock.Now);
            }
        }
    }

    /// <summary>Changes the time of day. The monotonic clock and the timers aren't affected.</summary>
    public void ChangeTimeOfDay(TimeSpan change) => Interlocked.Add(ref _timeOfDayOffset, change.Ticks);

    public void Stop()
    {
        lock (_gate)
        {
            _state = State.Stopped;
            _late.Clear();
        }
    }

    /// <summary>Lets a paused or killed node's timers fire again, so that its code can finish when its services are disposed.</summary>
    public void Revive()
    {
        lock (_gate)
        {
            _state = State.Running;
            _late.Clear();
        }
    }

    /// <summary>Fires the timers that came due during the pause, as when a process is continued.</summary>
    public void Resume()
    {
        VirtualTimer[] late;
        lock (_gate)
        {
            if (_state is not (State.Paused or State.Suspended))
            {
                return;
            }

            if (_state == State.Suspended)
            {
                _suspended += Clock.Now - _suspendedSince;
            }

            _state = State.Running;
            late = [.. _late];
            _late.Clear();
        }

        foreach (var timer in late)
        {
            timer.SetLate();
        }
    }

    /// <summary>Called when a timer of this clock was set to fire at once.</summary>
    public void FireDueNow() => pump.FireDueNow();

    /// <summary>Whether a due timer may fire now. If it may not, the clock keeps it until the node resumes.</summary>
    public bool MayFire(VirtualTimer timer)
    {
        lock (_gate)
        {
            if (_state is State.Paused or State.Suspended)
            {
                _late.Add(timer);
            }

            return _state == State.Running;
        }
    }
}
