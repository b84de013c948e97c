using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Diagnostics;

namespace RpcNet.Hosting.Admin;

/// <summary>Asks all members for their reports while somebody watches. All watchers share the answers.</summary>
internal sealed class ClusterObserver(
    ClusterNode node, Lazy<WorkerRegistry> registry, MemberService local, Journal journal, ILoggerFactory loggers, TimeProvider time) : IAsyncDisposable
{
    private const int MaxEvents = 2000;
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>The time for each member, so that a large cluster is asked less often and not more questions a second: 500 members every 5 s.</summary>
    private static readonly TimeSpan TimePerMember = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    private TimeSpan Now => time.GetElapsedTime(0);

    private readonly ILogger _logger = SafeLogger.Create(loggers, AdminLog.Category);
    private readonly SemaphoreSlim _changing = new(1, 1);
    private CancellationTokenSource? _stop;
    private Task _running = Task.CompletedTask;
    private int _watchers;
    private int _recentWatchers;
    private int _totalsWatchers;
    private volatile Round _latest = new(0, [], new RecentItems<AdminEvent>(0));

    /// <summary>Starts to observe, unless others do already.</summary>
    /// <param name="request">What the members have to report.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <returns>The first complete round. Dispose the watch to stop.</returns>
    public async Task<Watch> StartAsync(WatchRequest request, CancellationToken cancellationToken)
    {
        await _changing.WaitAsync(cancellationToken).ConfigureAwait(false);
        Round round;
        try
        {
            // The first questions must already ask for traffic.
            CountWatcher(request, 1);
            if (_watchers == 0 || _running.IsCompleted)
            {
                await StopAsync().ConfigureAwait(false);
                _stop = new CancellationTokenSource();
                _latest = new Round(0, [], new RecentItems<AdminEvent>(MaxEvents));
                _running = Task.Run(() => RunAsync(_latest, _stop.Token), CancellationToken.None);
            }

            round = _latest;
            _watchers++;
        }
        finally
        {
            _changing.Release();
        }

        var watch = new Watch(this, request, round);
        try
        {
            while (watch.Round.Members.Count == 0 || !watch.Round.Members.All(static m => m.WasAsked))
            {
                await watch.NextAsync(cancellationToken).ConfigureAwait(false);
            }

            return watch;
        }
        catch
        {
            await watch.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The server has drained before, so nobody watches any more.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        _stop?.Dispose();
        _changing.Dispose();
    }

    private async Task StopAsync()
    {
        if (_stop is { } stop)
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await _running.ConfigureAwait(false);
            stop.Dispose();
            _stop = null;
        }
    }

    private async Task RunAsync(Round round, CancellationToken cancellationToken)
    {
        // The questions serve all watchers, so they don't belong to the first one's trace.
        Activity.Current = null;
        var members = new Dictionary<NodeIdentity, ObservedMember>();
        try
        {
            using var timer = new PeriodicTimer(Tick, time);
            var witness = node.Members.Where(static m => m is { IsLocal: false, State: MemberState.Alive }).MinBy(static m => m.Generation);
            var history = new History(witness?.Identity, time.GetUtcNow());
            var askAt = Now;
            while (true)
            {
                Refresh(members);
                var isTurn = Now >= askAt;
                if (isTurn)
                {
                    // Ticks aren't exact.
                    askAt = Now + TimeSpan.FromTicks(Math.Max(Tick.Ticks, TimePerMember.Ticks * members.Count)) - (Tick / 2);
                }

                var asked = Ask(members.Values.Where(m => isTurn || !m.WasAsked), round.Events, history, cancellationToken);
                await Task.WhenAll(asked).WaitAsync(Tick, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                Update(members, history);
                var last = round;
                _latest = round = new Round(last.Questions + (isTurn ? 1 : 0), [.. members.Values], last.Events)
                {
                    EventsSince = FindEventsSince(history, last.Events),
                };
                last.End(isLast: false);
                await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The last watcher has gone.
        }
        catch (Exception e)
        {
            AdminLog.ObserverFailed(_logger, e);
        }

        await Task.WhenAll(members.Values.Select(static m => m.Asking)).ConfigureAwait(false);
        round.End(isLast: true);
    }

    /// <summary>The witness's events end where the journal began, so they help only while the journal has dropped nothing.</summary>
    private DateTimeOffset FindEventsSince(History history, RecentItems<AdminEvent> reported)
    {
        var since = journal.CompleteSince;
        if (since == journal.StartedAt && history.EventsSince is { } witnessed && witnessed < since)
        {
            since = witnessed;
        }

        // The witness's events are among the first that are dropped.
        return reported.FirstAfterGap is null ? since : journal.CompleteSince;
    }

    /// <summary>Adds new members and forgets those that are gone.</summary>
    private void Refresh(Dictionary<NodeIdentity, ObservedMember> members)
    {
        var current = node.Members.Concat(node.FailedMembers).DistinctBy(static m => m.Id).ToDictionary(static m => m.Identity);
        foreach (var gone in members.Keys.Where(k => !current.ContainsKey(k)).ToList())
        {
            members.Remove(gone);
        }

        foreach (var (identity, member) in current)
        {
            members.TryAdd(identity, new ObservedMember(member));
        }
    }

    private List<Task> Ask(IEnumerable<ObservedMember> members, RecentItems<AdminEvent> events, History history, CancellationToken cancellationToken)
    {
        var workers = registry.Value.Members.ToDictionary(static w => w.Identity);
        var asked = new List<Task>();
        foreach (var member in members)
        {
            var worker = workers.GetValueOrDefault(member.Identity);
            if (member.Info.State == MemberState.Failed)
            {
                member.WasAsked = true;
            }
            else if (member.Asking.IsCompleted && (worker is not null || member.Identity == node.Local.Identity))
            {
                member.Asking = AskAsync(member, member.Identity == node.Local.Identity ? null : worker, events, history, cancellationToken);
                asked.Add(member.Asking);
            }
        }

        return asked;
    }

    private async Task AskAsync(
        ObservedMember member, Worker? worker, RecentItems<AdminEvent> events, History history, CancellationToken cancellationToken)
    {
        var last = member.Last?.Report;
        var needsRecent = Volatile.Read(ref _recentWatchers) > 0;
        var needsTotals = Volatile.Read(ref _totalsWatchers) > 0;
        var request = new ReportRequest
        {
            Traffic = needsRecent || needsTotals,
            EventCursor = last?.EventCursor ?? 0,
            Recent = needsRecent,
            SkipsTotals = !needsTotals,
            AwayVersion = last?.Away?.Version ?? 0,
            History = member.Identity == history.Witness && last is null,
        };
        try
        {
            var report = worker is null
                ? await local.ReportAsync(request, cancellationToken).ConfigureAwait(false)
                : await AskAsync(member, worker, request, cancellationToken).ConfigureAwait(false);
            member.Last = new Answer(report with { Away = report.Away ?? last?.Away }, Now);
            member.Problem = null;
            foreach (var (id, age) in report.Failures)
            {
                history.Failures[id] = time.GetUtcNow() - age;
            }

            foreach (var (id, tags) in report.FailedTags ?? [])
            {
                history.Tags[id] = tags.ToFrozenDictionary(StringComparer.Ordinal);
            }

            foreach (var e in worker is null ? [] : report.Events.Where(journal.Lacks))
            {
                events.Add(e);
            }

            if (request.History)
            {
                history.EventsSince = Journal.FindCompleteSince(report);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // Nobody watches any more, or this process stops.
        }
        catch (Exception e)
        {
            member.Problem = e is RpcFaultException fault ? Explain(fault) : e.Message;
        }

        member.WasAsked = true;
    }

    private async Task<MemberReport> AskAsync(ObservedMember member, Worker worker, ReportRequest request, CancellationToken cancellationToken)
    {
        using var use = registry.Value.Use(worker);
        var wasConnected = use.Subchannel.IsConnected;
        var started = time.GetTimestamp();
        var report = await use.CreateClient<IMemberService>().WithTimeout(AnswerTimeout)
            .ReportAsync(request, cancellationToken).ConfigureAwait(false);
        member.RoundTrip = wasConnected ? time.GetElapsedTime(started) : member.RoundTrip;
        return report;
    }

    /// <summary>Why a member doesn't report, for people.</summary>
    public static string Explain(RpcFaultException fault) => fault.Status switch
    {
        RpcStatusCode.Unimplemented => "it has no admin service, or its version of RpcNet can't do this",
        RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated => "it refuses this member's certificate; its log says why",
        RpcStatusCode.DeadlineExceeded => "it doesn't answer in time",
        _ => fault.Message,
    };

    private void Update(Dictionary<NodeIdentity, ObservedMember> members, History history)
    {
        var (ages, now) = (node.StateAges, time.GetUtcNow());
        var ejections = members.Values.SelectMany(static m => (m.Last?.Report.Ejections ?? []).Select(e => (By: m.Info.Name, Ejection: e)))
            .ToLookup(static e => e.Ejection.Member, StringComparer.Ordinal);
        foreach (var member in node.Members.Concat(node.FailedMembers))
        {
            if (members.TryGetValue(member.Identity, out var observed))
            {
                var since = now - ages.GetValueOrDefault(member.Id);
                observed.Update(
                    history.AddTags(member),
                    member.State == MemberState.Failed ? history.Correct(member.Id, since) : since,
                    member.IsLocal ? null : node.GetPhi(member.Id),
                    [.. ejections[member.Id.Value]],
                    journal.History.FindDrainChange(member.Identity));
            }
        }
    }

    private void CountWatcher(WatchRequest request, int change)
    {
        if (request is { Traffic: true, Calls: > 0 })
        {
            _recentWatchers += change;
        }
        else if (request.Traffic)
        {
            _totalsWatchers += change;
        }
    }

    private async Task LeaveAsync(WatchRequest request)
    {
        await _changing.WaitAsync().ConfigureAwait(false);
        try
        {
            CountWatcher(request, -1);
            if (--_watchers == 0)
            {
                await StopAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>What the oldest other member remembers of the time before this one joined.</summary>
    internal sealed record History(NodeIdentity? Witness, DateTimeOffset ObservedSince)
    {
        private volatile object? _eventsSince;

        /// <summary>Since when the witness remembers all events; null until it has answered.</summary>
        public DateTimeOffset? EventsSince
        {
            get => (DateTimeOffset?)_eventsSince;
            set => _eventsSince = value;
        }

        public ConcurrentDictionary<string, DateTimeOffset> Failures { get; } = new(StringComparer.Ordinal);

        public ConcurrentDictionary<string, FrozenDictionary<string, string>> Tags { get; } = new(StringComparer.Ordinal);

        /// <summary>Gives a member that failed before this one joined its label and its other tags.</summary>
        public ClusterMember AddTags(ClusterMember member) =>
            member is { State: MemberState.Failed, Tags.Count: 0 } && Tags.TryGetValue(member.Id.Value, out var tags) ? member with { Tags = tags } : member;

        /// <summary>Returns when a member failed.</summary>
        /// <param name="id">The member.</param>
        /// <param name="learned">When this node learned it. If that was when it joined, the witness knows better.</param>
        public DateTimeOffset Correct(NodeId id, DateTimeOffset learned) =>
            learned < ObservedSince && Failures.TryGetValue(id.Value, out var failed) && failed < learned ? failed : learned;
    }

    /// <summary>What is known at one moment. It doesn't refer to later rounds, so a slow watcher keeps only one.</summary>
    internal sealed class Round(int questions, IReadOnlyList<ObservedMember> members, RecentItems<AdminEvent> events)
    {
        private readonly TaskCompletionSource<bool> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>How many times all members have been asked.</summary>
        public int Questions { get; } = questions;

        public IReadOnlyList<ObservedMember> Members { get; } = members;

        /// <summary>What other members have reported.</summary>
        public RecentItems<AdminEvent> Events { get; } = events;

        /// <inheritdoc cref="ClusterUpdate.EventsSince"/>
        public DateTimeOffset? EventsSince { get; init; }

        /// <summary>Completes when there's a newer round, or with true when the observer has stopped.</summary>
        public Task<bool> Ended => _ended.Task;

        public void End(bool isLast) => _ended.TrySetResult(isLast);
    }

    /// <summary>One watcher.</summary>
    internal sealed class Watch(ClusterObserver observer, WatchRequest request, Round round) : IAsyncDisposable
    {
        public Round Round { get; private set; } = round;

        /// <summary>Waits for a newer round.</summary>
        /// <exception cref="RpcFaultException">Unavailable: the observer has stopped.</exception>
        public async Task NextAsync(CancellationToken cancellationToken) =>
            Round = await Round.Ended.WaitAsync(cancellationToken).ConfigureAwait(false)
                ? throw new RpcFaultException(RpcStatusCode.Unavailable, "This member has stopped to observe the cluster. Its log says why. Try again.")
                : observer._latest;

        public async ValueTask DisposeAsync() => await observer.LeaveAsync(request).ConfigureAwait(false);
    }
}
