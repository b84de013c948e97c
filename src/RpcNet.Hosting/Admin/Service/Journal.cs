using System.Collections.Concurrent;
using System.Globalization;
using RpcNet.Balancing;
using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>Keeps what this member saw in the last hour: changes of the cluster, and its own decisions about where calls go.</summary>
internal sealed class Journal(Lazy<ClusterNode> node, Lazy<WorkerRegistry> registry, TimeProvider time)
{
    private const int Capacity = 2000;

    /// <summary>How long events are shown.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    private readonly RecentItems<AdminEvent> _events = new(Capacity);
    private readonly ConcurrentDictionary<string, Ejection> _ejections = new(StringComparer.Ordinal);

    /// <summary>When this member began to watch.</summary>
    public DateTimeOffset StartedAt { get; private set; } = DateTimeOffset.MaxValue;

    /// <summary>Since when no event is missing.</summary>
    public DateTimeOffset CompleteSince => _events.FirstAfterGap?.Time ?? StartedAt;

    public MemberHistory History { get; } = new(tags => registry.Value.IsMissed(tags));

    /// <summary>The members that this one has ejected.</summary>
    public List<Ejection> Ejections => [.. _ejections.Values];

    /// <summary>Whether every member sees the event for itself.</summary>
    public static bool IsSeenByAll(AdminEventKind kind) => kind is > AdminEventKind.Other and < AdminEventKind.Ejected;

    /// <summary>Since when no event is missing in another member's report with its history.</summary>
    public static DateTimeOffset FindCompleteSince(MemberReport report) =>
        report.Events.Count < Capacity ? report.StartedAt : report.Events[0].Time;

    /// <summary>Whether this journal lacks another member's event. A member doesn't see its own arrivals and departures.</summary>
    public bool Lacks(AdminEvent other)
    {
        var isOwnMembership = other.Kind is AdminEventKind.Joined or AdminEventKind.Left or AdminEventKind.Failed
            && other.Member == node.Value.Local.Id.Value;
        return !IsSeenByAll(other.Kind) || other.Time < StartedAt || isOwnMembership;
    }

    /// <summary>Returns the events after a cursor, without those that are too old.</summary>
    public List<AdminEvent> ReadAfter(ref long cursor)
    {
        var oldest = time.GetUtcNow() - Retention;
        return _events.ReadAfter(ref cursor).FindAll(e => e.Time >= oldest);
    }

    public void Add(AdminEventKind kind, NodeId? member, string text, DateTimeOffset? at = null, Dictionary<string, string>? tags = null) => _events.Add(new AdminEvent
    {
        Time = at ?? time.GetUtcNow(),
        Kind = kind,
        Member = member?.Value,
        Observer = node.Value.Local.Id.Value,
        Text = text,
        Tags = tags,
    });

    /// <summary>Adds an event about this member. The text continues a sentence that begins with its name.</summary>
    public void AddOwn(AdminEventKind kind, string text) => Add(kind, node.Value.Local.Id, $"{node.Value.Local.Name} {text}");

    /// <summary>Records events until the token is cancelled.</summary>
    public async Task RunAsync(CancellationToken stoppingToken)
    {
        StartedAt = time.GetUtcNow();
        registry.Value.Endpoints.StateChanged += OnRouted;
        registry.Value.Endpoints.Removed += (change, _) => _ejections.TryRemove(((Worker)change.Endpoint).Id.Value, out Ejection? _);
        var olderMembers = new HashSet<NodeIdentity>();
        await foreach (var change in node.Value.SubscribeAsync(stoppingToken).ConfigureAwait(false))
        {
            History.Record(change);
            if (change is NodeJoined { Member: var member } && member.Generation < node.Value.Local.Generation)
            {
                // It was there first, so it hasn't joined: this member has. A generation is the time of a process's start.
                var isFirstMeeting = olderMembers.Add(member.Identity);
                if (isFirstMeeting)
                {
                    continue;
                }
            }

            if (EventTexts.Describe(change, GetName) is var (kind, text))
            {
                var tags = (change as TagsChanged)?.PreviousTags ?? (change as MemberEvent)?.Member.Tags;
                Add(kind, (change as MemberEvent)?.Member.Id, text, change.Timestamp, tags?.ToDictionary());
            }
        }
    }

    private string GetName(NodeId id) => (node.Value.Members.FirstOrDefault(m => m.Id == id) ?? node.Value.FailedMembers.FirstOrDefault(m => m.Id == id))?.Name ?? id.Value;

    private void OnRouted(RpcEndpointChange change)
    {
        var worker = (Worker)change.Endpoint;
        var name = node.Value.Local.Name;
        if (change.State == RpcEndpointState.Ejected && worker.Ejection is { } ejection)
        {
            var pause = time.GetElapsedTime(time.GetTimestamp(), ejection.Until);
            _ejections[worker.Id.Value] = new Ejection { Member = worker.Id.Value, Reason = ejection.Reason, Since = time.GetUtcNow(), Until = time.GetUtcNow() + pause };
            Add(
                AdminEventKind.Ejected,
                worker.Id,
                string.Create(CultureInfo.InvariantCulture, $"{name} sends no calls to {worker.Label} for {pause.TotalSeconds:0} s: {ejection.Reason}"));
        }
        else if (_ejections.TryRemove(worker.Id.Value, out _) && change.State is RpcEndpointState.Ready or RpcEndpointState.Suspect)
        {
            Add(AdminEventKind.Returned, worker.Id, $"{name} sends calls to {worker.Label} again");
        }
    }
}
