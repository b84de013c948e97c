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
    private ulong _nextCheck;

    /// <summary>Null without keep-alives: the peer may then be silent for as long as libngtcp2 allows.</summary>
    public PeerWatch? Watch { get; private set; }

    /// <summary>When <see cref="IsPeerLost"/> must be called.</summary>
    public ulong Deadline => Watch is null ? ulong.MaxValue : _heardAt + _nextCheck;

    /// <summary>The time since the peer's last packet.</summary>
    public ulong Silence => connection.Loop.Now - _heardAt;

    /// <summary>The idle timeout that both sides have agreed on; <see cref="ulong.MaxValue"/> if there's none.</summary>
    public ulong IdleTimeout { get; private set; } = ulong.MaxValue;

    /// <summary>A longer silence than this isn't explained by the interval of keep-alives.</summary>
    public ulong LongestOrdinarySilence => Watch is null ? IdleTimeout / 2 : _firstCheck;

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
            Watch = new PeerWatch(idleTimeout, options.DefersIdleTimeout ? new Tether() : null)
            {
                IdleTimeoutChanged = () => connection.Loop.Post(ApplyIdleTimeout),
            };
        }

        ApplyIdleTimeout();
    }

    /// <summary>A packet was decrypted, so it's the peer's.</summary>
    public void OnPacket()
    {
        (_heardAt, _nextCheck) = (connection.Loop.Now, _firstCheck);
        Watch?.OnHeard();
        connection.Native.Clock.IsStopped = false;
    }

    public bool IsPeerLost()
    {
        if (connection.Loop.Now < Deadline)
        {
            return false;
        }

        var silence = Silence;
        if (Watch!.Check(Nanoseconds.ToTimeSpan(silence)) is not { } wait)
        {
            return true;
        }

        _nextCheck = silence + wait.ToNanoseconds();
        connection.Native.Clock.IsStopped = Watch.IsSilent;
        return false;
    }

    private void ApplyIdleTimeout()
    {
        if (!connection.IsLive)
        {
            return;
        }

        var idleTimeout = Watch?.IdleTimeout ?? Timeout.InfiniteTimeSpan;
        NgApi.SetKeepAlive(connection.Native.Handle, connection.Options.GetKeepAliveInterval(idleTimeout).ToNanoseconds());
        if (Watch is not null)
        {
            IdleTimeout = idleTimeout.ToNanoseconds();
            _firstCheck = _nextCheck = Watch.FirstCheck.ToNanoseconds();
            connection.Native.Clock.LongestStep = _firstCheck;
            connection.Loop.ScheduleWrite(connection);
        }
    }
}
