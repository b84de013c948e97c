using System.Numerics;

namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>
/// Counts durations in log-linear buckets: 64 for each power of two, so that a percentile is off by at most 0.8 %.
/// Recording allocates nothing; threads share four shards for each processor.
/// </summary>
internal sealed class LatencyHistogram
{
    private const int SubBucketBits = 6;
    private const int SubBuckets = 1 << SubBucketBits;
    private const int MaxExponent = 40;

    private static readonly int Shards = (int)BitOperations.RoundUpToPowerOf2(4 * (uint)Environment.ProcessorCount);

    private readonly long[][] _shards = [.. Enumerable.Range(0, Shards).Select(static _ => new long[(MaxExponent - SubBucketBits + 2) * SubBuckets])];

    public long Count => _shards.Sum(static shard => shard.Sum());

    public void Record(long nanoseconds) =>
        Interlocked.Increment(ref _shards[Environment.CurrentManagedThreadId & (Shards - 1)][Index(nanoseconds)]);

    /// <summary>The duration in µs that the given share of recorded ones does not exceed; 0 when nothing was recorded.</summary>
    public double PercentileMicroseconds(double share)
    {
        var total = Count;
        if (total == 0)
        {
            return 0;
        }

        var rank = Math.Max(1, (long)Math.Ceiling(total * share));
        var seen = 0L;
        for (var i = 0; i < _shards[0].Length; i++)
        {
            foreach (var shard in _shards)
            {
                seen += shard[i];
            }

            if (seen >= rank)
            {
                return MiddleOf(i) / 1000;
            }
        }

        throw new InvalidOperationException("A histogram lost counts.");
    }

    public double PercentAbove(long nanoseconds) =>
        100.0 * _shards.Sum(shard => shard.Skip(Index(nanoseconds) + 1).Sum()) / Math.Max(1, Count);

    private static int Index(long nanoseconds)
    {
        var value = Math.Clamp(nanoseconds, 0, (1L << (MaxExponent + 1)) - 1);
        if (value < SubBuckets)
        {
            return (int)value;
        }

        var shift = BitOperations.Log2((ulong)value) - SubBucketBits;
        return ((shift + 1) << SubBucketBits) + (int)((value >> shift) - SubBuckets);
    }

    private static double MiddleOf(int index)
    {
        if (index < SubBuckets)
        {
            return index;
        }

        var shift = (index >> SubBucketBits) - 1;
        var lowest = (long)((index & (SubBuckets - 1)) + SubBuckets) << shift;
        return lowest + ((1L << shift) / 2.0);
    }
}
