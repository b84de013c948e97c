namespace RpcNet.Transports.Liveness;

/// <summary>
/// Decides for every engine whether a silent peer is paused or lost (docs/decisions/0003-silence-ends-a-connection.md). It has no clock: the
/// engine says how long the silence has lasted. Thread-safe.
/// </summary>
/// <param name="idleTimeout">The silence after which a peer that isn't paused is lost; not infinite.</param>
/// <param name="probe">Null if there's no way to ask.</param>
internal sealed class PeerWatch(TimeSpan idleTimeout, IPeerProbe? probe)
{
    // Parts of the idle timeout. The first question comes after the keep-alives of both sides, and leaves time for a second one.
    private const double FirstQuestion = 0.7;
    private const double QuestionInterval = 0.15;

    private readonly Lock _gate = new();
    private volatile bool _isAsking;
    private volatile bool _isSilent;
    private volatile bool _wasAnswered;
    private bool _wasAcknowledged;
    private TimeSpan _askedAt;
    private TimeSpan _lostAt;

    public IPeerProbe? Probe => probe;

    public TimeSpan IdleTimeout { get; private set; } = idleTimeout;

    /// <summary>The longest silence of a paused peer. With zero, a pause counts like any other silence.</summary>
    public TimeSpan PauseTimeout { get; set; }

    /// <summary>Whether the peer has been silent for the idle timeout, and the connection is kept because it's paused.</summary>
    public bool IsSilent => _isSilent;

    /// <summary>Whether the peer has answered a question during the silence, so that only the connection's path has failed.</summary>
    public bool IsPathBroken => _wasAnswered;

    /// <summary>Called when <see cref="IsSilent"/> has changed, on the engine's thread. It must not block.</summary>
    public Action? SilenceChanged { get; set; }

    /// <summary>Tells the engine that <see cref="IdleTimeout"/> has changed.</summary>
    public Action? IdleTimeoutChanged { get; set; }

    /// <summary>The silence after which the engine must call <see cref="Check"/>.</summary>
    public TimeSpan FirstCheck => FirstQuestion * IdleTimeout;

    /// <summary>
    /// Whether a paused peer is waited for. A proxy also acknowledges for a peer that it can't reach, so it's believed only where pauses have no
    /// limit anyway.
    /// </summary>
    public bool ToleratesPauses =>
        probe is not null && (PauseTimeout == Timeout.InfiniteTimeSpan || (PauseTimeout > IdleTimeout && !probe.IsProxied));

    public static PeerWatch? Of(ITransportConnection connection) => (connection as IWatchedConnection)?.Watch;

    /// <summary>Applies the peer's idle timeout if it's the smaller one.</summary>
    public void LimitIdleTimeout(TimeSpan ofPeer)
    {
        if (ofPeer < IdleTimeout)
        {
            IdleTimeout = ofPeer;
            IdleTimeoutChanged?.Invoke();
        }
    }

    /// <summary>Something has arrived. Cheap enough for every packet.</summary>
    public void OnHeard()
    {
        if (_isAsking)
        {
            lock (_gate)
            {
                _isAsking = _wasAcknowledged = _wasAnswered = false;
                SetSilent(false);
            }
        }
    }

    /// <summary>Returns the time until the next check, or null if the peer is lost. Earlier checks do no harm.</summary>
    /// <param name="silence">The time since something arrived.</param>
    public TimeSpan? Check(TimeSpan silence)
    {
        if (silence < FirstCheck)
        {
            OnHeard();
            return FirstCheck - silence;
        }

        if (!ToleratesPauses)
        {
            return silence < IdleTimeout ? IdleTimeout - silence : null;
        }

        lock (_gate)
        {
            var interval = QuestionInterval * IdleTimeout;
            var dueAt = _isAsking ? Min(_askedAt + interval, _lostAt) : FirstCheck;
            if (silence < dueAt)
            {
                return dueAt - silence;
            }

            UpdateDeadline(silence, isLate: silence - dueAt > interval);
            if (silence >= _lostAt || (_wasAcknowledged && PauseTimeout != Timeout.InfiniteTimeSpan && silence >= PauseTimeout))
            {
                return null;
            }

            (_isAsking, _askedAt) = (true, silence);
            probe!.Ask();
            SetSilent(_wasAcknowledged && silence >= IdleTimeout);
            return Min(interval, _lostAt - silence);
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private void UpdateDeadline(TimeSpan silence, bool isLate)
    {
        var result = probe!.GetResult(silence - _askedAt);
        _wasAnswered |= _isAsking && result == ProbeResult.Answered;
        if (result == ProbeResult.Gone)
        {
            _lostAt = IdleTimeout;
        }
        else if (!_isAsking)
        {
            // A late check means that this process was paused itself. It has sent nothing that the peer could answer.
            _lostAt = isLate ? silence + IdleTimeout : IdleTimeout;
        }
        else if (result == ProbeResult.Acknowledged)
        {
            _wasAcknowledged = true;
            _lostAt = silence + IdleTimeout;
        }
    }

    private void SetSilent(bool isSilent)
    {
        if (_isSilent != isSilent)
        {
            _isSilent = isSilent;
            SilenceChanged?.Invoke();
        }
    }
}
