using RpcNet.Statistics;

namespace RpcNet.Client.Internal;

/// <summary>The recent latencies of one method. All members may be called concurrently.</summary>
internal sealed class RecentLatencies
{
    /// <summary>Old latencies lose half of their weight after so many calls.</summary>
    private const int HalveEvery = 2048;

    private const int MinSamples = 100;

    /// <summary>A percentile is computed again after so many calls, because each hedged call asks for it.</summary>
    private const int RefreshAfter = 64;

    private readonly DurationHistogram _histogram = new();
    private long _samples;
    private long _refreshAt = MinSamples;
    private long _cachedTicks;

    public void Add(TimeSpan latency)
    {
        _histogram.Add(latency);
        if (Interlocked.Increment(ref _samples) % HalveEvery == 0)
        {
            _histogram.Halve();
        }
    }

    /// <summary>The upper bound of the percentile's bucket; null until there are 100 samples.</summary>
    public TimeSpan? Percentile(double share)
    {
        var samples = Volatile.Read(ref _samples);
        if (samples >= Volatile.Read(ref _refreshAt) && _histogram.Percentile(share) is { } latency)
        {
            Volatile.Write(ref _cachedTicks, latency.Ticks);
            Volatile.Write(ref _refreshAt, samples + RefreshAfter);
        }

        var ticks = Volatile.Read(ref _cachedTicks);
        return ticks == 0 ? null : TimeSpan.FromTicks(ticks);
    }
}
