using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Measures the peer's silence on a connection that sends keep-alives. Sending restarts libngtcp2's idle timer once (RFC 9000 section 10.1), so
/// that timer alone finds a dead peer as late as a keep-alive interval after the idle timeout. Part of <see cref="Connection"/>; I/O thread only.
/// </summary>
internal sealed class KeepAlive(Connection connection)
{
    private ulong _heardAt;
    private ulong _firstCheck;
    private ulong _checkAt;
    private bool _isStalled;

    /// <summary>Null without keep-alives: the peer may then be silent for as long as libngtcp2 allows.</summary>
    public PeerWatch? Watch { get; private set; }

    /// <summary>When <see cref="FindLoss"/> must be called.</summary>
    public ulong Deadline => Watch is null ? ulong.MaxValue : _checkAt;

    /// <summary>The time since the peer's last packet.</summary>
    public ulong Silence => connection.Loop.Now - _heardAt;

    /// <summary>The idle timeout that both sides have agreed on; <see cref="ulong.MaxValue"/> if there's none.</summary>
    public ulong IdleTimeout { get; private set; } = ulong.MaxValue;

    /// <summary>A longer silence than this isn't explained by the interval of keep-alives.</summary>
    public ulong LongestOrdinarySilence => Watch is null ? IdleTimeout / 2 : _firstCheck;

    /// <summary>Whether the peer's packets don't count until it acknowledges something. See <see cref="PeerWatch.TryStall"/>.</summary>
    public bool IsStalled => _isStalled;

    /// <summary>The handshake is over. Has libngtcp2 send keep-alives, if the options say so.</summary>
    public void Start()
    {
        var options = connection.Options;
        var idleTimeout = options.GetIdleTimeout(connection.Native.PeerIdleTimeout);
        IdleTimeout = idleTimeout == Timeout.InfiniteTimeSpan ? ulong.MaxValue : idleTimeout.ToNanoseconds();
        if (options.KeepAliveInterval == Timeout.InfiniteTimeSpan)
        {
            return;
        }

        if (idleTimeout != Timeout.InfiniteTimeSpan)
        {
            Watch = new PeerWatch(idleTimeout, TimeProvider.System)
            {
                CanWait = options.DefersIdleTimeout,
                Tether = options.DefersIdleTimeout ? new Tether() : null,
                Ping = connection.Prober.RequestPing,
                RequestCheck = () => connection.Loop.Post(CheckSoon),
                TimeoutsChanged = () => connection.Loop.Post(ApplyIdleTimeout),
            };
        }

        ApplyIdleTimeout();
    }

    /// <summary>A packet was decrypted, so it's the peer's.</summary>
    public void OnPacket()
    {
        if (_isStalled)
        {
            return;
        }

        if (Watch?.IsSilent == true)
        {
            connection.Prober.OnSilenceEnded();
        }

        _heardAt = connection.Loop.Now;

        // Packets don't postpone the next ping of an inquiry.
        _checkAt = Watch?.IsInquiring == true ? Math.Min(_checkAt, _heardAt + _firstCheck) : _heardAt + _firstCheck;
        Watch?.OnHeard();
    }

    /// <inheritdoc cref="PeerWatch.TryStall"/>
    public bool TryStall()
    {
        _isStalled = Watch?.TryStall() == true;
        return _isStalled;
    }

    /// <summary>The peer has acknowledged a packet, so the path works in both directions.</summary>
    public void EndStall()
    {
        _isStalled = false;
        OnPacket();
    }

    /// <summary>Returns why the peer is lost, or null.</summary>
    public TransportException? FindLoss()
    {
        if (connection.Loop.Now < Deadline)
        {
            return null;
        }

        var silence = Silence;
        var roundTrip = Nanoseconds.ToTimeSpan(connection.Native.Info.SmoothedRtt);
        if (Watch!.Check(Nanoseconds.ToTimeSpan(silence), roundTrip) is not { } wait)
        {
            return Watch.DescribeLoss(connection.RemoteEndPoint);
        }

        _checkAt = connection.Loop.Now + wait.ToNanoseconds();
        return null;
    }

    /// <summary>Restores the interval of keep-alives, after the <see cref="Prober"/> has forced one.</summary>
    public void ApplyInterval()
    {
        var idleTimeout = Watch?.IdleTimeout ?? Timeout.InfiniteTimeSpan;
        var interval = connection.Options.GetKeepAliveInterval(idleTimeout);
        NgApi.SetKeepAlive(connection.Native.Handle, interval.ToNanoseconds());
    }

    private void CheckSoon()
    {
        if (connection.IsLive)
        {
            _checkAt = connection.Loop.Now;
            connection.Loop.ScheduleWrite(connection);
        }
    }

    private void ApplyIdleTimeout()
    {
        if (!connection.IsLive)
        {
            return;
        }

        ApplyInterval();
        if (Watch is not null)
        {
            IdleTimeout = Watch.IdleTimeout.ToNanoseconds();
            _firstCheck = Watch.OverdueAfter.ToNanoseconds();
            _checkAt = _heardAt + _firstCheck;
            connection.Native.Clock.LongestStep = _firstCheck;
            connection.Loop.ScheduleWrite(connection);
        }
    }
}
