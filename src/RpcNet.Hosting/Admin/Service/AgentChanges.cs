using RpcNet.Cluster;
using RpcNet.Cluster.Agents;

namespace RpcNet.Hosting.Admin;

/// <summary>Finds what is new about the agents for one watcher.</summary>
internal sealed class AgentChanges(AgentDirectory directory, ClusterNode node)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    private Dictionary<string, AgentRoute?>? _sent;
    private string? _problem;

    /// <summary>Returns null if nothing has changed. The first call waits briefly for the members to list their agents.</summary>
    public async Task<AgentUpdate?> NextAsync(CancellationToken cancellationToken)
    {
        var hasHubs = node.Members.Any(static m => m.AcceptsAgents);
        var patience = Task.Delay(_sent is null && hasHubs ? s_patience : TimeSpan.Zero, directory.Time, cancellationToken);
        var view = directory.View;
        while (!view.IsComplete && !patience.IsCompleted)
        {
            await Task.WhenAny(view.Outdated, patience).ConfigureAwait(false);
            view = directory.View;
        }

        // A route can change at any time, so each is read once.
        var routes = view.Agents.ToDictionary(static a => a.Resolved.Id, static a => a.AnsweringRoute);
        var changed = routes.Where(r => _sent?.Contains(r) != true).Select(static r => r.Key).ToHashSet();
        var update = new AgentUpdate(
            [.. view.Agents.Where(a => changed.Contains(a.Resolved.Id)).Select(a => Describe(a, routes[a.Resolved.Id]))],
            [.. _sent?.Keys.Except(routes.Keys) ?? []],
            hasHubs ? view.Problem ?? (view.IsComplete ? null : "a member hasn't listed its agents yet") : null);
        var isNew = changed.Count + update.Removed.Count > 0 || update.Problem != _problem;
        _sent = routes;
        _problem = update.Problem;
        return isNew ? update : null;
    }

    private static AgentInfo Describe(AgentEndPoint agent, AgentRoute? route) => new(
        agent.Resolved.Id, agent.Resolved.Name!, route?.Hub, route?.Record.Address.ToString(), route?.Record.Since,
        agent.Resolved.Tags.Where(static t => t.Key != AgentRecord.NameTag).ToDictionary());
}
