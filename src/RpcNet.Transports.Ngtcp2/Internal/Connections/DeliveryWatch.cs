using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Watches whether the data of a connection's streams gets through, which keep-alives don't show: they're small. If
/// data stalls, packets become smaller. If data is still lost after about the idle timeout, the connection ends. If nothing
/// is acknowledged at all, the peer counts as silent. Part of
/// <see cref="Connection"/>; I/O thread only, except for <see cref="Measurement"/>.
/// </summary>
internal sealed class DeliveryWatch(Connection connection)
{
    private const ulong CheckInterval = 100_000_000;
    private const ulong ShortestStall = 200_000_000;

    // In probe timeouts (RFC 9002 section 6.2). Ordinary losses are repaired within three.
    private const ulong StallProbes = 3;
    private const ulong FailureProbes = 8;

    // A stream has failed only if it was sent again and lost this often.
    private const int FailureLosses = 4;

    // An outage explains one stall without progress, and a link that flaps explains a few.
    private const int MostStalls = 3;

    private readonly PacketSizeLimit _sizeLimit = new();
    private ulong _checkedAt;
    private ulong _acknowledgedAt;
    private ulong _excusedAt;
    private ulong _probeTimeout;
    private long _roundTripTicks;
    private long _losses;
    private int _stalls;
    private bool _isSizeTheCause;
    private bool _hasLogged;

    /// <summary>Whether packets may have only <see cref="PacketSizeLimit.SafePayload"/> bytes.</summary>
    public bool LimitsPackets => _sizeLimit.IsActive;

    /// <summary>
    /// Whether each packet goes to the kernel by itself. A batch is one large packet to firewalls and virtual devices, so
    /// it may be what they drop.
    /// </summary>
    public bool AvoidsBatches => _sizeLimit.IsActive && !_isSizeTheCause;

    /// <summary>Whether data has waited for an acknowledgement for longer than ordinary losses explain.</summary>
    public bool IsSlow { get; private set; }

    /// <summary>When <see cref="Check"/> must be called, even if nothing else happens.</summary>
    public ulong Deadline { get; private set; } = ulong.MaxValue;

    /// <summary>The lost packets that the streams report. It stands in for the count that older libraries lack.</summary>
    public long StreamLosses { get; private set; }

    /// <summary>The path at the last check.</summary>
    public PathMeasurement Measurement =>
        new(TimeSpan.FromTicks(Volatile.Read(ref _roundTripTicks)), Volatile.Read(ref _losses));

    /// <summary>The peer has acknowledged the next data of a stream.</summary>
    public void OnAcknowledged(Stream stream)
    {
        _acknowledgedAt = connection.Loop.Now;
        _stalls = 0;
        stream.Progress.WaitingSince = 0;
        stream.Progress.LossyChecks = 0;
        if (!NgApi.CountsLosses && !connection.Congestion.RoundTrips.IsShort)
        {
            CountNewLosses(stream);
        }
    }

    /// <summary>Packets of more than <see cref="PacketSizeLimit.SafePayload"/> bytes were passed to the kernel.</summary>
    /// <param name="size">Their size.</param>
    /// <param name="wasRefused">Whether the kernel knows that they're too large for the path.</param>
    public void OnLargePackets(int size, bool wasRefused)
    {
        // A probe for a larger size may fail.
        if (size > connection.Path.MaxPayload)
        {
            return;
        }

        _sizeLimit.OnLargePacket(connection.Loop.Now);
        if (wasRefused)
        {
            LimitPackets(isCertain: true);
        }
    }

    /// <summary>Looks at the streams, if it's time for that.</summary>
    /// <returns>False if the connection must end.</returns>
    public bool Check()
    {
        var now = connection.Loop.Now;
        if (connection.State != ConnectionState.Established)
        {
            return true;
        }

        // The library forgets the round trip when small packets arrive after all others were lost. It then waits for
        // seconds between retransmissions, so the next one must get through.
        var knowsRoundTrip = connection.Congestion.KnowsRoundTrip;
        if (!knowsRoundTrip)
        {
            LimitPackets(isCertain: false);
        }

        if (now - _checkedAt < CheckInterval)
        {
            return true;
        }

        // KeepAlive judges a silent peer. A side that was paused has had no chance to send or to acknowledge.
        var keepAlive = connection.KeepAlive;
        if (keepAlive.IsStalled || Math.Max(keepAlive.Silence, now - _checkedAt) >= keepAlive.LongestOrdinarySilence)
        {
            _excusedAt = now;
        }

        _checkedAt = now;
        Volatile.Write(ref _losses, connection.Congestion.PacketsLost);
        Volatile.Write(ref _roundTripTicks, Nanoseconds.ToTimeSpan(connection.Congestion.RoundTrips.Base).Ticks);
        var (longestWait, longestLoss) = CheckStreams(now);
        if (longestWait == 0 && knowsRoundTrip)
        {
            _probeTimeout = NgApi.GetPto(connection.Native.Handle);
        }

        Deadline = longestWait > 0 && !connection.Native.Clock.IsStopped ? now + CheckInterval : ulong.MaxValue;
        var stall = Math.Max(ShortestStall, StallProbes * _probeTimeout);
        IsSlow = longestWait >= stall;
        if (IsSlow)
        {
            LimitPackets(isCertain: false);
        }
        else if (longestWait == 0)
        {
            _sizeLimit.OnDelivery(now, deliveredUntil: now - Math.Min(now, 2 * stall));
        }

        // The last fifth of the idle timeout is left for making a new connection.
        var limit = Math.Max(keepAlive.IdleTimeout / 5 * 4, FailureProbes * _probeTimeout);
        if (now - _excusedAt < limit)
        {
            return true;
        }

        // A loss shows only when a later packet is acknowledged, which proves that there's no outage.
        if (longestLoss >= limit)
        {
            return false;
        }

        if (Math.Min(longestWait, now - _acknowledgedAt) < limit)
        {
            return true;
        }

        // Any acknowledgement ends a stall. If stalls keep ending while no data arrives, only small packets get through.
        // The library doesn't count that data as lost, because its probes have already repeated it.
        _stalls++;
        return _stalls <= MostStalls && keepAlive.TryStall();
    }

    /// <returns>How long a stream has waited for an acknowledgement, and how long one whose data is lost again and again has.</returns>
    private (ulong Wait, ulong Loss) CheckStreams(ulong now)
    {
        ulong longestWait = 0;
        ulong longestLoss = 0;
        foreach (var stream in connection.Streams.All)
        {
            ref var progress = ref stream.Progress;
            if (!stream.AwaitsAcknowledgement)
            {
                continue;
            }

            if (progress.WaitingSince == 0)
            {
                progress.WaitingSince = now;
                continue;
            }

            if (CountNewLosses(stream) > 0)
            {
                progress.LossyChecks++;
            }

            var wait = now - progress.WaitingSince;
            longestWait = Math.Max(longestWait, wait);
            if (progress.LossyChecks >= FailureLosses)
            {
                longestLoss = Math.Max(longestLoss, wait);
            }
        }

        return (longestWait, longestLoss);
    }

    private uint CountNewLosses(Stream stream)
    {
        var total = (uint)NgApi.GetStreamLossCount(connection.Native.Handle, stream.Id);
        var added = total - stream.Progress.Losses;
        stream.Progress.Losses = total;
        StreamLosses += added;
        return added;
    }

    private void LimitPackets(bool isCertain)
    {
        _isSizeTheCause = isCertain || (_isSizeTheCause && _sizeLimit.IsActive);
        _sizeLimit.OnFailure(connection.Loop.Now);
        if ((isCertain || _sizeLimit.IsConfirmed) && !_hasLogged)
        {
            _hasLogged = true;
            Ngtcp2Log.PathNarrowed(connection.Loop.Logger, connection.RemoteEndPoint, PacketSizeLimit.SafePayload);
        }
    }
}
