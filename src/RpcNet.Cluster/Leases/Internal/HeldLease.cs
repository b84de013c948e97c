namespace RpcNet.Cluster.Leases;

/// <summary>A lease that this process has taken, with its deadline on the monotonic clock. Once that has passed, nothing extends it.</summary>
internal sealed class HeldLease : ClusterLease
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly object _gate = new();
    private readonly TimeProvider _time;
    private readonly TimeSpan _validity;
    private readonly Action<Exception> _callbackFailed;
    private readonly ITimer? _timer;
    private long _confirmed;
    private bool _isOver;

    /// <param name="name">The singleton's name.</param>
    /// <param name="fencingNumber">The number that the store has.</param>
    /// <param name="sent">The timestamp before the write that took the lease.</param>
    /// <param name="validity">How long the job may run after a write was sent.</param>
    /// <param name="time">The clock.</param>
    /// <param name="callbackFailed">Gets what the callbacks of <see cref="Token"/> throw.</param>
    public HeldLease(string name, long fencingNumber, long sent, TimeSpan validity, TimeProvider time, Action<Exception> callbackFailed)
    {
        (Name, FencingNumber, _confirmed, _validity, _time, _callbackFailed) = (name, fencingNumber, sent, validity, time, callbackFailed);
        if (time == TimeProvider.System)
        {
            // A timer would wait for the thread pool, and a starved pool is one reason why a lease isn't renewed.
            new Thread(WaitForDeadline) { IsBackground = true, Name = $"lease {name}" }.Start();
        }
        else
        {
            _timer = time.CreateTimer(static lease => ((HeldLease)lease!).End(), this, Remaining, Timeout.InfiniteTimeSpan);
        }
    }

    public override string Name { get; }

    public override long FencingNumber { get; }

    public override bool IsHeld => Remaining > TimeSpan.Zero;

    /// <summary>The job's token.</summary>
    public CancellationToken Token => _stop.Token;

    /// <summary>Completes when the lease no longer lasts.</summary>
    public Task Ended => _ended.Task;

    private TimeSpan Remaining
    {
        get
        {
            lock (_gate)
            {
                return !_isOver && _validity - _time.GetElapsedTime(_confirmed) is { Ticks: > 0 } left ? left : TimeSpan.Zero;
            }
        }
    }

    /// <param name="sent">The timestamp before a write that has succeeded.</param>
    public void Extend(long sent)
    {
        lock (_gate)
        {
            if (IsHeld)
            {
                _confirmed = sent;
                _timer?.Change(Remaining, Timeout.InfiniteTimeSpan);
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

    private void WaitForDeadline()
    {
        lock (_gate)
        {
            while (Remaining is { Ticks: > 0 } left)
            {
                Monitor.Wait(_gate, left + TimeSpan.FromMilliseconds(1));
            }
        }

        End();
    }
}
