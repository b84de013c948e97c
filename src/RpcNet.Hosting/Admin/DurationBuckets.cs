namespace RpcNet.Hosting.Admin;

/// <summary>
/// Counts durations in buckets of a quarter of an octave (a step of 19 %) from 1 µs up. Counts of several members or intervals can be added.
/// </summary>
internal static class DurationBuckets
{
    /// <summary>The last one begins at 2⁴⁰ µs, 13 days.</summary>
    public const int Count = (40 * PerOctave) + 1;

    private const int PerOctave = 4;

    public static int BucketOf(TimeSpan duration) =>
        Math.Min((int)(Math.Log2(Math.Max(1, duration.TotalMicroseconds)) * PerOctave), Count - 1);

    /// <summary>The duration that a share of the calls didn't exceed; null without calls.</summary>
    /// <param name="counts">Calls by bucket.</param>
    /// <param name="share">0.5 for the median, 0.99 for the 99th percentile.</param>
    public static TimeSpan? Percentile(IEnumerable<KeyValuePair<int, long>> counts, double share)
    {
        var sorted = counts.Where(static c => c.Value > 0).GroupBy(static c => c.Key, static c => c.Value).OrderBy(static g => g.Key)
            .Select(static g => (Bucket: g.Key, Calls: g.Sum())).ToList();
        var wanted = share * sorted.Sum(static c => c.Calls);
        var seen = 0L;
        foreach (var (bucket, calls) in sorted)
        {
            seen += calls;
            if (seen >= wanted)
            {
                return TimeSpan.FromMicroseconds(Math.Pow(2, (bucket + 1.0) / PerOctave));
            }
        }

        return null;
    }
}
