using RpcNet.Threading;

namespace RpcNet.Transports.Liveness;

/// <summary>
/// Notices that this process hasn't run for a while, because it was frozen or its machine slept. It ticks while it has
/// alarms. Thread-safe.
/// </summary>
/// <remarks>It reads the time of day, because the steady clock stops on a sleeping machine.</remarks>
internal sealed class SleepClock(TimeProvider time)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly SleepClock s_system = new(TimeProvider.System);

    private readonly Lock _gate = new();
    private readonly HashSet<Alarm> _alarms = [];
    private LivenessTimer? _timer;
    private long _tickedAt;

    /// <summary>A shorter time between two ticks is no sleep.</summary>
    public static TimeSpan Shortest { get; } = 2 * s_interval;

    /// <summary>Returns null for a test's clock, which may jump although the process runs.</summary>
    public static SleepClock? For(TimeProvider time) => time.IsRealTime() ? s_system : null;

    /// <summary>Returns an alarm for a single sleep that is longer than a limit. The caller disposes it.</summary>
    public Alarm Watch(TimeSpan limit)
    {
        var alarm = new Alarm(this, limit);
        lock (_gate)
        {
            _timer ??= new LivenessTimer(time, Tick);
            Tick();
            _alarms.Add(alarm);
        }

        return alarm;
    }

    private void TickIfLate()
    {
        if (time.GetUtcNow().UtcTicks - Volatile.Read(ref _tickedAt) > Shortest.Ticks)
        {
            Tick();
        }
    }

    private void Tick()
    {
        lock (_gate)
        {
            var now = time.GetUtcNow().UtcTicks;
            var gap = TimeSpan.FromTicks(now - _tickedAt);
            if (gap > Shortest)
            {
                foreach (var alarm in _alarms)
                {
                    alarm.OnSleep(gap);
                }
            }

            Volatile.Write(ref _tickedAt, now);
            _timer?.Set(s_interval);
        }
    }

    private void Remove(Alarm alarm)
    {
        lock (_gate)
        {
            if (_alarms.Remove(alarm) && _alarms.Count == 0)
            {
                _timer!.Dispose();
                _timer = null;
            }
        }
    }

    internal sealed class Alarm(SleepClock clock, TimeSpan limit) : IDisposable
    {
        private volatile bool _hasOverslept;

        /// <summary>It's also true for a sleep that has ended just now, before any timer has fired.</summary>
        public bool HasOverslept
        {
            get
            {
                clock.TickIfLate();
                return _hasOverslept;
            }
        }

        public void OnSleep(TimeSpan duration) => _hasOverslept |= duration > limit;

        public void Reset() => _hasOverslept = false;

        public void Dispose() => clock.Remove(this);
    }
}
