namespace RpcNet.Cluster.Swim;

/// <summary>
/// Looks after members that have failed or left: tells them when they still send messages, so that they can refute, and forgets
/// them after a while.
/// </summary>
/// <remarks>Called by the <see cref="SwimMachine"/> with messages and once a second.</remarks>
internal sealed class DeadMembers(
    LocalNode node,
    Dissemination dissemination,
    MemberStates states,
    Acceptance acceptance,
    Votes votes,
    Probations probations,
    Quarantine quarantine,
    Quorum quorum)
{
    private const int MaxNotified = 1024;
    private static readonly TimeSpan NoticeInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<NodeId, TimeSpan> _notified = [];

    /// <summary>A message came from a member that has failed or left.</summary>
    public void OnMessage(TimeSpan now, MemberEntry sender, SwimMessage message)
    {
        // The answers to a ping and to a join say it anyway.
        if (message.Kind is MessageKind.Ping or MessageKind.Heartbeat or MessageKind.Join
            || sender.Record is null
            || node.Phase != NodePhase.Running
            || (_notified.TryGetValue(sender.Id, out var last) && now - last < NoticeInterval))
        {
            return;
        }

        _notified[sender.Id] = now;
        node.Send(sender.Record.Address, MessageKind.Gossip, target: sender.Identity, updates: [dissemination.AccusationOf(sender)!]);
    }

    public void ForgetOld(TimeSpan now)
    {
        if (_notified.Count > MaxNotified)
        {
            _notified.Clear();
        }

        var dead = node.Members.Dead;
        var expired = dead.Where(e => now - e.StateSince > node.Settings.DeadMemberRetention).ToList();
        var excess = dead.Count - node.Settings.MaxDeadMembers;
        if (excess > expired.Count)
        {
            expired = [.. dead.OrderBy(static e => e.StateSince).Take(excess)];
        }

        foreach (var entry in expired)
        {
            if (entry.State == MemberState.Failed && node.Settings.Partition.Quorum == QuorumRule.Majority)
            {
                // Just forgetting it would let a cut-off minority become the majority of the members that it remembers.
                if (quorum.IsHeld)
                {
                    states.Remove(now, entry);
                }

                continue;
            }

            node.Members.Remove(entry);
            acceptance.Forget(entry.Id);
            votes.Forget(entry.Id);
            dissemination.Forget(entry.Id);
            probations.Forget(entry.Id);
            quarantine.Forget(entry.Id);
            _notified.Remove(entry.Id);
        }
    }
}
