using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Sends small packets that the peer must acknowledge, while it's unclear whether the path works. Part of
/// <see cref="Connection"/>; I/O thread only.
/// </summary>
/// <remarks>
/// libngtcp2 doubles the time between its own probes, and sends nothing else while its window is full. So during a
/// silence, the library's clock stands still, and the last probe is repeated as it is. The peer drops duplicates (RFC 9000
/// section 12.3), and the first acknowledgement starts the library's recovery.
/// </remarks>
internal sealed unsafe class Prober(Connection connection)
{
    // Too small for libngtcp2 to split a stream's data into it, and for any path to drop it for its size.
    private const int Capacity = 200;

    // Calls go on this soon after the network is back. It's a few times the rate of keep-alives.
    private const ulong RepeatInterval = 300_000_000;

    private byte[]? _last;
    private ulong _repeatAt = ulong.MaxValue;
    private bool _owesPing;

    /// <summary>When <see cref="Send"/> must be called, even if nothing else happens.</summary>
    public ulong Deadline => _repeatAt;

    public void RequestPing() => _owesPing = true;

    /// <summary>The peer may be heard before it has heard this side, so the probe is repeated once more.</summary>
    public void OnSilenceEnded()
    {
        connection.Native.Clock.IsStopped = false;
        _repeatAt = 0;
    }

    /// <summary>The last probe belongs to the old path.</summary>
    public void OnMigrated()
    {
        connection.Native.Clock.IsStopped = false;
        _last = null;
        _owesPing = true;
    }

    /// <summary>Called before other packets are written.</summary>
    /// <returns>0, or an error of libngtcp2.</returns>
    public int Send()
    {
        var state = connection.Watch?.Status.State ?? PeerState.Alive;
        if (state != PeerState.Alive)
        {
            connection.Path.OnSilence();
        }

        var isInTrouble = _owesPing || state != PeerState.Alive || connection.Delivery.IsSlow;
        var result = isInTrouble ? SendNew(state) : 0;
        var now = connection.Loop.Now;
        if (now >= _repeatAt)
        {
            _repeatAt = ulong.MaxValue;
            Transmit(_last, ecn: 0, connection.Path.Local, connection.Path.Remote);
        }

        if (state == PeerState.Silent && _repeatAt == ulong.MaxValue)
        {
            _repeatAt = now + RepeatInterval;
        }

        return result;
    }

    private int SendNew(PeerState state)
    {
        var native = connection.Native;
        var forcesPing = _owesPing;
        _owesPing = false;
        if (forcesPing)
        {
            // libngtcp2 has no function that sends a PING, so the next keep-alive is made due.
            NgApi.SetKeepAlive(native.Handle, 1);
            native.Clock.Skip(1);
        }

        SockAddr local = connection.Path.Local, remote = connection.Path.Remote;
        var path = ConnectionPath.Of(&local, &remote);
        var buffer = stackalloc byte[Capacity];
        var inFlight = native.BytesInFlight;
        NgPacketInfo info;
        var length = (int)NgApi.WriteStream(
            native.Handle, &path, NgApi.PacketInfoVersion, &info, buffer, Capacity, null, 0, -1, null, 0, native.Clock.Now);
        if (forcesPing)
        {
            connection.KeepAlive.ApplyInterval();
        }

        if (length <= 0)
        {
            return length;
        }

        local.Length = path.Local.AddrLen;
        remote.Length = path.Remote.AddrLen;
        var packet = new ReadOnlySpan<byte>(buffer, length);
        Transmit(packet, info.Ecn, local, remote);
        if (native.BytesInFlight > inFlight)
        {
            _last = packet.ToArray();
            StopClockIf(state == PeerState.Silent);
        }

        return 0;
    }

    // Whenever the acknowledgement comes, it seems to have taken an ordinary round trip.
    private void StopClockIf(bool isSilent)
    {
        var clock = connection.Native.Clock;
        if (isSilent && !clock.IsStopped)
        {
            clock.Skip(connection.Native.Info.SmoothedRtt);
            clock.IsStopped = true;
        }
    }

    private void Transmit(ReadOnlySpan<byte> packet, byte ecn, SockAddr local, SockAddr remote)
    {
        fixed (byte* data = packet)
        {
            var socket = connection.Path.Socket;
            var error = packet.IsEmpty ? 0 : socket.Send(data, packet.Length, packet.Length, ecn, &remote, &local);
            if (error != 0)
            {
                socket.Sink.OnSocketError(error);
            }
        }
    }
}
