using RpcNet.Threading;

namespace RpcNet.Transports.Liveness;

/// <summary>
/// Lets one side of a connection rest after half a minute without calls, and wakes it for the next call. A resting side
/// sends few keep-alives, and expects few. The sides needn't agree: one that is awake sends its own. Thread-safe.
/// </summary>
internal sealed class ConnectionRest : IDisposable
{
    private const int ChecksBeforeRest = 6;

    /// <summary>A call spends at most this share of its timeout on the round trip of a ping.</summary>
    private const double ShareForPing = 0.1;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    /// <summary>Half of what a call waits before it tries other servers, which leaves the other half for a handshake.</summary>
    private static readonly TimeSpan s_longestPatience = TimeSpan.FromMilliseconds(125);

    private readonly Lock _gate = new();
    private readonly PeerWatch? _watch;
    private readonly Func<bool> _isBusy;
    private readonly bool _asksPeer;
    private readonly TimeProvider _time;
    private readonly ITimer? _timer;
    private volatile Task _answered = Task.CompletedTask;
    private volatile int _quietChecks;
    private bool _isResting;
    private bool _isDisposed;

    /// <param name="startsCalls">Whether this side starts the calls. The other side has just heard its peer when it wakes.</param>
    /// <param name="isBusy">Whether the connection must stay awake, as it must while calls are open.</param>
    public ConnectionRest(ITransportConnection connection, bool startsCalls, Func<bool> isBusy, TimeProvider time)
    {
        (_watch, _asksPeer, _isBusy, _time) = (PeerWatch.Of(connection), startsCalls, isBusy, time);
        if (_watch?.RestChanged is not null)
        {
            var never = Timeout.InfiniteTimeSpan;
            _timer = time.CreateTimer(static rest => ((ConnectionRest)rest!).Check(), this, never, never);
            _timer.Change(s_interval, never);
        }
    }

    /// <summary>The timestamp at which the peer should have answered after the last rest.</summary>
    public long AnswerDueAt { get; private set; }

    /// <summary>The time until the answer after a rest is late for a call with this timeout.</summary>
    public TimeSpan AnswerLateIn(TimeSpan? timeout)
    {
        var patience = timeout / 4 is { } share && share < s_longestPatience ? share : s_longestPatience;
        var left = _time.GetElapsedTime(_time.GetTimestamp(), AnswerDueAt) + patience;
        return left > TimeSpan.Zero ? Timestamps.RoundUp(left) : TimeSpan.Zero;
    }

    /// <summary>As <see cref="Wake"/>. Returns false if a call with this timeout should wait for the peer's answer.</summary>
    public bool TryWake(TimeSpan? timeout) => Wake().IsCompleted || _watch!.RoundTrip > ShareForPing * timeout;

    /// <summary>Precedes each call. It costs next to nothing while the connection is in use.</summary>
    /// <returns>A task that completes when the peer has answered after a rest. If the peer is lost, it never completes.</returns>
    public Task Wake()
    {
        if (_quietChecks > 0)
        {
            lock (_gate)
            {
                if (_isResting && !_isDisposed)
                {
                    AnswerDueAt = Timestamps.After(_watch!.RoundTrip, _time);
                    _watch.EndRest(_asksPeer);
                    _answered = _asksPeer ? _watch.Status.WhenAliveAsync(CancellationToken.None) : Task.CompletedTask;
                    _timer!.Change(s_interval, Timeout.InfiniteTimeSpan);
                    _isResting = false;
                }

                _quietChecks = 0;
            }
        }

        return _answered;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _timer?.Dispose();
        }
    }

    private void Check()
    {
        var isBusy = _isBusy();
        lock (_gate)
        {
            if (_isDisposed)
            {
                return;
            }

            _quietChecks = isBusy ? 0 : _quietChecks + 1;
            _isResting = _quietChecks >= ChecksBeforeRest && _watch!.TryRest();
            if (!_isResting)
            {
                _timer!.Change(s_interval, Timeout.InfiniteTimeSpan);
            }
        }
    }
}
