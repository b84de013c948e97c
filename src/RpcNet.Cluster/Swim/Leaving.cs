namespace RpcNet.Cluster.Swim;

/// <summary>
/// Leaves the cluster: pings members with the news until they confirm it. In large clusters only some are told directly, and
/// gossip tells the others.
/// </summary>
/// <remarks>
/// Called by the <see cref="SwimMachine"/>. Ends with <see cref="SwimEventKind.LeaveCompleted"/>: when all who were told have
/// confirmed or are gone; when some have and gossip has sent the news as often as any other; or after the timeout, as a failure.
/// </remarks>
internal sealed class Leaving(LocalNode node, Dissemination dissemination, Probing probing, Suspicions suspicions, ShortLives shortLives)
{
    private const int MaxDirectNotices = 32;

    /// <summary>With this many confirmations gossip spreads the news, even if others who were told don't answer.</summary>
    private const int EnoughConfirmations = 3;

    private readonly Dictionary<uint, MemberEntry> _unconfirmed = [];
    private TimeSpan _started;
    private int _confirmations;

    public void Begin(TimeSpan now)
    {
        if (node.Phase != NodePhase.Running)
        {
            if (node.Phase == NodePhase.Created)
            {
                node.Phase = NodePhase.Left;
            }

            if (node.Phase == NodePhase.Left)
            {
                node.Effects.Notify(new SwimEvent(SwimEventKind.LeaveCompleted) { Favourable = true });
            }

            return;
        }

        node.Phase = NodePhase.Leaving;
        _started = now;
        probing.CancelOwn();
        var told = new List<MemberEntry>();
        node.Members.PickLive(MaxDirectNotices, told);
        if (told.Count == 0 || node.IsConflicted)
        {
            End(isConfirmed: true);
            return;
        }

        foreach (var member in told)
        {
            _unconfirmed.Add(node.NextSequence(), member);
        }

        shortLives.HandOver(now);
        dissemination.SpreadLeave();
        Notify();
        node.Timers[PeriodicTask.Gossip] = now + node.Settings.GossipInterval;
    }

    /// <summary>Tells those that haven't confirmed again, or ends the leave.</summary>
    public void Continue(TimeSpan now)
    {
        foreach (var (sequence, member) in _unconfirmed)
        {
            if (!member.IsLive)
            {
                _unconfirmed.Remove(sequence);
            }
        }

        var isKnown = _unconfirmed.Count == 0 || (_confirmations >= EnoughConfirmations && !dissemination.IsPending(node.Id));
        if (isKnown || now - _started >= node.Settings.LeaveTimeout)
        {
            End(isKnown);
        }
        else
        {
            Notify();
        }
    }

    /// <returns>Whether this confirms the leave.</returns>
    public bool OnAck(SwimMessage message)
    {
        if (!_unconfirmed.TryGetValue(message.Sequence, out var member) || message.Target != member.Identity)
        {
            return false;
        }

        _unconfirmed.Remove(message.Sequence);
        _confirmations++;
        if (_unconfirmed.Count == 0)
        {
            End(isConfirmed: true);
        }

        return true;
    }

    private void Notify()
    {
        MemberUpdate[] news = [MemberUpdate.Left(node.Record.Identity, node.Record.Incarnation)];
        foreach (var (sequence, member) in _unconfirmed)
        {
            node.Send(member.Record!.Address, MessageKind.Ping, sequence, member.Identity, replyTo: true, updates: news);
        }
    }

    private void End(bool isConfirmed)
    {
        node.Phase = NodePhase.Left;
        node.Timers.Clear();
        probing.Cancel();
        suspicions.Clear();
        _unconfirmed.Clear();
        node.Effects.Notify(new SwimEvent(SwimEventKind.LeaveCompleted) { Favourable = isConfirmed });
    }
}
