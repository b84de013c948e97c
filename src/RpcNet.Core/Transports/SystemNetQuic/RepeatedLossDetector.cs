namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Detects that a connection loses its data again and again while small packets arrive, as it does after the path's MTU
/// has shrunk. msquic never lowers its packet size, and doesn't report which data was acknowledged. It counts a packet
/// as lost only when a later one is acknowledged, so a paused peer causes no losses. This type has no clock, and isn't
/// thread-safe.
/// </summary>
internal sealed class RepeatedLossDetector
{
    // Every QUIC path carries packets of this size (RFC 9000 section 14).
    private const int SafePacketBytes = 1200;
    private const int LargestPacketBytes = 1500;

    // With fewer, bad luck on a lossy path could look like a stall.
    private const int LeastLostPackets = 10;

    // More than a stalled connection has in flight.
    private const int LeastArrivedPackets = 32;

    // Parts of the packets. One sample may show few losses, because the latest packets don't count as lost yet.
    private const double LostInEachSample = 0.25;
    private const double LostInAll = 0.6;

    // The rest of the idle timeout is for noticing the first loss, and for a new connection.
    private const double ShareOfIdleTimeout = 0.35;

    private readonly Suspicion _ofPackets = new(LosesPackets);
    private readonly Suspicion _ofBytes = new(static (counts, _) => RepeatsBytes(counts));

    /// <summary>Takes a sample, and returns whether the connection is stalled.</summary>
    /// <param name="now">The time of the sample.</param>
    /// <param name="totals">The counts since the start of the connection.</param>
    /// <param name="idleTimeout">The connection's idle timeout; not infinite.</param>
    public bool AddSample(TimeSpan now, PathCounts totals, TimeSpan idleTimeout)
    {
        var losesPackets = _ofPackets.AddSample(now, totals, idleTimeout);
        var repeatsBytes = _ofBytes.AddSample(now, totals, idleTimeout);
        return losesPackets || repeatsBytes;
    }

    private static bool LosesPackets(PathCounts counts, double share) => counts.LostPackets >= share * counts.SentPackets;

    // msquic's BBR loses half of its packets behind a short queue, and still makes progress.
    private static bool DeliversLargePackets(PathCounts counts)
    {
        var arrived = counts.SentPackets - counts.AckOnlyPackets - counts.LostPackets;
        return arrived >= LeastArrivedPackets && counts.SentBytes - (counts.LostPackets * LargestPacketBytes) > arrived * SafePacketBytes;
    }

    // This holds also while many small calls get through.
    private static bool RepeatsBytes(PathCounts counts)
    {
        double repeatedBytes = counts.SentBytes - counts.WrittenBytes;
        var lostShare = (double)counts.LostPackets / counts.SentPackets;
        var lostDataPackets = lostShare * (counts.SentPackets - counts.AckOnlyPackets);

        // Bytes beyond those written can also come from the send buffer, so lost packets of full size must explain them.
        var bytesPerLoss = repeatedBytes / lostDataPackets;
        var areLargePackets = bytesPerLoss is >= SafePacketBytes / 2 and <= 2 * LargestPacketBytes;

        // Random loss takes the same share of the bytes as of the packets.
        return areLargePackets && repeatedBytes >= Math.Clamp(2.5 * lostShare, 0.3, LostInAll) * counts.SentBytes;
    }

    /// <summary>Consecutive samples that show one symptom.</summary>
    private sealed class Suspicion(Func<PathCounts, double, bool> hasSymptom)
    {
        private PathCounts _baseline;
        private PathCounts _beforeStart;
        private TimeSpan? _startedAt;
        private TimeSpan _lastLossAt;

        public bool AddSample(TimeSpan now, PathCounts totals, TimeSpan idleTimeout)
        {
            // Losses show only when an acknowledgement arrives, so a suspicion outlasts samples without any.
            var recent = totals - _baseline;
            var hasStarted = _startedAt is not null && now - _lastLossAt < idleTimeout;
            if (hasStarted && recent.LostPackets <= 0)
            {
                return false;
            }

            _baseline = totals;
            var isDisproved = hasStarted && DeliversLargePackets(recent);
            if (isDisproved || recent.SentBytes <= SafePacketBytes || !hasSymptom(recent, LostInEachSample))
            {
                _startedAt = null;
                return false;
            }

            if (!hasStarted)
            {
                _startedAt = now;
                _beforeStart = totals - recent;
            }

            _lastLossAt = now;
            var all = totals - _beforeStart;
            return now - _startedAt >= ShareOfIdleTimeout * idleTimeout
                && all.LostPackets >= LeastLostPackets
                && hasSymptom(all, LostInAll);
        }
    }
}
