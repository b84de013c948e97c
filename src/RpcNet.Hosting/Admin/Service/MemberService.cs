using System.Reflection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Cluster.Leases;
using RpcNet.Cluster.Topics;
using RpcNet.Diagnostics;
using RpcNet.Input;
using RpcNet.Memory;

namespace RpcNet.Hosting.Admin;

/// <summary>Reports this member and applies changes to it.</summary>
internal sealed class MemberService(
    ClusterNode node, CallMeter meter, Journal journal, IHostApplicationLifetime lifetime, ILoggerFactory loggers, TimeProvider time) : IMemberService
{
    private static readonly string? ApplicationVersion = VersionOf(Assembly.GetEntryAssembly());
    private static readonly string? OwnVersion = VersionOf(typeof(MemberService).Assembly);

    /// <summary>How long an operator waits to learn whether a cancelled handler has stopped.</summary>
    private static readonly TimeSpan HandlerStopTime = TimeSpan.FromSeconds(2);

    private readonly ILogger _logger = SafeLogger.Create(loggers, AdminLog.Category);
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();

    public IReadOnlyList<Singleton> Singletons { get; init; } = [];

    public Func<CanaryRule?>? FindCanary { get; init; }

    public TopicServer? Topics { get; init; }

    public required MemoryBudget Memory { get; init; }

    public AgentHub? Hub { get; init; }

    public RosterKeeper? Roster { get; init; }

    public ValueTask<MemberReport> ReportAsync(ReportRequest request, CancellationToken cancellationToken)
    {
        var local = node.Local;
        var id = local.Id.Value;
        var events = request.EventCursor;
        var needsTotals = request is { Traffic: true, SkipsTotals: false };
        return new(new MemberReport
        {
            StartedAt = _startedAt,
            InFlight = meter.InFlight + (Hub?.BusyTunnels ?? 0),
            Version = ApplicationVersion,
            RpcNetVersion = OwnVersion,
            Events = journal.ReadAfter(ref events).FindAll(e => request.History || !Journal.IsSeenByAll(e.Kind)),
            EventCursor = events,
            Methods = needsTotals ? meter.Read(id, isRecent: false) : null,
            Recent = request.Recent ? meter.ReadRecent(id) : null,
            Ejections = journal.Ejections,
            Failures = request.History ? FindFailures() : [],
            OwnCalls = needsTotals ? meter.ReadOwn(id, isRecent: false) : null,
            Drain = new DrainReport
            {
                IsDraining = MemberConditions.IsDraining(local.Tags),
                ChangedAt = journal.History.FindDrainChange(local.Identity),
                Incarnation = local.Incarnation,
            },
            FailedTags = request.History ? node.FailedMembers.Where(static m => m.Tags.Count > 0).ToDictionary(static m => m.Id.Value, static m => m.Tags.ToDictionary()) : null,
            Loads = meter.ReadLoads(),
            MissedRoles = journal.History.FindMissedRoles(time.GetUtcNow() - Journal.Retention),
            Canary = FindCanary?.Invoke() is { } canary ? new CanaryInfo(canary.Tags, canary.Percent) : null,
            Memory = request.Traffic ? new MemoryInfo(Memory.Used >> 20, Memory.Limit >> 20) : null,
            Away = request.AwayVersion < Roster?.Away.Version ? Roster!.Away : null,
            TopicProblem = Topics?.Problem,
            Singletons = Singletons.Count == 0 ? null
                : [.. Singletons.Select(static s => new SingletonInfo { Name = s.Name, FencingNumber = s.FencingNumber, Obstacle = s.Obstacle, Problem = s.JobProblem })],
        });
    }

    public async ValueTask<ActionResult> ApplyAsync(MemberAction action, CancellationToken cancellationToken)
    {
        var name = node.Local.Name;
        var text = action.Kind switch
        {
            MemberActionKind.Drain => $"{name} gets no new calls{DescribeCalls(" and finishes")}",
            MemberActionKind.Resume => $"{name} gets calls again",
            MemberActionKind.Evict => $"{name} leaves the cluster and stops{DescribeCalls(" after")}",
            MemberActionKind.CancelCall => await CancelAsync(action.Call ?? "", cancellationToken).ConfigureAwait(false),
            MemberActionKind.ForgetAgent => $"{name} forgets the agent {action.Agent}",
            MemberActionKind.SetTags => $"{name} has new tags: {string.Join(", ", action.SetTags.Select(static t => $"{t.Key}={t.Value}").Concat(action.RemoveTags.Select(static t => $"without {t}")))}",
            _ => throw new RpcFaultException(RpcStatusCode.Unimplemented, $"{name} has an older version of RpcNet that can't do this. Update it."),
        };
        try
        {
            await ApplyTagsAsync(action, cancellationToken).ConfigureAwait(false);
        }
        catch (ArgumentException e)
        {
            throw new RpcFaultException(RpcStatusCode.InvalidArgument, e.Message, innerException: e);
        }

        if (action is { Kind: MemberActionKind.ForgetAgent, Agent: { } agent })
        {
            Roster?.Forget(agent);
        }

        AdminLog.Applied(_logger, text, action.By);
        if (action.Kind == MemberActionKind.Evict)
        {
            // The stop waits for this call to end.
            lifetime.StopApplication();
        }

        return new ActionResult { Member = node.Local.Id.Value, Text = text };
    }

    private async Task<string> CancelAsync(string id, CancellationToken cancellationToken)
    {
        var name = node.Local.Name;
        if (meter.Cancel(id) is not var (method, ended))
        {
            throw new RpcFaultException(RpcStatusCode.NotFound, $"{name} has no call with this id. It may have ended.");
        }

        await ended.WaitAsync(HandlerStopTime, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ended.IsCompleted
            ? $"{name} has cancelled the call {id} of {method}"
            : $"{name} has cancelled the call {id} of {method}, but its handler still runs. If it ignores its cancellation token, "
                + "only a restart of the member ends it";
    }

    private string DescribeCalls(string verb) => meter.InFlight switch
    {
        0 => "",
        1 => $"{verb} its last call",
        var calls => $"{verb} its {calls} calls",
    };

    private Dictionary<string, TimeSpan> FindFailures()
    {
        var ages = node.StateAges;
        return node.FailedMembers.Where(m => ages.ContainsKey(m.Id)).ToDictionary(static m => m.Id.Value, m => ages[m.Id]);
    }

    private ValueTask ApplyTagsAsync(MemberAction action, CancellationToken cancellationToken)
    {
        var (set, remove) = action.Kind switch
        {
            MemberActionKind.Drain => (new() { [StateTags.Draining] = "true" }, []),
            MemberActionKind.Resume => ([], [StateTags.Draining]),
            _ => (action.SetTags, action.RemoveTags),
        };
        return set.Count + remove.Count == 0 ? ValueTask.CompletedTask : node.ChangeTags(
            old =>
            {
                var tags = old.ExceptBy(remove.Concat(set.Keys).Select(name => TagText.FindName(old.Keys, name)), static t => t.Key).ToDictionary(StringComparer.Ordinal);
                foreach (var (key, value) in set)
                {
                    tags[key] = value;
                }

                return tags;
            },
            cancellationToken);
    }

    /// <summary>The version without the commit after the plus sign.</summary>
    private static string? VersionOf(Assembly? assembly) =>
        assembly?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0];
}
