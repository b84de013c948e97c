namespace RpcNet.Cluster.Swim;

/// <summary>
/// Changes the state of other members: suspect, failed, left. Makes all that belongs to it happen together: the member table, the
/// suspicion, the event, and the news for others.
/// </summary>
/// <remarks>
/// <see cref="Probing"/>, <see cref="Quarantine"/> and the heartbeats accuse members here; <see cref="ReceivedUpdates"/> applies
/// what others say, and <see cref="Quorum"/> removes members for good. Has no state of its own.
/// </remarks>
internal sealed class MemberStates(
    LocalNode node,
    Suspicions suspicions,
    Dissemination dissemination,
    Heartbeats heartbeats,
    Acceptance acceptance,
    WatchedNewcomers watched,
    Probations probations,
    ReachabilityCheck reachability,
    PartitionDetector partitions,
    Interruptions interruptions,
    ShortLives shortLives)
{
    /// <summary>The local node finds a member unreachable: it becomes suspect, or the suspicion is confirmed.</summary>
    public void Accuse(TimeSpan now, MemberEntry entry, double? phi = null)
    {
        if (now < interruptions.NoVerdictsBefore || !node.IsActive)
        {
            return;
        }

        var incarnation = node.Rules.AccusedIncarnation(entry);
        var update = MemberUpdate.Accuse(MemberState.Suspect, entry.Identity, incarnation, node.Id);
        if (entry.State == MemberState.Suspect && incarnation == entry.Incarnation)
        {
            ConfirmSuspicion(now, entry, update);
            return;
        }

        node.Statistics.SuspicionsOriginated++;

        // If gossip of its failure has missed the local node, nobody is left to confirm the suspicion.
        Suspect(now, entry, incarnation, node.Id, phi, isShort: entry.CalledFailed == (entry.Generation, entry.Incarnation));
        dissemination.Spread(now, update);
    }

    /// <summary>Begins a suspicion.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="entry">A member that is alive, or suspect already.</param>
    /// <param name="incarnation">The incarnation that is accused.</param>
    /// <param name="accuser">Who accuses it.</param>
    /// <param name="phi">φ when that's the reason.</param>
    /// <param name="isShort">Whether the member gets the minimum time to refute.</param>
    public void Suspect(TimeSpan now, MemberEntry entry, ulong incarnation, NodeId accuser, double? phi = null, bool isShort = false)
    {
        var wasSuspect = entry.State == MemberState.Suspect;
        suspicions.End(entry);
        node.Members.Update(entry, entry.Generation, incarnation, MemberState.Suspect, entry.Record, now);
        suspicions.Begin(now, entry, accuser, isShort);
        node.Effects.Changed(entry);
        if (!wasSuspect)
        {
            node.Effects.Notify(new SwimEvent(SwimEventKind.Suspected)
            {
                Record = entry.Record,
                Accuser = accuser,
                Phi = phi ?? heartbeats.Monitor.Phi(entry.Id, now),
            });
            watched.NoteLoss(now, entry.Id);
            partitions.NoteSuspicion(now);
            if (reachability.IsDue)
            {
                reachability.Start(now);
            }
        }
    }

    /// <summary>Another node accuses a suspect too. Passes the accusation on while it still shortens the suspicion.</summary>
    public void ConfirmSuspicion(TimeSpan now, MemberEntry entry, MemberUpdate accusation)
    {
        if (suspicions.Confirm(entry, accusation.Accuser) is not { } suspicion)
        {
            return;
        }

        if (suspicion.Deadline <= now)
        {
            ExpireSuspicion(now, suspicion);
        }
        else
        {
            dissemination.Spread(now, accusation);
        }
    }

    /// <summary>Handles <see cref="TimerKind.SuspicionEnd"/>: a suspect that hasn't refuted in time has failed.</summary>
    public void ExpireSuspicion(TimeSpan now, Suspicion suspicion)
    {
        if (suspicions.TryExpire(now, suspicion) && node.Rules.SuspicionExpires)
        {
            node.Statistics.FailuresDeclared++;
            DeclareFailed(now, suspicion.Suspect, isVerdict: false);
        }
    }

    /// <summary>The local node declares a member failed.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="entry">The member.</param>
    /// <param name="isVerdict">Whether most of its monitors agree, so that refutations don't help.</param>
    public void DeclareFailed(TimeSpan now, MemberEntry entry, bool isVerdict) =>
        MarkDead(now, entry, entry.Generation, entry.Incarnation, MemberUpdate.Accuse(MemberState.Failed, entry.Identity, entry.Incarnation, node.Id, isVerdict));

    /// <summary>A member has restarted. Its old life failed, if nobody has noticed that yet.</summary>
    public void EndOldLife(TimeSpan now, MemberEntry entry)
    {
        suspicions.End(entry);
        reachability.Hear(entry.Id);
        shortLives.NoteFailure(now, entry);
        if (entry.IsLive && node.Rules.RestartEndsOldLife)
        {
            heartbeats.Monitor.Forget(entry.Id);
            node.Members.Update(entry, entry.Generation, entry.Incarnation, MemberState.Failed, entry.Record, now);
            node.Effects.Changed(entry);
            node.Effects.Notify(new SwimEvent(SwimEventKind.Failed) { Record = entry.Record });
        }
    }

    /// <summary>Removes a failed member for good: it no longer counts for the quorum, and returns only as a new member.</summary>
    public void Remove(TimeSpan now, MemberEntry entry) =>
        MarkDead(now, entry, entry.Generation, entry.Incarnation, MemberUpdate.Left(entry.Identity, entry.Incarnation));

    /// <summary>A member has failed or left.</summary>
    public void MarkDead(TimeSpan now, MemberEntry entry, ulong generation, ulong incarnation, MemberUpdate update)
    {
        var state = update.State;
        var wasLive = entry.IsLive;
        var isNew = wasLive || generation != entry.Generation;
        var record = entry.Record;
        if (state == MemberState.Failed && entry.State == MemberState.Alive)
        {
            watched.NoteLoss(now, entry.Id);
        }

        if (state == MemberState.Failed || generation != entry.Generation)
        {
            shortLives.NoteFailure(now, entry);
        }

        suspicions.End(entry);
        node.Members.Update(entry, generation, incarnation, state, record, now);
        if (state == MemberState.Failed)
        {
            probations.NoteFailure(now, entry, update.IsVerdict, isNew);
        }
        else
        {
            acceptance.Forget(entry.Id);
        }

        heartbeats.Monitor.Forget(entry.Id);
        node.Effects.Changed(entry);
        if (wasLive)
        {
            var kind = state == MemberState.Left ? SwimEventKind.Left : SwimEventKind.Failed;
            node.Effects.Notify(new SwimEvent(kind) { Record = record, Accuser = update.Accuser });
        }

        dissemination.Spread(now, update);
        if (!node.Rules.KeepsDeadMembers)
        {
            node.Members.Remove(entry);
            acceptance.Forget(entry.Id);
        }
    }
}
