using System.Net;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Settles which of two running processes with the local node's id keeps it. A process that has just joined gives way to a member that answers. If both
/// have been members, as after a partition, the earlier one gives way unless it alone has the quorum. The one that gives way is silent until the other is gone.
/// A later life that doesn't answer was one whose clock was ahead: this process takes a generation above it, unless the others consider it a member as it is.
/// </summary>
/// <remarks>
/// Called by <see cref="Refutation"/> with what others say, and by the <see cref="SwimMachine"/> with timers and messages. Sends pings.
/// <see cref="IdClaims"/> is the side of the other members.
/// </remarks>
internal sealed class IdConflict(LocalNode node, Dissemination dissemination, Standing standing, RecordRequests requests, Quorum quorum)
{
    /// <summary>After this many questions without an answer, the local process uses the id.</summary>
    private const int AttemptsBeforeTakeover = 3;

    /// <summary>It still gives way if one of this many is answered: a member may stand still for that long without failing.</summary>
    private const int MaxAttempts = 10;

    private const int MaxAnnouncements = 32;
    private const int MaxReported = 1024;

    /// <summary>The text of a question from a process that has the quorum.</summary>
    private const string HasQuorum = "quorum";

    private readonly HashSet<(ulong Generation, bool IsKept)> _reported = [];
    private (ulong Generation, IPEndPoint Address)? _rival;
    private uint _sequence;
    private int _attempts;
    private TimeSpan _nextCheck;
    private TimeSpan _newUntil = TimeSpan.MinValue;

    /// <summary>Where the other process runs.</summary>
    public IPEndPoint? RivalAddress => _rival?.Address;

    /// <summary>Others know the local node's id under a lower generation. That process has usually crashed, but it may still run elsewhere.</summary>
    public void ReceiveEarlier(TimeSpan now, MemberUpdate update)
    {
        if ((IsNewcomer(now) || !quorum.IsHeld)
            && update is { State: MemberState.Alive or MemberState.Suspect, Record: { } record }
            && !record.Address.Equals(node.Record.Address)
            && !record.Address.Equals(RivalAddress))
        {
            Contest(now, record.Generation, record.Address);
        }
    }

    /// <summary>Others know the local node's id under a generation that isn't lower than its own.</summary>
    public void Receive(TimeSpan now, MemberUpdate update)
    {
        if (_reported.Contains((update.Subject.Generation, true)))
        {
            Reclaim(now, update.Subject.Generation);
        }
        else if (update.State is MemberState.Failed or MemberState.Left)
        {
            BeginGeneration(now, update.Subject.Generation + 1);
        }
        else if (update.Record is not { } record)
        {
            return;
        }
        else if (record.Address.Equals(node.Record.Address))
        {
            BeginGeneration(now, record.Generation + 1);
        }
        else if (record.Generation == node.Record.Generation)
        {
            // Both started in the same millisecond. They can talk to each other only once their generations differ.
            if (IsNewcomer(now) || !standing.IsMember(now))
            {
                dissemination.Publish(now, incarnation: 1, generation: record.Generation + (ulong)node.Random.Next(1, 100));
                Contest(now, record.Generation, record.Address);
            }
        }
        else if (!(_rival?.Generation >= record.Generation))
        {
            Contest(now, record.Generation, record.Address);
        }
    }

    /// <summary>Handles <see cref="TimerKind.ConflictCheck"/>: asks whether the other process runs.</summary>
    public void Check(TimeSpan now)
    {
        if (_rival is not var (generation, address) || node.Phase != NodePhase.Running || now < _nextCheck)
        {
            return;
        }

        var isLater = generation > node.Record.Generation;
        if (_attempts == MaxAttempts
            || (_attempts == AttemptsBeforeTakeover && (isLater || node.IsConflicted) && !TakeOver(now, Math.Max(generation, node.Record.Generation) + 1)))
        {
            _rival = null;
            return;
        }

        if (generation > node.Record.Generation && !node.IsConflicted)
        {
            node.Send(address, MessageKind.Ping, _sequence, new NodeIdentity(node.Id, generation), replyTo: true, text: quorum.IsHeld ? HasQuorum : "");
        }
        else
        {
            node.AskForRecord(address, node.Id, _sequence);
        }

        if (_attempts++ == 0 && !isLater && !node.IsConflicted)
        {
            Announce();
        }

        quorum.Check(now);
        CheckAt(now + (2 * node.Settings.ProbeTimeout));
    }

    /// <summary>Handles an Ack or a Mismatch that may come from the other process.</summary>
    public void OnAnswer(TimeSpan now, SwimMessage message)
    {
        if (_rival is { } rival && message.Sequence == _sequence && message.From.Id == node.Id)
        {
            GiveWay(now, message.From.Generation, rival.Address);
        }
    }

    /// <summary>Decides whether a ping is answered. An answer to the other process makes that one give way.</summary>
    public bool MayAnswer(TimeSpan now, SwimMessage ping)
    {
        if (node.IsActive
            && ping.From.Id == node.Id
            && ping.From.Generation < node.Record.Generation
            && ping.Target == node.Record.Identity
            && ping.ReplyTo is { } address
            && (address.Equals(RivalAddress) || (ping.Text == HasQuorum && !quorum.IsHeld)))
        {
            GiveWay(now, ping.From.Generation, address);
        }

        return !node.IsConflicted;
    }

    /// <summary>The other process says that it has the same id.</summary>
    public void OnConflict(TimeSpan now, SwimMessage message)
    {
        if (node.IsActive && message.From.Id == node.Id && message.ReplyTo is { } address && !address.Equals(node.Record.Address))
        {
            Report(message.From.Generation, address, isKept: true);
            if (address.Equals(RivalAddress))
            {
                _rival = null;
                Reclaim(now, message.From.Generation);
            }
        }
    }

    /// <summary>
    /// Continues as if this process had just started, because others remember a later life of it, or that it left. To them this is
    /// a restart. Does nothing while the members consider this process one of them.
    /// </summary>
    /// <returns>Whether it continues so.</returns>
    public bool BeginGeneration(TimeSpan now, ulong generation)
    {
        if (!node.IsConflicted && standing.IsMember(now))
        {
            return false;
        }

        node.IsConflicted = false;
        dissemination.Publish(now, incarnation: 1, generation: generation);
        return true;
    }

    private bool IsNewcomer(TimeSpan now) => requests.IsNewcomer(now) || now < _newUntil || node.Members.Live.Count + node.Members.Dead.Count == 0;

    private void Contest(TimeSpan now, ulong generation, IPEndPoint address)
    {
        Watch(generation, address);
        if (IsNewcomer(now))
        {
            node.ContestedUntil = now + (2 * node.Settings.ProbeTimeout);
        }

        // By then the rest of the message has been read.
        CheckAt(now);
    }

    private void GiveWay(TimeSpan now, ulong generation, IPEndPoint address)
    {
        Watch(generation, address);
        node.IsConflicted = true;
        node.Send(address, MessageKind.Conflict, replyTo: true);
        Report(generation, address, isKept: false);
        quorum.Check(now);

        // Processes that have both given way must not both come back at once.
        CheckAt(now + node.Settings.ProbeInterval + node.Jitter(2 * node.Settings.ProbeInterval));
    }

    /// <summary>The other process is gone, or never was.</summary>
    private bool TakeOver(TimeSpan now, ulong generation)
    {
        if (!BeginGeneration(now, generation))
        {
            return false;
        }

        _newUntil = now + node.Settings.Partition.StableViewTime;
        node.Timers[PeriodicTask.Seeds] = now;
        node.Timers.Add(now, TimerKind.EarlySync);
        return true;
    }

    /// <summary>The other process has given way, but members have taken it for a restart.</summary>
    private void Reclaim(TimeSpan now, ulong generation)
    {
        if (generation >= node.Record.Generation && !node.IsFromFuture(now, generation))
        {
            dissemination.Publish(now, incarnation: 1, generation: generation + 1);
        }
    }

    /// <summary>Each member waits for the earlier process before it passes the restart on. Told at once, they all wait at the same time.</summary>
    private void Announce()
    {
        var members = new List<MemberEntry>();
        node.Members.PickLive(MaxAnnouncements, members);
        foreach (var member in members)
        {
            node.Send(member.Record!.Address, MessageKind.Gossip, target: member.Identity, updates: [MemberUpdate.Alive(node.Record)]);
        }
    }

    private void Watch(ulong generation, IPEndPoint address) => (_rival, _attempts, _sequence) = ((generation, address), 0, node.NextSequence());

    private void CheckAt(TimeSpan time)
    {
        _nextCheck = time;
        node.Timers.Add(time, TimerKind.ConflictCheck);
    }

    private void Report(ulong generation, IPEndPoint address, bool isKept)
    {
        if (_reported.Count == MaxReported)
        {
            _reported.Clear();
        }

        if (_reported.Add((generation, isKept)))
        {
            node.Effects.Notify(new SwimEvent(SwimEventKind.Conflict) { Record = node.Record, Address = address, Favourable = isKept });
        }
    }
}
