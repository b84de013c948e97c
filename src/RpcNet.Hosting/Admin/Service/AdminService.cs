using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Diagnostics;
using RpcNet.Server;

namespace RpcNet.Hosting.Admin;

/// <summary>Answers for the whole cluster, with what the observer gathers, and passes actions on to the member that they concern.</summary>
internal sealed class AdminService(
    ClusterNode node,
    Lazy<WorkerRegistry> registry,
    ClusterObserver observer,
    Func<AgentChanges> watchAgents,
    MemberService local,
    Journal journal,
    IRpcContextAccessor calls,
    string? environment,
    ILoggerFactory loggers,
    TimeProvider time) : IAdminService
{
    private static readonly TimeSpan ActionTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    private readonly ILogger _logger = SafeLogger.Create(loggers, AdminLog.Category);
    private CancellationToken _drainStarted;

    /// <summary>Ends the watchers' streams when the server drains.</summary>
    public void Attach(RpcServer server) => _drainStarted = server.DrainStarted;

    public async IAsyncEnumerable<ClusterUpdate> WatchAsync(WatchRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var changes = new Changes(request);
        var agents = request.Agents ? watchAgents() : null;
        await foreach (var round in FollowAsync(request, cancellationToken).ConfigureAwait(false))
        {
            var header = new ClusterUpdate
            {
                Agents = agents is null ? null : await agents.NextAsync(round, cancellationToken).ConfigureAwait(false),
                Time = time.GetUtcNow(),
                Observer = node.Local.Id.Value,
                HasQuorum = node.HasQuorum,
                Cluster = node.ClusterName,
                Environment = environment,
                EventsSince = round.EventsSince,
                FormerRoles = journal.History.FindFormerRoles(time.GetUtcNow() - Journal.Retention),
            };
            if (changes.Next(round, journal, header) is { } update)
            {
                yield return update;
            }
        }
    }

    public ValueTask<ActionResult> DrainAsync(ActionRequest request, CancellationToken cancellationToken) =>
        ApplyAsync(request.Member, new MemberAction { Kind = MemberActionKind.Drain, By = DescribeCaller(request.OnBehalfOf) }, cancellationToken);

    public ValueTask<ActionResult> ResumeAsync(ActionRequest request, CancellationToken cancellationToken) =>
        ApplyAsync(request.Member, new MemberAction { Kind = MemberActionKind.Resume, By = DescribeCaller(request.OnBehalfOf) }, cancellationToken);

    public async ValueTask<ActionResult> EvictAsync(ActionRequest request, CancellationToken cancellationToken)
    {
        var by = DescribeCaller(request.OnBehalfOf);
        var (member, agent) = await FindAsync(request.Member, cancellationToken).ConfigureAwait(false);
        if (member is null)
        {
            return await ForgetAsync(agent!.Name, by, cancellationToken).ConfigureAwait(false);
        }

        if (member.State != MemberState.Failed)
        {
            return await ApplyAsync(member.Id.Value, new MemberAction { Kind = MemberActionKind.Evict, By = by }, cancellationToken).ConfigureAwait(false);
        }

        bool isRemoved;
        try
        {
            isRemoved = await node.RemoveFailedAsync(member.Id, cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            throw new RpcFaultException(RpcStatusCode.Aborted, $"{member.Name} has just come back. Evict it again if it should stop.");
        }

        var text = isRemoved ? $"{member.Name} had failed, and all members forget it" : $"{member.Name} was forgotten already";
        AdminLog.Applied(_logger, text, by);
        journal.Add(AdminEventKind.Action, member.Id, $"The failed member {member.Name} was removed by {by}");
        return new ActionResult { Member = member.Id.Value, Text = text };
    }

    public ValueTask<ActionResult> SetTagsAsync(TagsRequest request, CancellationToken cancellationToken) => ApplyAsync(
        request.Member,
        new MemberAction { Kind = MemberActionKind.SetTags, By = DescribeCaller(request.OnBehalfOf), SetTags = request.Set, RemoveTags = request.Remove },
        cancellationToken);

    public ValueTask<ActionResult> CancelAsync(CancelRequest request, CancellationToken cancellationToken) => ApplyAsync(
        request.Member,
        new MemberAction { Kind = MemberActionKind.CancelCall, By = DescribeCaller(request.OnBehalfOf), Call = request.Call },
        cancellationToken);

    /// <summary>Returns rounds in the watcher's interval until it or the server stops.</summary>
    private async IAsyncEnumerable<ClusterObserver.Round> FollowAsync(WatchRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _drainStarted);
        var watch = await observer.StartAsync(request, ended.Token).ConfigureAwait(false);
        await using var watching = watch.ConfigureAwait(false);
        var interval = request.Interval < MaxInterval ? request.Interval : MaxInterval;
        while (true)
        {
            var at = time.GetTimestamp();
            yield return watch.Round;
            if (!request.Follow)
            {
                yield break;
            }

            try
            {
                // Rounds are a second apart, not exactly.
                do
                {
                    await watch.NextAsync(ended.Token).ConfigureAwait(false);
                }
                while (time.GetElapsedTime(at) < interval * 0.8);
            }
            catch (OperationCanceledException) when (_drainStarted.IsCancellationRequested)
            {
                yield break;
            }
        }
    }

    private static RpcFaultException CreateAgentFault(string agent) => new(
        RpcStatusCode.NotFound,
        $"{agent} is an agent, and only members can be drained, evicted or tagged. "
            + $"Stop or configure its process, or lock it out with 'rpcnet certs revoke {agent}'.");

    /// <summary>Returns a member, or else an agent that is away.</summary>
    private async Task<(ClusterMember? Member, KnownAgent? Agent)> FindAsync(string text, CancellationToken cancellationToken)
    {
        try
        {
            return (MemberSearch.Find([.. node.Members.Concat(node.FailedMembers).DistinctBy(static m => m.Id)], text), null);
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.NotFound && node.Members.Any(static m => m.AcceptsAgents))
        {
            var cluster = await WatchAsync(new() { Agents = true }, cancellationToken).FirstAsync(cancellationToken).ConfigureAwait(false);
            if (cluster.Agents?.Away?.Find(a => IsNamed(a.Name)) is { } away)
            {
                return (null, away);
            }

            if (cluster.Agents?.Changed.Find(a => a.Id == text || IsNamed(a.Name)) is { } agent)
            {
                throw CreateAgentFault(agent.Name);
            }

            throw;
        }

        bool IsNamed(string name) => name.Equals(text, StringComparison.OrdinalIgnoreCase) || text == KnownAgent.Prefix + name;
    }

    private async Task<ActionResult> ForgetAsync(string agent, string by, CancellationToken cancellationToken)
    {
        var action = new MemberAction { Kind = MemberActionKind.ForgetAgent, Agent = agent, By = by };
        var hubs = node.Members.Where(static m => m.AcceptsAgents);
        await Task.WhenAll(hubs.Select(async hub => await SendAsync(hub, action, cancellationToken).ConfigureAwait(false))).ConfigureAwait(false);
        journal.Add(AdminEventKind.Action, member: null, $"The agent {agent} was removed from the list by {by}");
        return new ActionResult { Member = agent, Text = $"All members forget the agent {agent}" };
    }

    private async ValueTask<ActionResult> ApplyAsync(string name, MemberAction action, CancellationToken cancellationToken)
    {
        var (member, agent) = await FindAsync(name, cancellationToken).ConfigureAwait(false);
        if (member is null)
        {
            throw CreateAgentFault(agent!.Name);
        }

        return Record(await SendAsync(member, action, cancellationToken).ConfigureAwait(false), member, action);
    }

    private async ValueTask<ActionResult> SendAsync(ClusterMember member, MemberAction action, CancellationToken cancellationToken)
    {
        if (member.IsLocal)
        {
            return await local.ApplyAsync(action, cancellationToken).ConfigureAwait(false);
        }

        if (member.State == MemberState.Failed || registry.Value.Members.FirstOrDefault(w => w.Identity == member.Identity) is not { } worker)
        {
            throw new RpcFaultException(RpcStatusCode.Unavailable, $"{member.Name} has failed, so it can't do that. To make all members forget it, evict it.");
        }

        try
        {
            using var use = registry.Value.Use(worker);
            return await use.CreateClient<IMemberService>().WithTimeout(ActionTimeout)
                .ApplyAsync(action with { By = $"{action.By} through {node.Local.Name}" }, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcFaultException e) when (e.Status is RpcStatusCode.Unimplemented or RpcStatusCode.Unavailable or RpcStatusCode.DeadlineExceeded
            or RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated)
        {
            var status = e.Status == RpcStatusCode.Unimplemented ? RpcStatusCode.Unimplemented : RpcStatusCode.Unavailable;
            throw new RpcFaultException(
                status, $"{member.Name} at {member.Address} didn't do it{(e.MayHaveExecuted ? ", as far as is known" : "")}: {ClusterObserver.Explain(e)}", innerException: e);
        }
    }

    /// <summary>Remembers an action here, since the member concerned may be gone soon.</summary>
    private ActionResult Record(ActionResult result, ClusterMember member, MemberAction action)
    {
        journal.Add(AdminEventKind.Action, member.Id, EventTexts.Describe(action, member.Name));
        return result;
    }

    /// <summary>Who asks, for the events and the log. A remote caller's own name always shows, since nothing proves for whom it acts.</summary>
    private string DescribeCaller(string? onBehalfOf)
    {
        var user = onBehalfOf is { Length: > 100 } ? onBehalfOf[..100] : onBehalfOf;
        if (calls.Context is not { } call)
        {
            return string.IsNullOrEmpty(user) ? $"the application on {node.Local.Name}" : $"{user} from the dashboard";
        }

        return $"{call.User.Identity?.Name ?? "an unnamed caller"} at {call.RemoteEndPoint?.Address}{(string.IsNullOrEmpty(user) ? "" : $" for {user}")}";
    }
}
