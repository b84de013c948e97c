using RpcNet.Threading;

namespace RpcNet.Transports.Liveness;

/// <summary>
/// Adds up the times in which this process didn't run, because it was frozen or its machine slept. It ticks while it has
/// users. Thread-safe.
/// </summary>
/// <remarks>It reads the calendar's clock, because the steady one stops on a sleeping machine.</remarks>
internal sealed class SleepClock
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly SleepClock s_system = new(TimeProvider.System);

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private LivenessTimer? _timer;
    private long _tickedAt;
    private long _slept;
    private int _users;

    public SleepClock(TimeProvider time) => _time = time;

    /// <summary>A shorter time between two ticks is no sleep.</summary>
    public static TimeSpan Shortest { get; } = 2 * s_interval;

    /// <summary>The sum so far. It includes a sleep that has ended just now, before any timer has fired.</summary>
    public TimeSpan Slept
    {
        get
        {
            if (_time.GetUtcNow().UtcTicks - Volatile.Read(ref _tickedAt) > Shortest.Ticks)
            {
                Tick();
            }

            return TimeSpan.FromTicks(Volatile.Read(ref _slept));
        }
    }

    /// <summary>Returns null for a test's clock, which may jump although the process runs.</summary>
    public static SleepClock? For(TimeProvider time) => time.IsRealTime() ? s_system : null;

    public void AddUser()
    {
        lock (_gate)
        {
            if (_users == 0)
            {
                _timer = new LivenessTimer(_time, Tick);
                Tick();
            }

            _users++;
        }
    }

    public void RemoveUser()
    {
        lock (_gate)
        {
            if (--_users == 0)
            {
                _timer!.Dispose();
                _timer = null;
            }
        }
    }

    private void Tick()
    {
        lock (_gate)
        {
            var now = _time.GetUtcNow().UtcTicks;
            if (_users > 0 && now - _tickedAt > Shortest.Ticks)
            {
                Volatile.Write(ref _slept, _slept + (now - _tickedAt));
            }

            Volatile.Write(ref _tickedAt, now);
            _timer?.Set(s_interval);
        }
    }
}
