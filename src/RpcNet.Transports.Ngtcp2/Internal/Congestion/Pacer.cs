namespace RpcNet.Transports.Ngtcp2.Internal.Congestion;

/// <summary>Spreads a window over a round trip (RFC 9002 section 7.7), as a token bucket. Times are in nanoseconds.</summary>
internal sealed class Pacer
{
    // A sender sleeps for one step, and the bucket holds two, so that a timer may be late.
    private const double Step = 1_000_000;

    // As much as the initial window, so that a few small calls never wait.
    private const double SmallestBurst = 14_720;

    private double _bytes = SmallestBurst;
    private double _bytesPerNanosecond;
    private ulong _filledAt;

    /// <summary>When a sender that has used up its bytes should go on.</summary>
    public ulong NextSend => _bytes > 0 ? ulong.MaxValue : _filledAt + (ulong)Math.Max(Step, -_bytes / _bytesPerNanosecond);

    /// <summary>Returns the bytes that may be sent now.</summary>
    public long Fill(ulong now, double bytesPerNanosecond)
    {
        var burst = Math.Max(SmallestBurst, 2 * Step * bytesPerNanosecond);
        _bytes = Math.Min(_bytes + ((now - _filledAt) * bytesPerNanosecond), burst);
        _bytesPerNanosecond = bytesPerNanosecond;
        _filledAt = now;
        return (long)Math.Ceiling(_bytes);
    }

    public void OnSent(long bytes) => _bytes -= bytes;
}
