namespace RpcNet.Client.Internal;

/// <summary>The times in which a connection is open but its server doesn't answer, as at a breakpoint.</summary>
/// <param name="time">The clock.</param>
/// <param name="moveCalls">Runs again and again during a silence, since other servers may become available.</param>
internal sealed class Silence(TimeProvider time, Action moveCalls)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private volatile TaskCompletionSource? _over;
    private ITimer? _timer;
    private bool _isClosed;

    /// <summary>Completes when the current silence is over; null while there's none.</summary>
    public Task? Over => _over?.Task;

    public void Begin()
    {
        lock (_gate)
        {
            if (_over is null && !_isClosed)
            {
                _over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _timer = time.CreateTimer(_ => moveCalls(), null, Interval, Interval);
            }
        }

        moveCalls();
    }

    /// <param name="isClosed">Whether the connection has ended.</param>
    public void End(bool isClosed)
    {
        lock (_gate)
        {
            var over = _over;
            _isClosed |= isClosed;
            _over = null;
            _timer?.Dispose();
            over?.SetResult();
        }
    }
}
