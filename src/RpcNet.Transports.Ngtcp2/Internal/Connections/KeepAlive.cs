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

    /// <summary>The handshake is over. Has libngtcp2 send keep-alives, if the options say so.</summary>
    public void Start()
    {
        var options = connection.Options;
        if (options.KeepAliveInterval == Timeout.InfiniteTimeSpan)
        {
            return;
        }

        var idleTimeout = options.GetIdleTimeout(connection.Native.PeerIdleTimeout);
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

        var silence = connection.Loop.Now - _heardAt;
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
            _firstCheck = _nextCheck = Watch.FirstCheck.ToNanoseconds();
            connection.Native.Clock.LongestStep = _firstCheck;
            connection.Loop.ScheduleWrite(connection);
        }
    }
}
