using System.Collections.Immutable;
using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>A cluster at one moment: the sum of a stream's messages, for those who display it.</summary>
internal sealed record ClusterView
{
    /// <summary>What is known before the first message.</summary>
    public static ClusterView Empty { get; } = new() { Last = new ClusterUpdate { Observer = "" } };

    /// <summary>The last message, with its time, the observer and new events.</summary>
    public required ClusterUpdate Last { get; init; }

    /// <summary>All members by their ids.</summary>
    public ImmutableDictionary<string, MemberInfo> Members { get; init; } = ImmutableDictionary<string, MemberInfo>.Empty;

    public ImmutableDictionary<string, AgentInfo> Agents { get; init; } = ImmutableDictionary<string, AgentInfo>.Empty;

    public List<KnownAgent> AwayAgents { get; init; } = [];

    public string? AgentProblem { get; init; }

    /// <summary>The recent calls; null until the members have reported them.</summary>
    public Traffic? Traffic { get; init; }

    private IntervalSums Intervals { get; init; } = IntervalSums.None;

    /// <summary>Returns a member's label, or its id if there's no label or no such member.</summary>
    public string GetName(string id) => Members.GetValueOrDefault(id)?.Name ?? id;

    /// <summary>Returns the cluster after a message.</summary>
    public ClusterView Apply(ClusterUpdate update)
    {
        var members = Members.RemoveRange(update.Removed).SetItems(update.Members.Select(static m => KeyValuePair.Create(m.Id, m)));
        var agents = update.Agents ?? new([], [], AgentProblem);
        var intervals = Intervals;
        if (update.Traffic is { } traffic)
        {
            intervals = intervals.Add(
                update.Time, traffic, id => members.GetValueOrDefault(id) is { State: not MemberState.Failed, Problem: null });
            update = update with { Traffic = intervals.ToWindows(update.Time, traffic) };
        }

        return new()
        {
            Intervals = intervals,
            Last = update,
            Members = members,
            Agents = Agents.RemoveRange(agents.Removed).SetItems(agents.Changed.Select(static a => KeyValuePair.Create(a.Id, a))),
            AwayAgents = agents.Away ?? AwayAgents,
            AgentProblem = agents.Problem,
            Traffic = update.Traffic ?? Traffic,
        };
    }
}
