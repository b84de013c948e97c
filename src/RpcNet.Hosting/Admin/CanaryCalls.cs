using System.Collections.Immutable;
using System.Globalization;
using RpcNet.Cluster;
using RpcNet.Input;

namespace RpcNet.Hosting.Admin;

/// <summary>The calls that canaries and their stable peers have served in the last minute. A second has too few to compare.</summary>
internal sealed class CanaryCalls(ImmutableList<(DateTimeOffset Time, MethodTraffic Calls)> intervals)
{
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);

    public static CanaryCalls None { get; } = new([]);

    /// <summary>Adds the calls of an interval.</summary>
    public CanaryCalls Add(DateTimeOffset now, IEnumerable<MemberInfo> members, List<MethodTraffic> served) => new(intervals
        .RemoveAll(i => (now - i.Time).Duration() >= Retention)
        .AddRange(FindSides(members).Select(side => (now, Sum(side, served.FindAll(row => side.Ids.Contains(row.Member)))))));

    /// <summary>Returns both sides of each role that has a canary.</summary>
    public List<CanarySide> Describe(IEnumerable<MemberInfo> members) => [.. FindSides(members).Select(side =>
    {
        var both = intervals.Select(static i => i.Calls).Where(c => c.Target == side.Pair).ToList();
        return new CanarySide(side.Name, side.Wanted, side.Ids.Count, new(both.Where(c => c.Member == side.Name)), new(both));
    })];

    private static IEnumerable<Side> FindSides(IEnumerable<MemberInfo> members)
    {
        var rules = members.Select(static m => m.Canary).OfType<CanaryInfo>().GroupBy(static c => c.Tags);
        foreach (var rule in rules.OrderBy(static r => r.Key, StringComparer.Ordinal))
        {
            var tags = TagExpression.TryParse(rule.Key, out var parsed, out _) ? parsed : null;
            var percents = rule.Select(static c => c.Percent).Distinct().Order()
                .Select(static p => p.ToString(CultureInfo.InvariantCulture));
            var wanted = $"{string.Join(" or ", percents)} %";
            var roles = members.GroupBy(static m => MemberConditions.RoleOf(m.Tags)).Where(r => r.Any(IsCanary)).ToList();
            if (roles.Count == 0)
            {
                yield return new Side(rule.Key, $"{rule.Key} (no member)", wanted, []);
            }

            foreach (var role in roles.OrderBy(static r => r.Key, StringComparer.Ordinal))
            {
                var prefix = role.Key is null ? "" : $"{role.Key}: ";
                var ids = role.Where(static m => m.State != MemberState.Failed).ToLookup(IsCanary, static m => m.Id);
                yield return new Side(prefix + rule.Key, prefix + rule.Key, wanted, [.. ids[true]]);
                yield return new Side(prefix + rule.Key, $"{prefix}stable", Wanted: null, [.. ids[false]]);
            }

            bool IsCanary(MemberInfo member) => tags?.Matches(TagText.Freeze(member.Tags)) == true;
        }
    }

    /// <summary>With an interval of one second, the rates of <see cref="CallTotals"/> are counts.</summary>
    private static MethodTraffic Sum(Side side, List<MethodTraffic> rows) => new()
    {
        Target = side.Pair,
        Member = side.Name,
        Method = "",
        Interval = TimeSpan.FromSeconds(1),
        Calls = Sum(rows.SelectMany(static r => r.Calls)),
        CancelledByServer = rows.Sum(static r => r.CancelledByServer),
        Durations = Sum(rows.SelectMany(static r => r.Durations)),
    };

    private static Dictionary<TKey, long> Sum<TKey>(IEnumerable<KeyValuePair<TKey, long>> counts)
        where TKey : notnull => counts.AggregateBy(static c => c.Key, 0L, static (sum, c) => sum + c.Value).ToDictionary();

    private sealed record Side(string Pair, string Name, string? Wanted, HashSet<string> Ids);
}
