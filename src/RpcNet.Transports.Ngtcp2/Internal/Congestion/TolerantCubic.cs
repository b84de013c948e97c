namespace RpcNet.Transports.Ngtcp2.Internal.Congestion;

/// <summary>
/// The congestion window: CUBIC (RFC 9438), except that it doesn't shrink for losses that congestion can't have caused.
/// Beside TCP at a bottleneck, losses come with a queue, so it backs off as TCP does.
/// See docs/decisions/0040-a-loss-without-a-queue-is-not-congestion.md. Times are in nanoseconds.
/// </summary>
internal sealed class TolerantCubic(RoundTrips roundTrips, long initialWindow)
{
    // RFC 9438 sections 4.3, 4.6 and 5.
    private const double Beta = 0.7;
    private const double C = 0.4;
    private const double RenoIncrease = 3 * (1 - Beta) / (1 + Beta);

    private const int FewestPackets = 4;

    // On a lossy path, chance causes some reductions, and CUBIC alone would need many seconds to undo each one.
    private const double GrowthAtRandomLoss = 0.125;

    // Slowing down ends a bottleneck's losses for many round trips. Losses that keep coming this often are random.
    private const int CloseLossPackets = 400;
    private const int CloseLossWindows = 3;
    private const int LossesOfLossyPath = 3;

    private readonly LossRate _lossRate = new();
    private double _window = initialWindow;
    private double _slowStartEnd = double.MaxValue;
    private double _plateau;
    private double _secondsPastPlateau;
    private ulong _updatedAt;
    private long _recoveryBytes;
    private long _bytesSinceLoss;
    private int _closeLosses;

    /// <summary>The bytes that may be in flight.</summary>
    public long Window => (long)_window;

    public bool IsSlowStart => _window < _slowStartEnd;

    public void Update(ulong now, in Feedback feedback, int packetSize)
    {
        // Time in which nothing was sent says nothing about the path.
        var elapsed = Math.Min(now - _updatedAt, roundTrips.Smoothed);
        _updatedAt = now;
        CountCloseLosses(feedback, packetSize);
        if (feedback.Signal == CongestionSignal.Collapse)
        {
            Reduce(feedback, packetSize);
            _window = FewestPackets * packetSize;
        }
        else if (_recoveryBytes > 0)
        {
            Recover(feedback);
        }
        else if (_lossRate.Add(feedback.Released, feedback.Lost, packetSize) || IsCongestion(feedback.Signal))
        {
            Reduce(feedback, packetSize);
        }
        else if (2 * feedback.Flight >= _window)
        {
            // A window that isn't used doesn't grow (RFC 9002 section 7.8).
            Grow(feedback, elapsed / 1e9, packetSize);
        }
    }

    private bool IsCongestion(CongestionSignal signal) => signal switch
    {
        CongestionSignal.Mark => true,

        // On a lossy path, there's a loss for every delay, so a small delay says nothing.
        CongestionSignal.Loss => _closeLosses > LossesOfLossyPath ? roundTrips.HasLongQueue : roundTrips.HasQueue,
        _ => false,
    };

    private void CountCloseLosses(in Feedback feedback, int packetSize)
    {
        _bytesSinceLoss += feedback.Released;
        if (_bytesSinceLoss > Math.Max(CloseLossPackets * packetSize, CloseLossWindows * _window))
        {
            _closeLosses = 0;
        }

        if (feedback.Signal == CongestionSignal.Loss)
        {
            _bytesSinceLoss = 0;
            _closeLosses = Math.Min(_closeLosses + 1, LossesOfLossyPath + 1);
        }
    }

    private void Reduce(in Feedback feedback, int packetSize)
    {
        // Fast convergence (RFC 9438 section 4.7).
        _plateau = _window < _plateau ? _window * (1 + Beta) / 2 : _window;
        _window = Math.Max(Beta * _window, FewestPackets * packetSize);
        _slowStartEnd = _window;
        _secondsPastPlateau = -Math.Cbrt(Math.Max(0, _plateau - _window) / packetSize / C);
        _recoveryBytes = feedback.Flight - feedback.Released;
    }

    // What was in flight at the reduction was sent with the old window, so its losses have been answered.
    private void Recover(in Feedback feedback)
    {
        _recoveryBytes -= feedback.Released;
        if (_recoveryBytes <= 0)
        {
            _lossRate.Restart();
        }
    }

    private void Grow(in Feedback feedback, double seconds, int packetSize)
    {
        double acknowledged = Math.Max(0, feedback.Released - feedback.Lost);
        if (IsSlowStart)
        {
            // More slowly once a queue builds up, as in HyStart++ (RFC 9406).
            _window += roundTrips.HasQueue ? acknowledged / 4 : acknowledged;
            return;
        }

        if (feedback.Signal == CongestionSignal.Loss)
        {
            _plateau += GrowthAtRandomLoss * _window;
            _window += GrowthAtRandomLoss * _window;
        }

        _secondsPastPlateau += seconds;
        var ahead = _secondsPastPlateau + (roundTrips.Smoothed / 1e9);
        var target = Math.Min(_plateau + (C * ahead * ahead * ahead * packetSize), 1.5 * _window);
        _window += Math.Max(target - _window, RenoIncrease * packetSize) * acknowledged / _window;
    }
}
