using RpcNet.Threading;

namespace RpcNet.Cluster.Leases;

/// <summary>A lease that this process has taken, with its deadline on the monotonic clock. Once that has passed, nothing extends it.</summary>
/// <remarks>
/// If only the time of day says that the deadline may have passed, the lease is in doubt: <see cref="IsHeld"/> is false, and the job goes
/// on for a moment. A write that succeeds in that time ends the doubt. Otherwise the lease ends.
/// </remarks>
internal sealed class HeldLease : ClusterLease
{
    /// <summary>No timer fires when a machine wakes, so the clocks are compared this often.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A store that works answers within this time. With a check, it fits into the last 30 % of the shortest lease.</summary>
    private static readonly TimeSpan LongestDoubt = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly object _gate = new();
    private readonly TimeProvider _time;
    private readonly TimeSpan _validity;
    private readonly Action<Exception> _callbackFailed;
    private readonly ITimer? _timer;
    private volatile TaskCompletionSource _doubted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _wasDenied;
    private ClockReading _confirmed;
    private long? _doubtedSince;
    private bool _isOver;

    /// <param name="name">The singleton's name.</param>
    /// <param name="fencingNumber">The number that the store has.</param>
    /// <param name="sent">The clocks before the write that took the lease.</param>
    /// <param name="validity">How long the job may run after a write was sent.</param>
    /// <param name="time">The clock.</param>
    /// <param name="callbackFailed">Gets what the callbacks of <see cref="Token"/> throw.</param>
    public HeldLease(string name, long fencingNumber, ClockReading sent, TimeSpan validity, TimeProvider time, Action<Exception> callbackFailed)
    {
        (Name, FencingNumber, _confirmed, _validity, _time, _callbackFailed) = (name, fencingNumber, sent, validity, time, callbackFailed);
        if (time.IsRealTime())
        {
            // A timer would wait for the thread pool, and a starved pool is one reason why a lease isn't renewed.
            new Thread(WaitForDeadline) { IsBackground = true, Name = $"lease {name}" }.Start();
        }
        else
        {
            _timer = time.CreateTimer(
                static lease => ((HeldLease)lease!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            OnTimer();
        }
    }

    public override string Name { get; }

    public override long FencingNumber { get; }

    public override bool IsHeld
    {
        get
        {
            var isHeld = IsCertain;
            _wasDenied = !isHeld;
            return isHeld;
        }
    }

    /// <summary>The job's token.</summary>
    public CancellationToken Token => _stop.Token;

    /// <summary>Completes when the lease no longer lasts.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Completes when the lease is in doubt. After a write has ended the doubt, this is a new task.</summary>
    public Task Doubted => _doubted.Task;

    /// <summary>Whether the job may go on. Unlike <see cref="IsHeld"/>, this is true during a doubt.</summary>
    public bool Lasts => Remaining > TimeSpan.Zero;

    /// <summary>Whether the lease lasts, and isn't in doubt. This is <see cref="IsHeld"/> for RpcNet's own use.</summary>
    public bool IsCertain
    {
        get
        {
            lock (_gate)
            {
                CheckClocks();
                return Lasts && _doubtedSince is null;
            }
        }
    }

    /// <summary>Whether <see cref="IsHeld"/> was false when the application last read it.</summary>
    public bool WasDenied => _wasDenied;

    private TimeSpan Remaining
    {
        get
        {
            lock (_gate)
            {
                var left = _validity - _time.GetElapsedTime(_confirmed.Timestamp);
                if (_doubtedSince is { } since)
                {
                    left = Shorter(left, LongestDoubt - _time.GetElapsedTime(since));
                }

                return _isOver || left < TimeSpan.Zero ? TimeSpan.Zero : left;
            }
        }
    }

    /// <param name="sent">The clocks before a write that has succeeded.</param>
    public void Extend(ClockReading sent)
    {
        lock (_gate)
        {
            if (!Lasts)
            {
                return;
            }

            _confirmed = sent;

            // A write from before the suspension proves nothing.
            if (_doubtedSince is not null && !sent.MayBeOlderThan(_validity, _time))
            {
                _doubtedSince = null;
                _doubted = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    /// <summary>Cancels the job's token. Its callbacks may run the job's code on this thread, for any time.</summary>
    public void StopJob()
    {
        try
        {
            _stop.Cancel();
        }
        catch (AggregateException e)
        {
            _callbackFailed(e);
        }
    }

    /// <summary>Ends the lease before its deadline.</summary>
    public void Expire()
    {
        lock (_gate)
        {
            _isOver = true;
            _timer?.Dispose();
            Monitor.Pulse(_gate);
        }

        _ended.TrySetResult();
    }

    private void End()
    {
        Expire();
        StopJob();
    }

    private static TimeSpan Shorter(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private void CheckClocks()
    {
        if (_doubtedSince is null && _confirmed.MayBeOlderThan(_validity, _time) && Lasts)
        {
            _doubtedSince = _time.GetTimestamp();
            _doubted.SetResult();
        }
    }

    /// <summary>Returns how long to wait until the next check; zero if the lease has ended.</summary>
    private TimeSpan Check()
    {
        CheckClocks();
        return Shorter(Remaining, CheckInterval);
    }

    private void OnTimer()
    {
        lock (_gate)
        {
            if (Check() is { Ticks: > 0 } wait)
            {
                _timer!.Change(wait, Timeout.InfiniteTimeSpan);
                return;
            }
        }

        End();
    }

    private void WaitForDeadline()
    {
        lock (_gate)
        {
            while (Check() is { Ticks: > 0 } wait)
            {
                Monitor.Wait(_gate, wait + TimeSpan.FromMilliseconds(1));
            }
        }

        End();
    }
}
