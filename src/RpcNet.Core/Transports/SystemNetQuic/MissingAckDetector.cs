namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Detects a peer that keeps sending packets, such as keep-alives, but acknowledges nothing. A paused peer sends nothing,
/// so it isn't detected. This type has no clock, and isn't thread-safe.
/// </summary>
internal sealed class MissingAckDetector
{
    // Parts of the idle timeout. A packet that arrives before the first may have left before the data arrived.
    private const double InFlightShare = 0.2;
    private const double DeadlineShare = 0.6;

    // Half of what every QUIC path carries (RFC 9000 section 14).
    private const int SmallPacketBytes = 600;

    private PathCounts _previous;
    private TimeSpan? _waitingSince;
    private bool _isPeerRunning;

    /// <summary>Whether small packets wait for an acknowledgement too, so that the path's MTU isn't the cause.</summary>
    public bool HasSentSmallPackets { get; private set; }

    /// <summary>Takes a sample, and returns whether the connection is stalled.</summary>
    /// <param name="now">The time of the sample.</param>
    /// <param name="totals">The counts since the start of the connection.</param>
    /// <param name="idleTimeout">The connection's idle timeout; not infinite.</param>
    public bool AddSample(TimeSpan now, PathCounts totals, TimeSpan idleTimeout)
    {
        var recent = totals - _previous;
        _previous = totals;
        if (recent.ReceivedAcks > 0)
        {
            _waitingSince = null;
            _isPeerRunning = false;
            HasSentSmallPackets = false;
            return false;
        }

        HasSentSmallPackets |= recent.SentBytes < SmallPacketBytes * (recent.SentPackets - recent.AckOnlyPackets);
        if (_waitingSince is not { } waitingSince)
        {
            _waitingSince = recent.SentBytes > 0 ? now : null;
            return false;
        }

        // The peer's first packet decides nothing: its acknowledgement may be right behind it.
        var waited = now - waitingSince;
        if (_isPeerRunning)
        {
            return waited >= DeadlineShare * idleTimeout;
        }

        if (recent.ReceivedPackets > 0 && waited > idleTimeout)
        {
            // The peer has woken from a pause, and needs time to read what has arrived.
            _waitingSince = now;
        }
        else if (recent.ReceivedPackets > 0 && waited >= InFlightShare * idleTimeout)
        {
            _isPeerRunning = true;
        }

        return false;
    }
}
