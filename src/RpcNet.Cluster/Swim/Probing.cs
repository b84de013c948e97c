using System.Net;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Probes the members that follow the local node on the ring, one after the other: a heartbeat that they answer, then indirect probes through helpers,
/// then a suspicion. Also answers others' probes and probes members on their behalf.
/// </summary>
/// <remarks>
/// Owns the probes in flight. Called by the <see cref="SwimMachine"/> with timers and messages. Sends pings and answers with
/// updates along, accuses members through <see cref="MemberStates"/>, and adjusts the local health.
/// </remarks>
internal sealed class Probing(
    LocalNode node,
    Dissemination dissemination,
    Heartbeats heartbeats,
    Suspicions suspicions,
    MemberStates states,
    ReachabilityCheck reachability,
    Standing standing)
{
    private const int MaxExtraProbes = 64;

    private readonly Dictionary<uint, Probe> _probes = [];
    private readonly Dictionary<uint, HelperProbe> _helperProbes = [];
    private readonly List<MemberEntry> _helpers = [];

    /// <summary>ProbeInterval · (1 + local health): a node that doubts its own network waits longer for answers.</summary>
    private TimeSpan ScaledInterval => (node.Health.Score + 1) * node.Settings.ProbeInterval;

    private TimeSpan ScaledTimeout => (node.Health.Score + 1) * node.Settings.ProbeTimeout;

    /// <summary>Probes the next member.</summary>
    public void ProbeNext(TimeSpan now)
    {
        // The interval stays the same when the node doubts its own network, since the others expect its heartbeats.
        node.Timers.Repeat(PeriodicTask.Probe, node.Settings.ProbeInterval, now);
        if (node.IsActive && heartbeats.NextTarget() is { } target)
        {
            Start(now, target, inTurn: true);
        }
    }

    /// <summary>Probes a member out of turn, unless that's being done.</summary>
    public void ProbeNow(TimeSpan now, MemberEntry target)
    {
        if (_probes.Count >= MaxExtraProbes || node.IsConflicted || _probes.Values.Any(p => p.Target == target))
        {
            return;
        }

        Start(now, target, inTurn: false);
    }

    /// <summary>
    /// Probes a member that has missed a <see cref="ReachabilityCheck"/>. The local health doesn't delay this, since helpers that were lost together with
    /// the member have made it look bad.
    /// </summary>
    public void ProbeSilent(TimeSpan now, MemberEntry target) =>
        Start(new Probe(node.NextSequence(), target, now + (2 * node.Settings.ProbeInterval), isInTurn: false), now + node.Settings.ProbeTimeout);

    /// <summary>Handles <see cref="TimerKind.ProbeTimeout"/>: asks helpers to probe the member.</summary>
    public void AskHelpers(TimeSpan now, Probe probe)
    {
        if (!IsPending(probe))
        {
            return;
        }

        probe.IsLate = true;
        var target = probe.Target;
        if (!suspicions.IsAccusedBy(target, node.Id) && reachability.CountMissed(target.Id) == 0)
        {
            ProbeBehind(now, target);
        }

        var address = target.Record!.Address;
        node.Effects.Doubt(address);
        if (node.Settings.IndirectProbes == 0)
        {
            return;
        }

        reachability.PickReachable(node.Settings.IndirectProbes, _helpers, target);
        probe.HelpersAsked = _helpers.Count;
        foreach (var helper in _helpers)
        {
            node.Send(
                helper.Record!.Address,
                MessageKind.PingRequest,
                probe.Sequence,
                target.Identity,
                address,
                replyTo: true,
                updates: dissemination.UpdatesFor(helper));
        }

        // On a lossy network a second ping is worth as much as one more helper.
        node.Send(address, MessageKind.Ping, probe.Sequence, target.Identity, replyTo: true, updates: dissemination.UpdatesFor(target));
    }

    /// <summary>Handles <see cref="TimerKind.ProbeEnd"/>: accuses a member that nobody has reached.</summary>
    public void End(TimeSpan now, Probe probe)
    {
        if (!IsPending(probe))
        {
            return;
        }

        _probes.Remove(probe.Sequence);
        if (node.IsLate(now, probe.End) || (probe.Target.Record is { } record && node.Effects.IsHeldUp(record.Address)))
        {
            return;
        }

        node.Statistics.ProbesFailed++;

        // Helpers that don't even answer with a Nack suggest that the local node's network is at fault.
        node.Health.Adjust(probe.HelpersAsked > 0 ? probe.HelpersAsked - probe.Nacks : 1);
        if (probe.Target.IsLive && probe.Target.Generation == probe.Generation)
        {
            states.Accuse(now, probe.Target);
        }

        reachability.Start(now);
    }

    /// <returns>Whether the sender isn't a known member, so that its table should be compared.</returns>
    public bool OnPing(TimeSpan now, SwimMessage message)
    {
        if (message.ReplyTo is not { } replyTo)
        {
            return false;
        }

        if (message.Target != node.Record.Identity)
        {
            SendMismatch(message, replyTo);
            return false;
        }

        if (node.Members.TryGet(message.From.Id, out var sender) && sender.IsLive)
        {
            standing.Note(now, sender.Id, isMember: true);
        }

        node.Send(replyTo, MessageKind.Ack, message.Sequence, node.Record.Identity, updates: dissemination.UpdatesFor(sender));
        return message.From.Id != node.Id && (sender is null || sender.Generation != message.From.Generation);
    }

    /// <summary>
    /// Tells the sender that it looks for a process that no longer runs here, or for an earlier life of this one. Only members,
    /// and those that look for an earlier life, learn who runs here now.
    /// </summary>
    public void SendMismatch(SwimMessage message, IPEndPoint replyTo)
    {
        if (!node.IsConflicted)
        {
            var isMember = message.Target.Id == node.Id || node.Members.TryGet(message.From.Id, out _);
            node.Send(replyTo, MessageKind.Mismatch, message.Sequence, message.Target, updates: isMember ? [MemberUpdate.Alive(node.Record)] : null);
        }
    }

    /// <returns>Whether this answers a probe.</returns>
    public bool OnAck(TimeSpan now, SwimMessage message)
    {
        if (_probes.TryGetValue(message.Sequence, out var probe) && message.Target == new NodeIdentity(probe.Target.Id, probe.Generation))
        {
            _probes.Remove(message.Sequence);
            node.Health.Adjust(-1);
            if (probe is { IsInTurn: true, IsLate: false })
            {
                heartbeats.Receive(now, probe.Target, isAnswer: true);
            }

            if (!message.Updates.Any(IsAgainstLocal))
            {
                standing.Note(now, probe.Target.Id, isMember: true);
            }

            return true;
        }

        if (_helperProbes.Remove(message.Sequence, out var helperProbe) && message.Target == helperProbe.Target)
        {
            helperProbe.IsAnswered = true;
            node.Send(helperProbe.ReplyTo, MessageKind.Ack, helperProbe.AskersSequence, helperProbe.Target);
            return true;
        }

        return false;
    }

    /// <summary>Probes a member on behalf of another node.</summary>
    public void OnPingRequest(TimeSpan now, SwimMessage message)
    {
        if (message is not { ReplyTo: { } replyTo, TargetAddress: { } address } || node.IsConflicted)
        {
            return;
        }

        var probe = new HelperProbe(node.NextSequence(), replyTo, message.Sequence, message.Target);
        _helperProbes.Add(probe.Sequence, probe);
        node.Timers.Add(now + node.Settings.ProbeTimeout, TimerKind.HelperTimeout, probe);
        node.Members.TryGet(message.Target.Id, out var target);
        node.Send(address, MessageKind.Ping, probe.Sequence, message.Target, replyTo: true, updates: dissemination.UpdatesFor(target));
    }

    /// <summary>Handles <see cref="TimerKind.HelperTimeout"/>: tells the asker that there is no answer yet.</summary>
    public void SendNack(TimeSpan now, HelperProbe probe)
    {
        if (!probe.IsAnswered && !probe.IsNacked && _helperProbes.ContainsKey(probe.Sequence))
        {
            // A late answer is passed on too, until the asker has given up.
            probe.IsNacked = true;
            node.Timers.Add(now + (8 * node.Settings.ProbeInterval), TimerKind.HelperTimeout, probe);
            node.Send(probe.ReplyTo, MessageKind.Nack, probe.AskersSequence, probe.Target);
        }
        else
        {
            _helperProbes.Remove(probe.Sequence);
        }
    }

    public void OnNack(SwimMessage message)
    {
        if (_probes.TryGetValue(message.Sequence, out var probe))
        {
            probe.Nacks++;
        }
    }

    /// <summary>Another process runs at a member's address.</summary>
    public void OnMismatch(TimeSpan now, SwimMessage message)
    {
        if (_probes.Remove(message.Sequence, out var probe)
            && probe.Target.IsLive
            && probe.Target.Generation == probe.Generation
            && message.Target.Id == probe.Target.Id
            && message.From.Id != probe.Target.Id)
        {
            states.Accuse(now, probe.Target);
        }
        else if (message.From.Id != message.Target.Id && node.Members.TryGet(message.Target.Id, out var failed) && failed.State == MemberState.Failed)
        {
            failed.IsReplaced = true;
        }
    }

    /// <summary>Drops the node's own probes, as when it leaves.</summary>
    public void CancelOwn() => _probes.Clear();

    /// <summary>Drops all probes: their answers may have been lost during a pause.</summary>
    public void Cancel()
    {
        _probes.Clear();
        _helperProbes.Clear();
    }

    private bool IsAgainstLocal(MemberUpdate update) => update.Subject.Id == node.Id && update.State != MemberState.Alive;

    /// <summary>
    /// A member doesn't answer. If those that follow it have crashed too, nobody may be left that probes them in turn, so the next one is probed now.
    /// </summary>
    private void ProbeBehind(TimeSpan now, MemberEntry target)
    {
        node.Members.Nearest(target.Record!.RingHash, forwards: true, 1, _helpers, target);
        if (_helpers.Count > 0)
        {
            ProbeNow(now, _helpers[0]);
        }
    }

    private void Start(TimeSpan now, MemberEntry target, bool inTurn) =>
        Start(new Probe(node.NextSequence(), target, now + ScaledInterval, inTurn), now + ScaledTimeout);

    private void Start(Probe probe, TimeSpan timeout)
    {
        node.Statistics.ProbesStarted++;
        var target = probe.Target;
        _probes.Add(probe.Sequence, probe);
        node.Timers.Add(timeout, TimerKind.ProbeTimeout, probe);
        node.Timers.Add(probe.End, TimerKind.ProbeEnd, probe);
        node.Send(
            target.Record!.Address,
            probe.IsInTurn ? MessageKind.Heartbeat : MessageKind.Ping,
            probe.Sequence,
            target.Identity,
            replyTo: true,
            updates: dissemination.UpdatesFor(target));
    }

    private bool IsPending(Probe probe) => _probes.TryGetValue(probe.Sequence, out var pending) && pending == probe;
}

/// <summary>A probe in flight.</summary>
internal sealed class Probe(uint sequence, MemberEntry target, TimeSpan end, bool isInTurn)
{
    public uint Sequence { get; } = sequence;

    public MemberEntry Target { get; } = target;

    /// <summary>The target's generation when it was asked.</summary>
    public ulong Generation { get; } = target.Generation;

    public TimeSpan End { get; } = end;

    /// <summary>Whether it's one of those at regular intervals, so that its answer is a heartbeat.</summary>
    public bool IsInTurn { get; } = isInTurn;

    /// <summary>Whether the first question wasn't answered in time. A later answer is a sign of life, but too little of what the member sends arrives.</summary>
    public bool IsLate { get; set; }

    public int HelpersAsked { get; set; }

    public int Nacks { get; set; }
}

/// <summary>A probe on behalf of another node.</summary>
internal sealed class HelperProbe(uint sequence, IPEndPoint replyTo, uint askersSequence, NodeIdentity target)
{
    public uint Sequence { get; } = sequence;

    public IPEndPoint ReplyTo { get; } = replyTo;

    public uint AskersSequence { get; } = askersSequence;

    public NodeIdentity Target { get; } = target;

    public bool IsAnswered { get; set; }

    public bool IsNacked { get; set; }
}
