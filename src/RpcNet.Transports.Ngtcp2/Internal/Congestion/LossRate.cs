namespace RpcNet.Transports.Ngtcp2.Internal.Congestion;

/// <summary>
/// Finds congestion that builds no queue, as at a rate limiter: more is lost than the path loses anyway. The path's own
/// share of losses is what remains after the sender has slowed down.
/// </summary>
internal sealed class LossRate
{
    // With fewer packets, chance alone would often exceed the margin.
    private const int SamplePackets = 200;
    private const double Margin = 0.025;
    private const double HighestBackground = 0.1;

    private long _bytes;
    private long _lost;
    private double _background;
    private bool _hasSlowedDown;

    /// <param name="bytes">The bytes that were acknowledged or lost.</param>
    /// <param name="lost">The part that was lost.</param>
    /// <param name="packetSize">The size of a full packet.</param>
    /// <returns>Whether the sender must slow down.</returns>
    public bool Add(long bytes, long lost, int packetSize)
    {
        _bytes += bytes;
        _lost += lost;
        if (_bytes < (long)SamplePackets * packetSize)
        {
            return false;
        }

        var rate = (double)_lost / _bytes;
        _bytes = 0;
        _lost = 0;
        if (_hasSlowedDown)
        {
            _hasSlowedDown = false;
            _background = Math.Min(rate, HighestBackground);
        }
        else if (rate < _background)
        {
            _background += (rate - _background) / 8;
        }

        return rate > (1.5 * _background) + Margin;
    }

    /// <summary>From now on, the acknowledgements are those of packets that were sent at a lower rate.</summary>
    public void Restart()
    {
        _bytes = 0;
        _lost = 0;
        _hasSlowedDown = true;
    }
}
