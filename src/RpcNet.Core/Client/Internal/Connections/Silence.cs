using RpcNet.Transports.Liveness;

namespace RpcNet.Client.Internal;

/// <summary>The times in which a connection is open but its server doesn't answer, as in an outage or at a breakpoint.</summary>
/// <param name="time">The clock.</param>
/// <param name="moveCalls">Runs again and again during a silence, since other servers may become available.</param>
internal sealed class Silence(TimeProvider time, Action moveCalls)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>After an outage, all connections that can recover do so within this time.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private volatile TaskCompletionSource? _changed;
    private volatile PeerState _state;
    private ITimer? _timer;
    private long? _endedAt;
    private bool _isClosed;

    /// <summary>Null while new calls may start. Otherwise it completes when a waiting call should look again.</summary>
    public Task? Changed => _changed?.Task;

    public bool IsSilent => _state == PeerState.Silent;

    /// <summary>
    /// Whether it's worth restarting a call here. When this side's own network goes or returns, its servers fall silent
    /// or answer one after the other.
    /// </summary>
    public bool IsSteady
    {
        get
        {
            lock (_gate)
            {
                var isRecovering = _endedAt is { } endedAt && time.GetElapsedTime(endedAt) < RecoveryTime;
                return _state == PeerState.Alive && !isRecovering;
            }
        }
    }

    public void Set(PeerState state)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            if (IsSilent)
            {
                _endedAt = time.GetTimestamp();
            }

            _state = state;
            _timer?.Dispose();
            _timer = IsSilent ? time.CreateTimer(_ => moveCalls(), null, Interval, Interval) : null;
            Wake();
        }

        if (state == PeerState.Silent)
        {
            moveCalls();
        }
    }

    /// <summary>Notes that the connection takes the place of a silent one, which may be about to recover.</summary>
    public void OnReplacing()
    {
        lock (_gate)
        {
            _endedAt = time.GetTimestamp();
        }
    }

    /// <summary>Has the waiting calls look again.</summary>
    public void Wake()
    {
        lock (_gate)
        {
            var before = _changed;
            _changed = _state >= PeerState.Doubted ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            before?.SetResult();
        }
    }

    /// <summary>The connection has ended.</summary>
    public void Close()
    {
        lock (_gate)
        {
            Set(PeerState.Alive);
            _isClosed = true;
        }
    }
}
