namespace RpcNet.Cluster.Agents;

/// <summary>
/// Drops a hub that the cluster no longer lists: gossip can be wrong, but the hub may be revoked. Silence doesn't count,
/// because a caller that is cut off lists no hub at all. A silent connection ends by itself. Thread-safe.
/// </summary>
internal sealed class UnlistedHubTimer : IDisposable
{
    /// <summary>Far longer than a member needs to join again.</summary>
    private const int AllowedSteps = 30;

    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _dropped;
    private readonly ITimer _timer;

    /// <summary>Null while the hub is listed.</summary>
    private int? _steps;

    public UnlistedHubTimer(TimeProvider time)
    {
        _dropped = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _timer = time.CreateTimer(_ => OnStep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public CancellationToken Dropped => _dropped.Token;

    /// <summary>Tells whether the hub is silent now.</summary>
    public Func<bool> IsSilent { get; set; } = static () => false;

    public void SetListed(bool isListed)
    {
        lock (_gate)
        {
            if (isListed)
            {
                _steps = null;
                _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            }
            else if (_steps is null)
            {
                _steps = 0;
                _timer.Change(s_step, s_step);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _steps = null;
            _timer.Dispose();
            _dropped.Dispose();
        }
    }

    private void OnStep()
    {
        if (IsSilent())
        {
            return;
        }

        lock (_gate)
        {
            _steps++;
            if (_steps == AllowedSteps)
            {
                // The token's callbacks must not run under the lock.
                _dropped.CancelAfter(TimeSpan.Zero);
            }
        }
    }
}
