using System.Globalization;
using RpcNet.Statistics;

namespace RpcNet.Hosting.Admin;

/// <summary>Finds the members at which a method takes much longer than at their peers, which are the others of their role.</summary>
/// <remarks>
/// Long jobs are few, and differ in size, so a high median alone can be chance. The Mann-Whitney test therefore has to agree. It
/// compares only ranks, and assumes nothing about how durations are distributed.
/// </remarks>
internal static class SlowMembers
{
    /// <summary>More than twice as slow, by one bucket of the histogram. Machines of different generations differ by less.</summary>
    private const double MinFactor = 2.25;

    /// <summary>In standard deviations. Chance reaches three in one of 700 comparisons.</summary>
    private const double MinScore = 3;

    /// <summary>A smaller difference is within what a busy thread pool or the network adds.</summary>
    private static readonly TimeSpan MinDifference = TimeSpan.FromMilliseconds(5);

    /// <summary>Returns a sentence for each slow method of a member, the slowest first.</summary>
    public static IEnumerable<string> Describe(ClusterView view) => (view.Traffic?.Methods ?? [])
        .Select(static row => row.WithoutRefusals())
        .OfType<MethodTraffic>()
        .Where(MostlySucceeds)
        .GroupBy(row => (row.Method, Role: FindRole(view, row.Member)))
        .SelectMany(static peers => FindSlow([.. peers]))
        .OrderByDescending(static slow => slow.Median / slow.Usual)
        .Select(slow => string.Create(
            CultureInfo.InvariantCulture,
            $"{view.GetName(slow.Row.Member)} is {slow.Median / slow.Usual:0} times slower than its peers: {slow.Row.Method} usually takes "
                + $"{Wording.Latency(slow.Median)} there, and {Wording.Latency(slow.Usual)} elsewhere"));

    private static string? FindRole(ClusterView view, string id) =>
        view.Members.TryGetValue(id, out var member) ? MemberConditions.RoleOf(member.Tags) : null;

    /// <summary>A member that fails at once would make healthy ones look slow.</summary>
    private static bool MostlySucceeds(MethodTraffic row)
    {
        var errors = row.Calls.Where(static c => c.Key.IsError() && c.Key != RpcStatusCode.DeadlineExceeded).Sum(static c => c.Value);
        return row.Durations.Values.Sum() > 2 * errors;
    }

    private static IEnumerable<(MethodTraffic Row, TimeSpan Median, TimeSpan Usual)> FindSlow(List<MethodTraffic> rows)
    {
        if (rows.Count < 2)
        {
            yield break;
        }

        var sorted = rows.Select(static r => (Row: r, Median: DurationHistogram.From(r.Durations).Percentile(0.5)!.Value))
            .OrderBy(static r => r.Median).ToList();
        var all = rows.SelectMany(static r => r.Durations).AggregateBy(static b => b.Key, 0L, static (sum, b) => sum + b.Value)
            .OrderBy(static b => b.Key).ToList();

        // For a member of the slower half, this is the median of the others.
        var usual = sorted[(sorted.Count - 1) / 2].Median;
        foreach (var (row, median) in sorted)
        {
            var isMuchSlower = median >= usual * MinFactor && median - usual >= MinDifference;
            if (isMuchSlower && Score(row.Durations, all) >= MinScore)
            {
                yield return (row, median, usual);
            }
        }
    }

    /// <summary>Returns z = (U − nm/2) / √(nm(n + m + 1)/12), where U counts the pairs in which the member's call took longer.</summary>
    /// <param name="all">The durations of the member and its peers, in ascending order.</param>
    private static double Score(Dictionary<int, long> own, List<KeyValuePair<int, long>> all)
    {
        double ownCalls = 0;
        double peerCalls = 0;
        double longerPairs = 0;
        foreach (var (bucket, calls) in all)
        {
            var mine = own.GetValueOrDefault(bucket);
            var theirs = calls - mine;
            longerPairs += mine * (peerCalls + (theirs / 2.0));
            ownCalls += mine;
            peerCalls += theirs;
        }

        var pairs = ownCalls * peerCalls;
        return (longerPairs - (pairs / 2)) / Math.Sqrt(pairs * (ownCalls + peerCalls + 1) / 12);
    }
}
