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
        var table = new Table("AGENT", "STATE", "SINCE", "MEMBER", "ADDRESS", "TAGS");
        foreach (var a in Sort(view))
        {
            var age = a.Since is { } since ? Words.For(view.Last.Time - since) : null;
            table.Add(a.Name, a.State, age, view.GetName(a.Member ?? ""), a.Address, Words.Tags(a.Tags));
        }

        var hubs = view.Members.Values.Where(static m => m is { AcceptsAgents: true, State: not MemberState.Failed });
        var names = Wording.List(hubs.Select(static m => m.Name).Order(StringComparer.Ordinal));
        var count = names.Length == 0 ? null : $"{Wording.Count(view.Agents.Count, "agent")}. Members that accept agents: {names}";
        string?[] lines = [count, DescribeProblem(view), .. view.Agents.IsEmpty ? [] : table.ToLines(width).Prepend("")];
        return lines.OfType<string>();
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

        if (view.AgentProblem != before.AgentProblem)
        {
            yield return (DescribeProblem(view) ?? "All agents are listed", new { AgentProblem = view.AgentProblem ?? "" });
        }
    }

    private static string? DescribeProblem(ClusterView view) => view.AgentProblem is { } why ? $"Agents may be missing: {why}" : null;
}
