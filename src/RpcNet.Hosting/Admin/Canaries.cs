using System.Globalization;
using RpcNet.Cluster;
using RpcNet.Input;

namespace RpcNet.Hosting.Admin;

/// <summary>Compares the recent calls of canaries with those of their stable peers.</summary>
internal static class Canaries
{
    /// <summary>Returns both sides of each role that has a canary.</summary>
    public static List<CanarySide> Describe(ClusterView view)
    {
        var served = (view.Traffic?.Methods ?? []).ToLookup(static row => row.Member, StringComparer.Ordinal);
        var sides = FindSides(view.Members.Values).ToList();
        var pairs = sides.ToLookup(static side => side.Pair, StringComparer.Ordinal);
        return sides.ConvertAll(side => new CanarySide(side.Name, side.Wanted, side.Ids.Count, Sum([side]), Sum(pairs[side.Pair])));

        CallTotals Sum(IEnumerable<Side> some) => new(some.SelectMany(static side => side.Ids).SelectMany(id => served[id]));
    }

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

    private sealed record Side(string Pair, string Name, string? Wanted, HashSet<string> Ids);
}
