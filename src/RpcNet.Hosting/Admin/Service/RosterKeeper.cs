using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Threading;

namespace RpcNet.Hosting.Admin;

/// <summary>Runs the <see cref="AgentRoster"/> of a member that accepts agents, whether or not somebody watches.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class RosterKeeper(
    ClusterNode node,
    Lazy<WorkerRegistry> registry,
    Lazy<AgentDirectory> directory,
    AcceptedAgentsSetting accepted,
    Journal journal,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>An update is a pass over all agents. So it pauses this long for each, and their news collect.</summary>
    private static readonly TimeSpan s_pausePerAgent = TimeSpan.FromMilliseconds(0.25);

    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(2);

    /// <summary>The roster's times follow the calendar, which can be set.</summary>
    private static readonly TimeSpan s_longestSleep = TimeSpan.FromHours(1);

    /// <summary>Covers a member that is still starting.</summary>
    private static readonly TimeSpan s_answerTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly AgentRoster _roster = new(node.Local.Id.Value, accepted.Current);
    private readonly Signal _changed = new();
    private readonly BackgroundTasks _questions = new();
    private HashSet<NodeIdentity> _asked = [];
    private IReadOnlyList<AgentEndPoint> _known = [];

    public AwayList Away => _roster.Away;

    public void OnRefused(string agent, string reason)
    {
        lock (_gate)
        {
            var isNew = _roster.AddRefusal(agent, reason, accepted.Current);
            if (isNew)
            {
                journal.Add(AdminEventKind.AgentRefused, member: null, $"{node.Local.Name} refuses an agent: {reason}");
                _changed.Raise();
            }
        }
    }

    /// <exception cref="RpcFaultException">FailedPrecondition: the agent would be missing again at once.</exception>
    public void Forget(string agent)
    {
        if (accepted.Current.Keys.Contains(agent, StringComparer.OrdinalIgnoreCase))
        {
            throw new RpcFaultException(
                RpcStatusCode.FailedPrecondition,
                $"{node.Local.Name} expects {agent}. Remove that key from its setting RpcNet:AcceptedAgents:AllowedTags.");
        }

        lock (_gate)
        {
            _roster.Forget(agent);
            Update(directory.Value.View);
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        accepted.Changed += _changed.Raise;
        AgentMetrics.Add(_roster, node.Local.Id.Value, time);
        var following = FollowMembersAsync(stop);
        using var timer = time.CreateTimer(_ => _changed.Raise(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        try
        {
            while (true)
            {
                var changed = _changed.Next;
                AgentView view;
                lock (_gate)
                {
                    view = directory.Value.View;
                    Update(view);
                    timer.Change(FindSleep(), Timeout.InfiniteTimeSpan);
                }

                AskOtherHubs(stop);
                var pause = TimeSpan.FromTicks(Math.Min(s_pausePerAgent.Ticks * view.Agents.Count, s_longestPause.Ticks));
                await Task.Delay(pause, time, stop).ConfigureAwait(false);
                await Task.WhenAny(changed, view.Outdated).WaitAsync(stop).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The member's calls don't depend on the list.
            AdminLog.RosterFailed(logger, e);
        }
        finally
        {
            AgentMetrics.Remove(_roster);
            await Task.WhenAll(_questions.WhenDoneAsync(), following).ConfigureAwait(false);
        }
    }

    private async Task FollowMembersAsync(CancellationToken stop)
    {
        await foreach (var _ in node.SubscribeAsync(stop).ConfigureAwait(false))
        {
            _changed.Raise();
        }
    }

    private TimeSpan FindSleep() => _roster.NextUpdate - time.GetUtcNow() is { } left
        ? TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling(left.TotalMilliseconds), 1, s_longestSleep.TotalMilliseconds))
        : Timeout.InfiniteTimeSpan;

    private void Update(AgentView view)
    {
        var members = node.Members.Select(static m => m.Id.Value).ToHashSet();
        var connected = view.Agents.Select(a => AgentChanges.Describe(a, AgentChanges.FindRoute(a, members)))
            .Where(static a => a.Member is not null);
        var stopped = _known.Where(static a => a.HasStopped).Select(static a => a.Resolved.Id).ToHashSet();
        _known = view.Agents;
        _roster.HasQuorum = node.HasQuorum;
        var changes = _roster.Update(connected, stopped, accepted.Current, time.GetUtcNow());
        foreach (var group in changes.Where(c => Reports(c.Agent)).GroupBy(static c => c.Change, static c => c.Agent))
        {
            var isLost = group.Key == AgentChange.Lost;
            var text = EventTexts.Describe(group.Key, [.. group], node.Local.Name);
            journal.Add(isLost ? AdminEventKind.AgentMissing : AdminEventKind.Agent, member: null, text);
            if (isLost)
            {
                group.ToList().ForEach(agent => AgentLog.Missing(logger, agent.Name, agent.LastSeen));
            }
        }
    }

    /// <summary>All hubs see each change, and one reports it: the agent's own, or the first if that one has gone.</summary>
    private bool Reports(KnownAgent agent)
    {
        var hubs = node.Members.Where(static m => m is { AcceptsAgents: true, State: MemberState.Alive }).Select(static m => m.Id.Value);
        var isOrphan = agent.LastSeen is not null && !hubs.Contains(agent.Member);
        return node.Local.Id.Value == (isOrphan ? hubs.Min(StringComparer.Ordinal) : agent.Member);
    }

    private void AskOtherHubs(CancellationToken stop)
    {
        var hubs = registry.Value.Members.Where(static w => w.Member is { AcceptsAgents: true, IsLocal: false }).ToList();
        foreach (var hub in hubs.Where(hub => !_asked.Contains(hub.Identity)))
        {
            // The second question finds the agents whose return the other hub still hopes for.
            _questions.Add(AdoptAsync(hub, TimeSpan.Zero, stop));
            _questions.Add(AdoptAsync(hub, 2 * AgentEndPoint.ReturnTime, stop));
        }

        _asked = [.. hubs.Select(static hub => hub.Identity)];
    }

    private async Task AdoptAsync(Worker hub, TimeSpan delay, CancellationToken stop)
    {
        try
        {
            await Task.Delay(delay, time, stop).ConfigureAwait(false);
            using var use = registry.Value.Use(hub);
            var report = await use.CreateClient<IMemberService>()
                .WithCallOptions(new RpcCallOptions { Timeout = s_answerTimeout, WaitForReady = true })
                .ReportAsync(new ReportRequest { AwayVersion = 0 }, stop).ConfigureAwait(false);
            lock (_gate)
            {
                _roster.Adopt(report.Away?.Agents ?? []);
            }

            _changed.Raise();
        }
        catch (Exception e) when (e is RpcFaultException or OperationCanceledException or ObjectDisposedException)
        {
            // The other hubs know the same agents.
        }
    }
}
