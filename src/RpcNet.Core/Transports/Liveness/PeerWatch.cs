using System.Net;

namespace RpcNet.Transports.Liveness;

/// <summary>
/// Decides for every engine what a peer's silence means (design/decisions/0003-silence-is-not-death.md). Silence changes
/// the <see cref="Status"/>. The peer is lost only after the pause timeout, or when its machine says that the process
/// has ended and pings confirm it. Thread-safe.
/// </summary>
/// <param name="idleTimeout">The silence after which the peer counts as silent; not infinite.</param>
/// <param name="time">The clock of the pings. The engine says how long the silence has lasted.</param>
internal sealed class PeerWatch(TimeSpan idleTimeout, TimeProvider time)
{
    // Parts of the idle timeout. The keep-alives of both sides are due before the first.
    private const double OverdueShare = 0.7;
    private const double LateShare = 0.15;
    private const double PingShare = 0.05;

    // An answer to the first ping can't be told from the last packets of a dead process. The second one can be lost.
    private const int Pings = 3;

    private readonly Lock _gate = new();

    /// <summary>Added to the engine's silence: less for this process's own pauses, and more after a stall.</summary>
    private TimeSpan _correction;
    private TimeSpan? _expectedCheck;
    private bool _owesPing;
    private bool _isUdpRefused;

    // An inquiry follows a refusal, and finds out by pings whether the refusal is true.
    private volatile bool _isInquiring;
    private TimeSpan _nextPingAt;
    private int _pingsSent;
    private bool _isProcessGone;

    /// <summary>Whether the engine can keep a silent connection. QUIC can't if its handshake announced an idle timeout.</summary>
    public required bool CanWait { get; init; }

    /// <summary>Null unless the connection uses QUIC and <see cref="CanWait"/>.</summary>
    public Tether? Tether { get; init; }

    /// <summary>Sends a packet that the peer must answer. Called by <see cref="Check"/>.</summary>
    public Action? Ping { get; init; }

    /// <summary>Tells the engine to call <see cref="Check"/> now. Called on any thread. It must not block.</summary>
    public Action? RequestCheck { get; init; }

    /// <summary>Tells the engine that <see cref="IdleTimeout"/> or <see cref="PauseTimeout"/> has changed.</summary>
    public Action? TimeoutsChanged { get; init; }

    public PeerStatus Status { get; } = new();

    public TimeSpan IdleTimeout { get; private set; } = idleTimeout;

    /// <summary>The longest silence. It's zero until both sides have exchanged their settings.</summary>
    public TimeSpan PauseTimeout { get; private set; }

    public bool IsSilent => Status.State == PeerState.Silent;

    /// <summary>Whether pings are due, so that <see cref="Check"/> must be called even if packets arrive.</summary>
    public bool IsInquiring => _isInquiring;

    /// <summary>Whether the connection outlasts the idle timeout. If it doesn't, the peer is always alive or lost.</summary>
    public bool ToleratesSilence => PauseTimeout == Timeout.InfiniteTimeSpan || PauseTimeout > IdleTimeout;

    /// <summary>The silence after which the engine must call <see cref="Check"/>.</summary>
    public TimeSpan OverdueAfter => OverdueShare * IdleTimeout;

    public static PeerWatch? Of(ITransportConnection connection) => (connection as IWatchedConnection)?.Watch;

    /// <param name="idleTimeoutOfPeer">Applies if it's the smaller one.</param>
    /// <param name="pauseTimeout">Applies if the engine <see cref="CanWait"/>.</param>
    public void SetTimeouts(TimeSpan idleTimeoutOfPeer, TimeSpan pauseTimeout)
    {
        IdleTimeout = Min(IdleTimeout, idleTimeoutOfPeer);
        PauseTimeout = CanWait ? pauseTimeout : TimeSpan.Zero;
        TimeoutsChanged?.Invoke();
    }

    /// <summary>Something has arrived that only the peer can have sent. Cheap enough for every packet.</summary>
    public void OnHeard()
    {
        if (Status.State != PeerState.Alive)
        {
            lock (_gate)
            {
                _correction = TimeSpan.Zero;
                _expectedCheck = null;
                _isUdpRefused = false;
                Status.Set(PeerState.Alive);
            }
        }
    }

    /// <summary>
    /// The peer is heard, but acknowledges nothing, as in an outage of one direction. That counts as silence. The engine
    /// reports neither packets nor the end of the silence until an acknowledgement arrives.
    /// </summary>
    /// <returns>False if the connection doesn't tolerate silence, so that it must end.</returns>
    public bool TryStall()
    {
        lock (_gate)
        {
            if (ToleratesSilence && !IsSilent)
            {
                _correction = IdleTimeout;
                _expectedCheck = null;
                Worsen(PeerState.Silent);
            }
        }

        RequestCheck?.Invoke();
        return ToleratesSilence;
    }

    /// <summary>The tether was closed. A middlebox can do that too.</summary>
    public void OnHint() => Doubt(startsInquiry: false);

    /// <summary>The peer's machine has said by TCP that the process has ended. That isn't authenticated.</summary>
    public void OnProcessGone() => Doubt(startsInquiry: true, isProcessGone: true);

    /// <summary>ICMP has said that the peer's UDP port is closed. A firewall can say that too.</summary>
    public void OnUdpRefused()
    {
        // A server that accepts a new tether is alive, so that only UDP is blocked. An old tether proves nothing.
        if (!_isUdpRefused)
        {
            Tether?.Doubt();
        }

        Doubt(startsInquiry: Tether?.IsConfirmed != true, isUdpRefused: true);
    }

    /// <summary>Returns the time until the next check, or null if the peer is lost. Earlier checks do no harm.</summary>
    /// <param name="silence">The time since something arrived.</param>
    /// <param name="roundTrip">The path's round trip, if the engine knows it.</param>
    public TimeSpan? Check(TimeSpan silence, TimeSpan roundTrip = default)
    {
        if (!ToleratesSilence)
        {
            return silence < IdleTimeout ? IdleTimeout - silence : null;
        }

        TimeSpan? forSilence;
        TimeSpan? forInquiry;
        bool pings;
        lock (_gate)
        {
            forSilence = CheckSilence(silence);
            forInquiry = CheckInquiry(roundTrip);
            pings = _owesPing;
            _owesPing = false;
        }

        if (pings)
        {
            Ping?.Invoke();
        }

        return forSilence is null || forInquiry is null ? null : Min(forSilence.Value, forInquiry.Value);
    }

    /// <summary>Says why <see cref="Check"/> has returned null.</summary>
    public TransportException DescribeLoss(IPEndPoint peer)
    {
        if (_isInquiring)
        {
            return new(TransportError.ConnectionAborted, $"The process at {peer} has ended.");
        }

        var limit = ToleratesSilence ? "the pause timeout" : "the idle timeout";
        return new(TransportError.ConnectionIdle, $"Nothing was received from {peer} within {limit}.");
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private TimeSpan? CheckSilence(TimeSpan measured)
    {
        // A late check means that this process was paused itself. It has sent nothing that the peer could answer.
        var lateness = measured - (_expectedCheck ?? OverdueAfter);
        if (lateness > LateShare * IdleTimeout)
        {
            _correction -= lateness;
        }

        var silence = measured + _correction;
        if (silence < OverdueAfter)
        {
            return OverdueAfter - silence;
        }

        if (PauseTimeout != Timeout.InfiniteTimeSpan && silence >= PauseTimeout)
        {
            return null;
        }

        Worsen(silence < IdleTimeout ? PeerState.Overdue : PeerState.Silent);
        var wait = silence < IdleTimeout ? IdleTimeout - silence : IdleTimeout;
        if (PauseTimeout != Timeout.InfiniteTimeSpan)
        {
            wait = Min(wait, PauseTimeout - silence);
        }

        _expectedCheck = measured + wait;
        return wait;
    }

    // It counts pings, not time, so that a pause of this process can't use up the peer's chances.
    private TimeSpan? CheckInquiry(TimeSpan roundTrip)
    {
        if (!_isInquiring)
        {
            return TimeSpan.MaxValue;
        }

        if (_isProcessGone && _isUdpRefused)
        {
            // The machine has refused the ping too.
            return null;
        }

        var now = time.GetElapsedTime(0);
        if (now < _nextPingAt)
        {
            return _nextPingAt - now;
        }

        var isOnlyUdpBlocked = !_isProcessGone && Tether?.IsConfirmed == true;
        if (_pingsSent > 1 && (Status.State == PeerState.Alive || isOnlyUdpBlocked))
        {
            _isInquiring = false;
            _isProcessGone = false;
            return TimeSpan.MaxValue;
        }

        if (_pingsSent == Pings)
        {
            return null;
        }

        var interval = (PingShare * IdleTimeout) + roundTrip;
        _pingsSent++;
        _nextPingAt = now + interval;
        _owesPing = true;
        Worsen(PeerState.Doubted);
        return interval;
    }

    private void Doubt(bool startsInquiry, bool isProcessGone = false, bool isUdpRefused = false)
    {
        if (!ToleratesSilence)
        {
            return;
        }

        lock (_gate)
        {
            Worsen(PeerState.Doubted);
            _isProcessGone |= isProcessGone;
            _isUdpRefused |= isUdpRefused;
            if (startsInquiry && !_isInquiring)
            {
                _isInquiring = true;
                _nextPingAt = time.GetElapsedTime(0);
                _pingsSent = 0;
            }
        }

        RequestCheck?.Invoke();
    }

    private void Worsen(PeerState state)
    {
        if (state > Status.State)
        {
            _owesPing |= state >= PeerState.Doubted;
            Status.Set(state);
        }
    }
}
