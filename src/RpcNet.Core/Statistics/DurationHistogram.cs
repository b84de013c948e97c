namespace RpcNet.Statistics;

/// <summary>Counts durations in buckets that grow by a fixed factor, from 1 µs up. All members may be called concurrently.</summary>
/// <param name="bucketsPerOctave">The default is a step of 19 %. Members send their counts in these buckets, so it can't change.</param>
internal sealed class DurationHistogram(int bucketsPerOctave = DurationHistogram.DefaultBucketsPerOctave)
{
    public const int DefaultBuckets = (Octaves * DefaultBucketsPerOctave) + 1;

    private const int DefaultBucketsPerOctave = 4;

    /// <summary>The last bucket begins at 2⁴⁰ µs, 13 days.</summary>
    private const int Octaves = 40;

    private readonly long[] _counts = new long[(Octaves * bucketsPerOctave) + 1];

    public long Count => _counts.Sum();

    /// <summary>The counts that aren't zero, by bucket.</summary>
    public IEnumerable<KeyValuePair<int, long>> Buckets =>
        _counts.Select(static (count, bucket) => KeyValuePair.Create(bucket, count)).Where(static b => b.Value > 0);

    /// <summary>Adds up the <see cref="Buckets"/> of histograms that have the default step.</summary>
    public static DurationHistogram From(IEnumerable<KeyValuePair<int, long>> buckets)
    {
        var sum = new DurationHistogram();
        sum.Add(buckets);
        return sum;
    }

    public static int BucketOf(TimeSpan duration, int bucketsPerOctave = DefaultBucketsPerOctave) =>
        (int)(Math.Min(Math.Log2(Math.Max(1, duration.TotalMicroseconds)), Octaves) * bucketsPerOctave);

    public void Add(TimeSpan duration) => Add(BucketOf(duration, bucketsPerOctave), count: 1);

    /// <summary>Adds the <see cref="Buckets"/> of a histogram that has the same step.</summary>
    public void Add(IEnumerable<KeyValuePair<int, long>> buckets)
    {
        foreach (var (bucket, count) in buckets.Where(static b => b.Value > 0))
        {
            Add(bucket, count);
        }
    }

    /// <summary>Halves all counts, so that old durations lose weight.</summary>
    public void Halve()
    {
        for (var i = 0; i < _counts.Length; i++)
        {
            Interlocked.Add(ref _counts[i], -((_counts[i] + 1) / 2));
        }
    }

    /// <summary>Returns the duration that a share of the calls didn't exceed, as the upper bound of its bucket; null without calls.</summary>
    /// <param name="share">0.5 for the median, 0.99 for the 99th percentile.</param>
    public TimeSpan? Percentile(double share)
    {
        var wanted = Math.Max(1, share * Count);
        var seen = 0L;
        for (var bucket = 0; bucket < _counts.Length; bucket++)
        {
            seen += _counts[bucket];
            if (seen >= wanted)
            {
                return TimeSpan.FromMicroseconds(Math.Pow(2, (bucket + 1.0) / bucketsPerOctave));
            }
        }

        return null;
    }

    private void Add(int bucket, long count) => Interlocked.Add(ref _counts[Math.Clamp(bucket, 0, _counts.Length - 1)], count);
}
