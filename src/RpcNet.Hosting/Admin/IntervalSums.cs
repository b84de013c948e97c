using System.Collections.Immutable;
using RpcNet.Statistics;

namespace RpcNet.Hosting.Admin;

/// <summary>
/// Adds up the last minute of the rows that cover only the time since the previous message, as those of 0.6 do. During an upgrade,
/// they can then be compared with the windows of newer members.
/// </summary>
/// <param name="Since">The time of the first message with calls; null before it.</param>
internal sealed record IntervalSums(DateTimeOffset? Since, ImmutableList<(DateTimeOffset Time, MethodTraffic Row)> Rows)
{
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);

    public static IntervalSums None { get; } = new(Since: null, []);

    /// <param name="isLive">Whether the member with this id still reports its calls.</param>
    public IntervalSums Add(DateTimeOffset now, Traffic traffic, Func<string, bool> isLive) => new(
        Since ?? now,
        Rows.RemoveAll(r => (now - r.Time).Duration() >= Retention || !isLive(r.Row.Member))
            .AddRange(traffic.Methods.Concat(traffic.Callers).Where(static row => !row.IsWindow).Select(row => (now, row))));

    /// <summary>Replaces the intervals of the message that was added last with their sums.</summary>
    public Traffic ToWindows(DateTimeOffset now, Traffic traffic)
    {
        if (Rows.IsEmpty)
        {
            return traffic;
        }

        var sums = Rows.GroupBy(static r => (r.Row.Member, r.Row.Target, r.Row.Method)).Select(rows => Sum(now, [.. rows]))
            .Where(static row => row.HasCalls).ToLookup(static row => row.Target is null);
        return traffic with
        {
            Methods = [.. traffic.Methods.Where(static row => row.IsWindow), .. sums[true]],
            Callers = [.. traffic.Callers.Where(static row => row.IsWindow), .. sums[false]],
        };
    }

    private static Dictionary<TKey, long> Sum<TKey>(IEnumerable<KeyValuePair<TKey, long>> counts)
        where TKey : notnull => counts.AggregateBy(static c => c.Key, 0L, static (sum, c) => sum + c.Value).ToDictionary();

    private static AlarmInfo? FindAlarm(DateTimeOffset now, List<(DateTimeOffset Time, MethodTraffic Row)> rows)
    {
        var last = rows.FindLastIndex(static r => r.Row.Calls.Keys.Any(CallStatuses.NeedsAction));
        if (last < 0)
        {
            return null;
        }

        var hasRecovered = rows.Skip(last + 1).Any(static r => r.Row.Calls.ContainsKey(RpcStatusCode.Ok));
        return new AlarmInfo(rows[last].Row.Calls.Keys.First(CallStatuses.NeedsAction), now - rows[last].Time, hasRecovered);
    }

    private MethodTraffic Sum(DateTimeOffset now, List<(DateTimeOffset Time, MethodTraffic Row)> rows)
    {
        var watched = Math.Min((now - Since.GetValueOrDefault()).Ticks, Retention.Ticks);
        var (time, last) = rows[^1];
        return last with
        {
            IsWindow = true,
            Interval = TimeSpan.FromTicks(Math.Max(watched, rows.Sum(static r => r.Row.Interval.Ticks))),
            Calls = Sum(rows.SelectMany(static r => r.Row.Calls)),
            Durations = Sum(rows.SelectMany(static r => r.Row.Durations)),
            Refused = rows.Sum(static r => r.Row.Refused),
            Refusals = null,
            CancelledByServer = rows.Sum(static r => r.Row.CancelledByServer),
            Running = time == now ? last.Running : 0,
            Waiting = time == now ? last.Waiting : 0,
            Alarm = FindAlarm(now, rows),
        };
    }
}
