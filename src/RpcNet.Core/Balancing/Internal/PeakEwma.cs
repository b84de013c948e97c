namespace RpcNet.Balancing;

/// <summary>
/// A smoothed latency that rises immediately and falls slowly: cost := max(cost, sample) or, for a smaller sample, cost · w + sample · (1 −
/// w) with w = e^(−Δt / τ) (Finagle's peak EWMA).
/// </summary>
/// <remarks>Racing threads may lose an update. The next call corrects it.</remarks>
internal sealed class PeakEwma
{
    /// <summary>τ, the time constant with which the latency falls.</summary>
    public static readonly TimeSpan Decay = TimeSpan.FromSeconds(10);

    private double _milliseconds;
    private long _stamp;

    public double Milliseconds => Volatile.Read(ref _milliseconds);

    /// <param name="sample">The latency in milliseconds.</param>
    /// <param name="now">The timestamp.</param>
    /// <param name="ticksOfTau">τ in timestamp units.</param>
    public void Observe(double sample, long now, double ticksOfTau)
    {
        var cost = Volatile.Read(ref _milliseconds);
        var elapsed = Math.Max(0, now - Volatile.Read(ref _stamp));
        Volatile.Write(ref _stamp, now);
        if (sample < cost)
        {
            var weight = Math.Exp(-elapsed / ticksOfTau);
            sample = (cost * weight) + (sample * (1 - weight));
        }

        Volatile.Write(ref _milliseconds, sample);
    }

    /// <summary>The current cost. It also falls without new samples, so that the endpoint is tried again.</summary>
    public double Read(long now, double ticksOfTau)
    {
        var cost = Volatile.Read(ref _milliseconds);
        var elapsed = now - Volatile.Read(ref _stamp);
        return elapsed <= 0 || cost == 0 ? cost : cost * Math.Exp(-elapsed / ticksOfTau);
    }
}
