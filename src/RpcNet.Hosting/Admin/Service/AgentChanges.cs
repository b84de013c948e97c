using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Diagnostics;

namespace RpcNet.Hosting.Admin;

/// <summary>Finds what is new about the agents for one watcher.</summary>
internal sealed class AgentChanges(AgentDirectory directory, ClusterNode node)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    private Dictionary<string, AgentRoute?>? _sent;
    private List<KnownAgent> _sentAway = [];
    private string? _problem;

    /// <summary>Returns null if nothing has changed. The first call waits briefly for the members to list their agents.</summary>
    public async Task<AgentUpdate?> NextAsync(ClusterObserver.Round round, CancellationToken cancellationToken)
    {
        var hasHubs = node.Members.Any(static m => m.AcceptsAgents);
        var patience = Task.Delay(_sent is null && hasHubs ? s_patience : TimeSpan.Zero, directory.Time, cancellationToken);
        var view = directory.View;
        while (!view.IsComplete && !patience.IsCompleted)
        {
            await Task.WhenAny(view.Outdated, patience).ConfigureAwait(false);
            view = directory.View;
        }

        var members = node.Members.Select(static m => m.Id.Value).ToHashSet();

        // A route can change at any time, so each is read once.
        var routes = view.Agents.ToDictionary(static a => a.Resolved.Id, a => FindRoute(a, members));
        var changed = routes.Where(r => _sent?.Contains(r) != true).Select(static r => r.Key).ToHashSet();
        var update = new AgentUpdate(
            [.. view.Agents.Where(a => changed.Contains(a.Resolved.Id)).Select(a => Describe(a, routes[a.Resolved.Id]))],
            [.. _sent?.Keys.Except(routes.Keys) ?? []],
            hasHubs ? view.Problem ?? (view.IsComplete ? null : "a member hasn't listed its agents yet") : null);
        var away = FindAway(round, [.. routes.Values.Select(static r => r?.Record.Name).OfType<string>()]);
        if (!away.SequenceEqual(_sentAway))
        {
            update = update with { Away = away };
            _sentAway = away;
        }

        var isNew = changed.Count + update.Removed.Count > 0 || update.Away is not null || update.Problem != _problem;
        _sent = routes;
        _problem = update.Problem;
        return isNew ? update : null;
    }

    /// <summary>Returns null if the agent is silent, or its member has failed.</summary>
    public static AgentRoute? FindRoute(AgentEndPoint agent, HashSet<string> members) =>
        agent.AnsweringRoute is { } route && members.Contains(route.Hub) ? route : null;

    public static AgentInfo Describe(AgentEndPoint agent, AgentRoute? route) => new(
        agent.Resolved.Id, agent.Resolved.Name!, route?.Hub, route is null ? null : PeerAddress.Format(route.Record.Address),
        route?.Record.Since, agent.Resolved.Tags.Where(static t => t.Key != AgentRecord.NameTag).ToDictionary())
    {
        CertificateExpires = route?.Record.Certificate?.NotAfter,
        RenewBy = route?.Record.Certificate?.RenewBy,
    };

    /// <summary>Joins the lists of all hubs. A hub may have its own AllowedTags, or be a moment behind.</summary>
    private static List<KnownAgent> FindAway(ClusterObserver.Round round, HashSet<string> connected) =>
    [
        .. round.Members.Where(static m => m.Info.State != MemberState.Failed)
            .SelectMany(static m => m.Last?.Report.Away?.Agents ?? [])
            .Where(a => !connected.Contains(a.Name))
            .GroupBy(static a => a.Name, static (_, all) => all.MaxBy(static a => (a.IsMissing, a.Refusal is not null, a.LastSeen))!)
            .OrderByDescending(static a => a.IsMissing).ThenBy(static a => a.Name, StringComparer.Ordinal),
    ];
}
