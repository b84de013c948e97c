using System.Runtime.CompilerServices;
using RpcNet.Resolvers;

namespace RpcNet.Cluster.Agents;

/// <summary>Finds the agents with certain tags. It reports no loads, because an agent could lie about its own.</summary>
internal sealed class AgentResolver(AgentDirectory directory, TagExpression tags) : IRpcResolver, IExplainingResolver
{
    /// <summary>Each list costs a pass over all agents, so changes are collected.</summary>
    private static readonly TimeSpan s_spacing = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the first calls wait for a slow hub if other hubs have agents for them.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    public bool Selects(AgentRecord agent) => tags.Matches(agent.FreezeTags());

    public string ExplainEmptyList() => directory.View switch
    {
        { Problem: { } problem } => problem,
        { IsComplete: false } => "the members haven't listed their agents yet",
        { Agents: [] } => "no agent is connected",
        { Agents: var all } => $"no agent has these tags. There are {string.Join(", ", all.Take(5).Select(Describe))}"
            + (all.Count > 5 ? $" and {all.Count - 5} more" : ""),
    };

    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var patience = Task.Delay(s_patience, directory.Time, cancellationToken);
        List<ResolvedEndpoint>? last = null;
        while (true)
        {
            var view = directory.View;
            var isPatient = last is null && !patience.IsCompleted;
            List<ResolvedEndpoint> found = [.. view.Agents.Select(static a => a.Resolved).Where(a => tags.Matches(a.Tags))];
            if (last is null ? view.IsComplete || (!isPatient && found.Count > 0) : !last.SequenceEqual(found))
            {
                last = found;
                yield return found;
            }

            await Task.Delay(last is null ? TimeSpan.Zero : s_spacing, directory.Time, cancellationToken).ConfigureAwait(false);
            var news = isPatient ? Task.WhenAny(view.Outdated, patience) : view.Outdated;
            await news.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private static string Describe(AgentEndPoint agent)
    {
        var all = agent.Resolved.Tags.OrderBy(static t => t.Key != AgentRecord.NameTag).Select(static t => $"{t.Key}={t.Value}");
        return $"({RpcText.ToPrintable(string.Join(", ", all))})";
    }
}
