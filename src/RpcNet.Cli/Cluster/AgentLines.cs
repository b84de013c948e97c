using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary>What <c>rpcnet members</c> prints about agents.</summary>
internal static class AgentLines
{
    public static IEnumerable<AgentInfo> Sort(ClusterView view) =>
        view.Agents.Values.OrderBy(static a => a.Member is not null).ThenBy(static a => a.Id, StringComparer.Ordinal);

    /// <summary>The count comes before the table, because a terminal shows only the first lines.</summary>
    public static IEnumerable<string> Describe(ClusterView view, int width)
    {
        var table = new Table("AGENT", "STATE", "SINCE", "MEMBER", "ADDRESS", "CERTIFICATE", "TAGS");
        var away = view.AwayAgents.ToLookup(static a => a.IsMissing);
        var awayNames = view.AwayAgents.Select(static a => a.Name).ToHashSet();
        var present = Sort(view).Where(a => !awayNames.Contains(a.Name)).ToList();
        away[true].ToList().ForEach(AddAway);
        foreach (var a in present)
        {
            table.Add(a.Name, a.State, Age(a.Since), NameOf(a.Member), a.Address, Expiry(a.CertificateExpires), Words.Tags(a.Tags));
        }

        away[false].ToList().ForEach(AddAway);
        var total = present.Count + view.AwayAgents.Count;
        var counts = view.AwayAgents.CountBy(static a => a.State).Select(static c => $", {c.Value} {c.Key}");
        var hubs = view.Members.Values.Where(static m => m is { AcceptsAgents: true, State: not MemberState.Failed });
        var names = Wording.List(hubs.Select(static m => m.Name).Order(StringComparer.Ordinal));
        var agents = Wording.Count(total, "agent") + string.Concat(counts);
        var count = names.Length == 0 ? null : $"{agents}. Members that accept agents: {names}";
        string?[] lines = [count, DescribeProblem(view), .. total == 0 ? [] : table.ToLines(width).Prepend("")];
        return lines.OfType<string>();

        void AddAway(KnownAgent a) => table.Add(
            a.Name, a.IsMissing ? "MISSING" : a.State, Age(a.LastSeen), NameOf(a.Member), a.Address,
            Expiry(a.CertificateExpires), Words.Tags(a.Tags ?? []));

        string NameOf(string? member) => view.GetName(member ?? "");

        string? Age(DateTimeOffset? since) => since is null ? null : Words.For(view.Last.Time - since.Value);

        string? Expiry(DateTimeOffset? end) => end is null ? null : Wording.Expiry(end.Value - view.Last.Time);
    }

    /// <summary>The changes. Their JSON has no "id" or "state" at the top, so that no program takes an agent for a member.</summary>
    public static IEnumerable<(string Text, object Json)> Compare(ClusterView before, ClusterView view)
    {
        foreach (var a in Sort(view).Where(a => before.Agents.GetValueOrDefault(a.Id) != a))
        {
            yield return ($"agent {a.Name} is {a.State}{(a.Member is null ? "" : $" to {view.GetName(a.Member)}")}", new { Agent = a });
        }

        foreach (var a in before.Agents.Values.Where(a => !view.Agents.ContainsKey(a.Id)))
        {
            yield return ($"agent {a.Name} is gone", new { Agent = new { a.Id, a.Name, State = "gone" } });
        }

        foreach (var a in view.AwayAgents.ExceptBy(before.AwayAgents.Select(static a => (a.Name, a.State)), static a => (a.Name, a.State)))
        {
            yield return ($"agent {a.Name} is {a.State}", new { AwayAgent = Json.Of(a) });
        }

        if (view.AgentProblem != before.AgentProblem)
        {
            yield return (DescribeProblem(view) ?? "All agents are listed", new { AgentProblem = view.AgentProblem ?? "" });
        }
    }

    private static string? DescribeProblem(ClusterView view) => view.AgentProblem is { } why ? $"Agents may be missing: {why}" : null;
}
