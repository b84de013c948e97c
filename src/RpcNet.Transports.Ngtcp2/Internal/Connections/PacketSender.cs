using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Sends the packets of a connection: it has <see cref="SendScheduler"/> fill the loop's buffer and passes packets of one size to the
/// kernel in one call. It owns the size of packets and the byte count behind key updates. Called by <see cref="Connection.Write"/>.
/// </summary>
internal sealed unsafe class PacketSender(Connection connection)
{
    // The kernel splits one send into at most this many segments.
    private const int MaxSegments = 64;

    // RFC 9002 section 6.1.2.
    private const ulong TimerGranularity = 1_000_000;

    // Well below the 25 ms by which peers expect acknowledgements to be delayed at most (max_ack_delay).
    private const ulong QuietGranularity = 10_000_000;

    // Less than the smallest congestion window (RFC 9002 section 7.2), so a sender of this much isn't waiting for an acknowledgement.
    private const ulong QuietBytes = 2000;

    // The payload of an Ethernet frame over IPv6 and IPv4 alike.
    private const int FramePayload = 1452;

    // Larger packets are probed once this much was sent at one time. libngtcp2 keeps a buffer of the largest packet received for each
    // connection, and connections that are idle or exchange small messages would never use it.
    private const int BulkLength = 4 * FramePayload;

    private readonly EndpointLoop _loop = connection.Loop;
    private readonly NativeConnection _native = connection.Native;
    private readonly ConnectionPath _path = connection.Path;
    private readonly SendScheduler _scheduler = connection.Scheduler;
    private ulong _sentUnderKeys;
    private ulong _sentSinceReceiving;
    private ulong _receivedSinceSending;
    private bool _sendsBulk;

    /// <summary>Key updates that this side began by <see cref="Ngtcp2TransportOptions.KeyUpdateBytes"/>.</summary>
    public int KeyUpdates { get; private set; }

    /// <summary>Sends what may be sent, at most one segmented send's worth.</summary>
    /// <param name="more">Whether to call again in the loop's next turn.</param>
    /// <returns>0, or an error of libngtcp2.</returns>
    public int Send(out bool more)
    {
        more = false;
        var start = _loop.SendBuffer;
        var end = start;
        var limit = start + Math.Min(EndpointLoop.SendBufferLength, connection.Congestion.Quantum);
        var last = start + EndpointLoop.SendBufferLength;
        var capacity = connection.Delivery.LimitsPackets ? PacketSizeLimit.SafePayload
            : _sendsBulk ? connection.MaxPayload
            : Math.Min(connection.MaxPayload, FramePayload);
        var maxSegments = connection.Delivery.AvoidsBatches ? 1 : MaxSegments;
        var first = start;
        var segment = 0;
        var segments = 0;
        byte batchEcn = 0;
        var connected = _path.Socket.IsConnected;
        SockAddr local = _path.Local, remote = _path.Remote, batchLocal = _path.Local, batchRemote = _path.Remote;
        var addresses = ConnectionPath.Of(&local, &remote);
        NgPacketInfo info;
        while (true)
        {
            if (last - end < capacity)
            {
                Flush(start, end, segment, batchEcn, &batchLocal, &batchRemote);
                more = true;
                return 0;
            }

            var written = _scheduler.WritePacket(&addresses, &info, end, capacity);
            if (written <= 0)
            {
                Flush(start, end, segment, batchEcn, &batchLocal, &batchRemote);
                return (int)written;
            }

            if (!connected)
            {
                local.Length = addresses.Local.AddrLen;
                remote.Length = addresses.Remote.AddrLen;
            }

            var sameBatch = segments > 0 && segments < maxSegments && written <= segment && info.Ecn == batchEcn
                && (connected || remote.Equals(batchRemote));
            if (!sameBatch)
            {
                Flush(start, end, segment, batchEcn, &batchLocal, &batchRemote);
                start = end;
                segment = (int)written;
                segments = 0;
                batchEcn = info.Ecn;
                batchLocal = local;
                batchRemote = remote;
            }

            end += written;
            segments++;
            _sendsBulk |= connection.IsEstablished && end - first >= BulkLength;
            if (written < segment)
            {
                // Only the last segment of a segmented send may be shorter.
                Flush(start, end, segment, batchEcn, &batchLocal, &batchRemote);
                start = end;
                segments = 0;
            }

            if (end >= limit)
            {
                Flush(start, end, segment, batchEcn, &batchLocal, &batchRemote);
                more = true;
                return 0;
            }
        }
    }

    /// <summary>
    /// Updates the keys after <see cref="Ngtcp2TransportOptions.KeyUpdateBytes"/>. libngtcp2 refuses that until the peer has confirmed
    /// the last update; then a later call does it. Call it once the handshake is confirmed.
    /// </summary>
    public void UpdateKeys()
    {
        var interval = (ulong)_loop.Options.KeyUpdateBytes;
        if (interval != 0 && _sentUnderKeys >= interval && NgApi.InitiateKeyUpdate(_native.Handle, _native.Clock.Now) == 0)
        {
            _sentUnderKeys = 0;
            KeyUpdates++;
        }
    }

    public void OnReceived(int bytes) => (_sentSinceReceiving, _receivedSinceSending) = (0, _receivedSinceSending + (ulong)bytes);

    /// <summary>When the connection's timer must expire next.</summary>
    // libngtcp2 delays an acknowledgement by an eighth of the round trip. On a short path that is over before the answer comes that the
    // acknowledgement could travel with. So timers have a coarser granularity while nothing waits for pacing.
    public ulong NextExpiry()
    {
        var expiry = _native.Clock.ToLoopTime(NgApi.GetExpiry(_native.Handle));
        return _scheduler.HasQueued || connection.State != ConnectionState.Established
            ? expiry
            : Math.Max(expiry, _loop.Now + (IsQuiet() ? QuietGranularity : TimerGranularity));
    }

    /// <summary>
    /// Whether only single small messages travel, so that an acknowledgement can wait for the next one. No loss can be detected meanwhile:
    /// that takes the acknowledgement of a packet that was sent after one in flight.
    /// </summary>
    private bool IsQuiet() =>
        _receivedSinceSending < QuietBytes && _sentSinceReceiving < QuietBytes && (ulong)_native.BytesInFlight <= _sentSinceReceiving;

    private void Flush(byte* start, byte* end, int segment, byte ecn, SockAddr* local, SockAddr* remote)
    {
        if (end == start)
        {
            return;
        }

        _sentUnderKeys += (ulong)(end - start);
        (_sentSinceReceiving, _receivedSinceSending) = (_sentSinceReceiving + (ulong)(end - start), 0);
        var error = _path.Socket.Send(start, (int)(end - start), segment, ecn, remote, local);
        if (segment > PacketSizeLimit.SafePayload)
        {
            connection.Delivery.OnLargePackets(segment, wasRefused: error == LibC.ErrNo_MsgSize);
        }

        if (error is not (0 or LibC.ErrNo_MsgSize))
        {
            _path.Socket.Sink.OnSocketError(error);
        }
    }
}
