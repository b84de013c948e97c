namespace RpcNet.Cluster.Swim;

/// <summary>
/// Applies rows of another node's table. They may be old: a member that the other node considers failed may only have been
/// cut off from it. So nobody fails because of a row; the member is asked, and may refute. What members said of their own
/// departure counts.
/// </summary>
/// <remarks>Called by <see cref="Joining"/> and <see cref="PushPull"/>. Has no state of its own.</remarks>
internal sealed class ReceivedRows(
    LocalNode node,
    ReceivedUpdates updates,
    MemberStates states,
    Acceptance acceptance,
    WatchedNewcomers watched,
    Votes votes,
    Refutation refutation,
    Probing probing,
    Verdicts verdicts,
    ShortLives shortLives)
{
    public void Apply(TimeSpan now, SwimMessage message)
    {
        var source = message.From;
        foreach (var row in message.Updates)
        {
            if (row.Subject.Id == node.Id)
            {
                refutation.Receive(now, row, source.Id);
                continue;
            }

            node.Members.TryGet(row.Subject.Id, out var entry);
            if (!updates.IsPlausible(now, entry, row, source))
            {
                continue;
            }

            switch (row.State)
            {
                case MemberState.Alive:
                    updates.ApplyAlive(now, entry, row, source);
                    break;
                case MemberState.Suspect:
                    if (row.Record is { } described)
                    {
                        updates.ApplyAlive(now, entry, MemberUpdate.Alive(described), source);
                        node.Members.TryGet(row.Subject.Id, out entry);
                    }

                    updates.ApplySuspect(now, entry, MemberUpdate.Accuse(MemberState.Suspect, row.Subject, row.Incarnation, row.Accuser));
                    break;
                case MemberState.Left when entry is not null:
                    updates.ApplyDead(now, entry, row, source);
                    break;
                case MemberState.Failed when entry is { IsLive: true } && row.Subject == entry.Identity && verdicts.OnRow(now, entry, source.Id):
                    states.MarkDead(
                        now,
                        entry,
                        entry.Generation,
                        Math.Max(row.Incarnation, entry.Incarnation),
                        MemberUpdate.Accuse(MemberState.Failed, row.Subject, row.Incarnation, source.Id, isVerdict: true));
                    break;
                case MemberState.Failed when entry is { IsLive: true }:
                    VerifyFailedMember(now, entry, row);
                    break;
                case MemberState.Failed when row.Record is not null:
                    shortLives.ReportIfUnknown(row.Subject);
                    AddFailedMember(now, entry, row);
                    watched.NoteDoubt(row.Subject.Id);
                    break;
            }
        }

        foreach (var row in message.Updates)
        {
            votes.Merge(now, row.Subject.Id, row.Vote);
        }
    }

    /// <summary>
    /// Another node's table says that a live member has failed: tells the member, so that it can refute, and probes it.
    /// </summary>
    private void VerifyFailedMember(TimeSpan now, MemberEntry entry, MemberUpdate row)
    {
        if (row.Subject.Generation == entry.Generation && row.Incarnation >= entry.Incarnation)
        {
            var accusation = MemberUpdate.Accuse(MemberState.Failed, row.Subject, row.Incarnation, row.Accuser);
            node.Send(entry.Record!.Address, MessageKind.Gossip, target: entry.Identity, updates: [accusation]);
        }

        // Also if the row is about another life: the local node may be the only one that still lists this one.
        entry.CalledFailed = (entry.Generation, entry.Incarnation);
        probing.ProbeNow(now, entry);
    }

    /// <summary>A member that failed before the local node joined still counts for the quorum.</summary>
    private void AddFailedMember(TimeSpan now, MemberEntry? entry, MemberUpdate row)
    {
        if (entry is null)
        {
            entry = new MemberEntry(row.Subject.Id, row.Subject.Generation, row.Incarnation, MemberState.Failed, row.Record, now);
            node.Members.Add(entry);
            acceptance.Note(now, row.Record!, isNewLife: true, counts: false);
            node.Effects.Changed(entry);
        }
        else if (!entry.IsLive && entry.Generation < row.Subject.Generation)
        {
            node.Members.Update(entry, row.Subject.Generation, row.Incarnation, MemberState.Failed, row.Record, now);
            acceptance.Forget(entry.Id);
            acceptance.Note(now, row.Record!, isNewLife: true, counts: false);
            node.Effects.Changed(entry);
        }
        else if (entry.State == MemberState.Failed && entry.Generation == row.Subject.Generation)
        {
            // The local node may have missed its acceptance, or its last restart.
            acceptance.Note(now, row.Record!, isNewLife: false, counts: false);
            if (entry.Record?.Generation != entry.Generation)
            {
                node.Members.Update(entry, entry.Generation, Math.Max(entry.Incarnation, row.Incarnation), MemberState.Failed, row.Record, now);
                node.Effects.Changed(entry);
            }
        }
    }
}
