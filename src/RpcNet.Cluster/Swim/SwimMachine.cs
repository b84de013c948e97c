using System.Collections.Frozen;
using System.Net;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// The membership protocol of one node: SWIM with Lifeguard, as a pure state machine. It has no socket, task, clock or random
/// source of its own: inputs carry the time, outputs go to <see cref="ISwimEffects"/>, and the <see cref="Random"/> is given.
/// Equal inputs give equal outputs.
/// </summary>
/// <remarks>
/// Not thread-safe. The caller calls <see cref="Tick"/> at <see cref="NextWakeup"/> or soon after; how late it is tells the
/// machine whether its own process was paused. Time is monotonic and starts anywhere. <see cref="SwimModules"/> has the modules
/// that do the work; this class calls them when something is due.
/// </remarks>
internal sealed class SwimMachine
{
    private static readonly TimeSpan UpkeepInterval = TimeSpan.FromSeconds(1);

    private readonly LocalNode _node;
    private readonly SwimModules _modules;
    private readonly MessageDispatcher _dispatcher;
    private readonly List<(MemberEntry Member, double Phi)> _overdue = [];

    public SwimMachine(
        SwimSettings settings,
        NodeIdentity identity,
        IPEndPoint address,
        FrozenDictionary<string, string> tags,
        Random random,
        ISwimEffects effects,
        SwimRules? rules = null)
    {
        _node = new LocalNode(settings, identity, address, tags, random, effects, rules ?? SwimRules.Default);
        _modules = new SwimModules(_node);
        _dispatcher = new MessageDispatcher(_modules);
    }

    /// <summary>The local node's record.</summary>
    public MemberRecord Local => _node.Record;

    public MemberTable Table => _node.Members;

    /// <summary>The parts of the machine, for the simulator.</summary>
    public SwimModules Modules => _modules;

    public SwimStatistics Statistics => _node.Statistics;

    /// <summary>Lifeguard's local health multiplier less one: 0 is healthy.</summary>
    public int LocalHealth => _node.Health.Score;

    /// <summary>Members that are alive or suspect, the local one included.</summary>
    public int LiveCount => _node.LiveCount;

    /// <summary>Whether this side may act for the cluster.</summary>
    public bool HasQuorum => _modules.Quorum.IsHeld;

    /// <inheritdoc cref="Quorum.KnowsMembers"/>
    public bool KnowsMembers => _modules.Quorum.KnowsMembers;

    public Majority Majority => _modules.Majority;

    public bool IsLeaving => _node.Phase == NodePhase.Leaving;

    public bool HasLeft => _node.Phase == NodePhase.Left;

    /// <summary>The members whose heartbeats the local node judges.</summary>
    public IReadOnlyList<MemberEntry> Monitored => _modules.Heartbeats.Monitored;

    /// <summary>When <see cref="Tick"/> must be called next.</summary>
    public TimeSpan NextWakeup => _node.Timers.NextDue;

    public static uint ClusterHash(string name) => (uint)StableHash.Of(name);

    /// <summary>The present φ of a member, or null when it isn't monitored from here.</summary>
    public double? Phi(TimeSpan now, NodeId id) => _modules.Heartbeats.Monitor.Phi(id, now);

    /// <summary>Why the other members exclude the local node at present, or null when they don't.</summary>
    public string? Exclusion(TimeSpan now) =>
        _node.IsConflicted
            ? $"the process at {_modules.Conflict.RivalAddress} has the same node id '{_node.Id}'; give each node its own RpcNet:Cluster:NodeId"
        : _node.IsCalledFailed(now)
            ? "the other members consider this node failed, since too little of what it sends arrives; they accept it again when the network is stable"
        : null;

    /// <summary>Starts the periodic tasks, at random times so that nodes started together don't act together.</summary>
    public void Start(TimeSpan now)
    {
        if (_node.Phase != NodePhase.Created)
        {
            return;
        }

        _node.Phase = NodePhase.Running;
        _node.Started = now;
        var (settings, timers) = (_node.Settings, _node.Timers);
        timers[PeriodicTask.Probe] = now + _node.Jitter(settings.ProbeInterval);
        timers[PeriodicTask.PushPull] = now + _node.Jitter(settings.PushPullInterval);
        timers[PeriodicTask.Reconnect] = now + _node.Jitter(settings.ReconnectInterval);
        timers[PeriodicTask.Seeds] = now;
        timers[PeriodicTask.Upkeep] = now + UpkeepInterval;
        _modules.Interruptions.Start(now);
        _modules.Partitions.Start(now);
        _modules.Quorum.Start(now);
        Tick(now);
    }

    /// <summary>Does what is due.</summary>
    public void Tick(TimeSpan now)
    {
        NoteInput(now);
        var timers = _node.Timers;
        while (timers.TryTake(now, out var kind, out var owner))
        {
            OnTimer(now, kind, owner);
        }

        if (timers.IsDue(PeriodicTask.Probe, now))
        {
            _modules.Probing.ProbeNext(now);
            JudgeHeartbeats(now);
        }

        if (timers.IsDue(PeriodicTask.PushPull, now))
        {
            _modules.PushPull.SyncPeriodically(now);
        }

        if (timers.IsDue(PeriodicTask.Reconnect, now))
        {
            _modules.Reconnection.Attempt(now);
        }

        if (timers.IsDue(PeriodicTask.Seeds, now))
        {
            _modules.Joining.AskForSeeds(now);
        }

        if (timers.IsDue(PeriodicTask.Upkeep, now))
        {
            Upkeep(now);
        }

        if (timers.IsDue(PeriodicTask.Gossip, now))
        {
            if (IsLeaving)
            {
                _modules.Leaving.Continue(now);
            }

            if (!HasLeft)
            {
                _modules.Dissemination.Gossip(now);
            }
        }
    }

    /// <summary>A message came in.</summary>
    public void Receive(TimeSpan now, SwimMessage message)
    {
        if (_node.Phase is NodePhase.Created or NodePhase.Left)
        {
            return;
        }

        NoteInput(now);
        var wasAlone = LiveCount == 1;
        _dispatcher.Receive(now, message);
        if (wasAlone)
        {
            // The member that has found this node may be the last one with a table, and the next to restart.
            _modules.Quorum.AskForMissingTable();
        }
    }

    /// <summary>Publishes new tags of the local node under a new incarnation.</summary>
    public void SetTags(TimeSpan now, FrozenDictionary<string, string> tags)
    {
        NoteInput(now);
        _modules.Dissemination.Publish(now, _node.Rules.IncarnationForTags(_node.Record.Incarnation), tags);
    }

    /// <summary>
    /// Probes the member at an address at once. For hints that it may be gone, such as a lost connection, which prove nothing.
    /// </summary>
    public void ProbeNow(TimeSpan now, IPEndPoint address)
    {
        if (_node.Phase != NodePhase.Running)
        {
            return;
        }

        NoteInput(now);
        if (_node.Members.FindLive(address) is { } entry)
        {
            _modules.Probing.ProbeNow(now, entry);
        }
    }

    /// <summary>The present addresses of one seed, or of all, in answer to <see cref="ISwimEffects.ResolveSeeds"/>.</summary>
    public void SeedsResolved(TimeSpan now, IReadOnlyList<IPEndPoint> seeds)
    {
        NoteInput(now);
        _modules.Joining.OnSeedsResolved(seeds);
    }

    /// <summary>There are no seeds besides the local node, so that it may be the first of its cluster.</summary>
    public void NoOtherSeeds(TimeSpan now)
    {
        NoteInput(now);
        _modules.Quorum.NoteFirst(now);
    }

    /// <summary>Asks the seeds again at once, as after new ones were added.</summary>
    public void RetrySeeds(TimeSpan now)
    {
        if (_node.Phase == NodePhase.Running)
        {
            _modules.Joining.Restart(now);
            Tick(now);
        }
    }

    /// <summary>Removes a failed member for good: it no longer counts, and returns only as a new member.</summary>
    /// <returns>Whether there is such a member; null when it's alive.</returns>
    public bool? RemoveFailed(TimeSpan now, NodeId id)
    {
        NoteInput(now);
        if (id == _node.Id)
        {
            return null;
        }

        if (!_node.Members.TryGet(id, out var entry) || entry.State == MemberState.Left)
        {
            return false;
        }

        if (entry.IsLive)
        {
            return null;
        }

        _modules.States.Remove(now, entry);
        return true;
    }

    /// <summary>
    /// Leaves the cluster; <see cref="SwimEventKind.LeaveCompleted"/> follows, at once when there is nobody to tell.
    /// </summary>
    public void Leave(TimeSpan now)
    {
        NoteInput(now);
        _modules.Leaving.Begin(now);
    }

    /// <summary>
    /// The computer was suspended: the monotonic clock stood still, so nothing is late, but the others' time went on.
    /// </summary>
    public void NoteSuspension(TimeSpan now, TimeSpan duration)
    {
        if (_node.Settings.PauseThreshold > TimeSpan.Zero && _node.Phase == NodePhase.Running)
        {
            _node.Started -= duration;
            Resume(now, duration, lost: TimeSpan.Zero);
        }
    }

    private void OnTimer(TimeSpan now, TimerKind kind, object? owner)
    {
        switch (kind)
        {
            case TimerKind.ProbeTimeout:
                _modules.Probing.AskHelpers(now, (Probe)owner!);
                break;
            case TimerKind.ProbeEnd:
                _modules.Probing.End(now, (Probe)owner!);
                break;
            case TimerKind.HelperTimeout:
                _modules.Probing.SendNack(now, (HelperProbe)owner!);
                break;
            case TimerKind.SuspicionCheck when _modules.Suspicions.Find(((Suspicion)owner!).Suspect.Id) == owner:
                _modules.Inquiries.Start(now, ((Suspicion)owner).Suspect, claim: null);
                break;
            case TimerKind.InquiryTimeout:
                _modules.Inquiries.AskAgain(now, (Inquiry)owner!);
                break;
            case TimerKind.InquiryEnd:
                _modules.Updates.EndInquiry(now, (Inquiry)owner!);
                break;
            case TimerKind.RecordRequest:
                _modules.Requests.AskAgain(now, (RecordRequest)owner!);
                break;
            case TimerKind.WatchEnd:
                _modules.ShortLives.EndWatch(now, (NodeIdentity)owner!);
                break;
            case TimerKind.NoticeEnd:
                _modules.ShortLives.EndNotice((NodeIdentity)owner!);
                break;
            case TimerKind.SuspicionEnd:
                _modules.States.ExpireSuspicion(now, (Suspicion)owner!);
                break;
            case TimerKind.ConflictCheck:
                _modules.Conflict.Check(now);
                break;
            case TimerKind.IdClaim when owner is IdClaim claim && _modules.Claims.Continue(now, claim):
                _modules.Updates.ApplyRecord(now, claim.Member, claim.Restart, claim.Source);
                break;
            case TimerKind.EarlySync:
            case TimerKind.GossipSettled when _modules.Dissemination.HasSettled(now):
                _modules.PushPull.SyncWithRandomMember();
                break;
            case TimerKind.ReachabilityCheckEnd when _modules.Reachability.End(now):
                OnReachabilityChecked(now);
                break;
        }
    }

    private void JudgeHeartbeats(TimeSpan now)
    {
        if (!_node.Settings.Phi.Enabled || now < _modules.Interruptions.NoVerdictsBefore)
        {
            return;
        }

        _modules.Heartbeats.FindOverdue(now, _overdue);
        foreach (var (member, phi) in _overdue)
        {
            var address = member.Record!.Address;
            if (_node.Effects.IsHeldUp(address))
            {
                continue;
            }

            _node.Effects.Doubt(address);
            Statistics.PhiSuspicions++;
            _modules.States.Accuse(now, member, phi);
        }
    }

    private void Upkeep(TimeSpan now)
    {
        _node.Timers.Repeat(PeriodicTask.Upkeep, UpkeepInterval, now);
        _modules.Quorum.Check(now);
        RepeatReachabilityCheck(now);
        _modules.Retirement.Check(now);
        _modules.VoteExchange.SpreadChanges();
        _modules.Partitions.Check(now, HasQuorum);
        _modules.Quarantine.CompareHeartbeats(now);
        _modules.DeadMembers.ForgetOld(now);
    }

    private void OnReachabilityChecked(TimeSpan now)
    {
        _modules.Quorum.Check(now);
        if (_modules.Quorum.IsReturning)
        {
            // Another member may know that this side is no majority any more.
            _modules.PushPull.SyncWithRandomMember();
        }

        _modules.SilentMembers.Probe(now);
        RepeatReachabilityCheck(now);
    }

    private void RepeatReachabilityCheck(TimeSpan now)
    {
        if (_modules.Reachability.Silent.Count > 0 || _modules.Reachability.IsMostSilent || _modules.Quorum.IsReturning)
        {
            _modules.Reachability.Start(now);
        }
    }

    private void NoteInput(TimeSpan now)
    {
        var late = _modules.Interruptions.NoteInput(now);
        if (late > TimeSpan.Zero)
        {
            Resume(now, late, lost: late);
        }
    }

    /// <summary>
    /// This process was paused, not the others: its pending verdicts are void, every suspect gets the lost time back, and for a
    /// while nobody is accused, because what came in meanwhile is still being read.
    /// </summary>
    private void Resume(TimeSpan now, TimeSpan duration, TimeSpan lost)
    {
        Statistics.Pauses++;
        _modules.Probing.Cancel();
        _modules.Reachability.Cancel();
        _modules.Inquiries.Cancel();
        _modules.Suspicions.Extend(lost);
        _modules.Heartbeats.Monitor.Resume(now);
        _modules.Partitions.Resume(lost);
        _modules.Interruptions.Resume(now, duration, lost);
        _modules.Quorum.Resume(duration);
        _node.Health.Adjust(1);
        _node.Timers.SkipMissed(now);
        _node.Effects.Notify(new SwimEvent(SwimEventKind.Paused) { Duration = duration });
        if (_node.Members.Live.Count > 0)
        {
            // The others may consider the local node failed by now. Asking is the fastest way to hear of it and refute.
            _node.Timers.Add(now, TimerKind.EarlySync);
        }
    }
}
