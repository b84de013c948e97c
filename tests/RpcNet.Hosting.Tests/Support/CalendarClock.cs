using System.Collections.Concurrent;
using RpcNet.Hosting.Certificates;

namespace RpcNet.Hosting.Tests.Support;

/// <summary>The real clock with a date that can be changed. Days pass for certificates, but not for the timeouts of real connections.</summary>
internal sealed class CalendarClock : TimeProvider
{
    private readonly ConcurrentQueue<(ITimer Timer, TimeSpan Period)> _timers = new();
    private readonly Lock _gate = new();
    private TimeSpan _offset;

    public override DateTimeOffset GetUtcNow()
    {
        lock (_gate)
        {
            return base.GetUtcNow() + _offset;
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        if (dueTime >= TimeSpan.FromMinutes(10) || period == RpcCertificates.ReloadInterval)
        {
            _timers.Enqueue((timer, period));
        }

        return timer;
    }

    /// <summary>Sets the date, in days from today. No timer notices it.</summary>
    public void SetDay(double day)
    {
        lock (_gate)
        {
            _offset = TimeSpan.FromDays(day);
        }
    }

    /// <summary>Sets the date, and fires the timers that watch certificates until the condition holds.</summary>
    public Task PassAsync(double day, Func<bool> condition, string what)
    {
        SetDay(day);
        return Eventually.True(
            () =>
            {
                foreach (var (timer, period) in _timers)
                {
                    timer.Change(TimeSpan.Zero, period);
                }

                return condition();
            },
            what);
    }
}
