using System.Collections.Frozen;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Applies what others say about members, in gossip and in table rows, if it's newer than what is known. The order for one id:
/// higher generation; within it Left; then higher incarnation; at the same incarnation Failed over Suspect over Alive. What others
/// say about a member counts when it says so itself, or doesn't answer; see <see cref="RecordRequests"/>, <see cref="Inquiries"/>
/// and <see cref="Verdicts"/>.
/// </summary>
/// <remarks>
/// Called by the <see cref="SwimMachine"/>, <see cref="Joining"/> and <see cref="ReceivedRows"/> with each message. Passes what is
/// new on to others and reports it. What others say about the local node goes to <see cref="Refutation"/>. Has no state of its
/// own.
/// </remarks>
internal sealed class ReceivedUpdates(
    LocalNode node,
    MemberStates states,
    Suspicions suspicions,
    Dissemination dissemination,
    Acceptance acceptance,
    WatchedNewcomers watched,
    Probations probations,
    Refutation refutation,
    Inquiries inquiries,
    Verdicts verdicts,
    RecordRequests requests,
    IdClaims claims,
    ShortLives shortLives)
{
    /// <summary>
    /// The monitors reach a verdict over seconds, in which its subject goes on refuting other accusations. It counts against
    /// these incarnations too.
    /// </summary>
    private const ulong VerdictSlack = 4;

    /// <summary>No message of an earlier process arrives this long after the end of a later one.</summary>
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(5);

    /// <summary>Applies updates that were passed on by gossip.</summary>
    public void Apply(TimeSpan now, SwimMessage message)
    {
        var source = message.From;
        foreach (var update in message.Updates)
        {
            if (update.Subject.Id == node.Id)
            {
                refutation.Receive(now, update, source.Id);
                continue;
            }

            if (update.State is MemberState.Suspect or MemberState.Failed && node.Members.TryGet(source.Id, out var accuser) && !accuser.IsLive)
            {
                // A node that is cut off can't reach anybody. It learns that it's considered failed, and has to come back first.
                continue;
            }

            node.Members.TryGet(update.Subject.Id, out var entry);
            if (!IsPlausible(now, entry, update, source))
            {
                continue;
            }

            switch (update.State)
            {
                case MemberState.Alive:
                    ApplyAlive(now, entry, update, source);
                    break;
                case MemberState.Suspect:
                    shortLives.ReportIfUnknown(update.Subject);
                    ApplySuspect(now, entry, update);
                    break;
                default:
                    shortLives.ReportIfUnknown(update.Subject);
                    ApplyDead(now, entry, update, source);
                    break;
            }
        }
    }

    /// <summary>Applies a confirmed record of a member's known life, or of a later one.</summary>
    public void ApplyRecord(TimeSpan now, MemberEntry entry, MemberUpdate update, NodeId source)
    {
        if (update.Subject.Generation > entry.Generation)
        {
            ApplyRestart(now, entry, update);
        }
        else
        {
            ApplyNewIncarnation(now, entry, update, source);
        }
    }

    /// <summary>Applies a claim about a member that was asked and hasn't answered, or confirms the suspicion of it.</summary>
    public void EndInquiry(TimeSpan now, Inquiry inquiry)
    {
        if (!inquiries.End(inquiry))
        {
            return;
        }

        if (inquiry.Claim is { } claim)
        {
            var isLaterLife = claim.Subject.Generation > inquiry.Member.Generation;
            var incarnation = isLaterLife ? claim.Incarnation : Math.Max(claim.Incarnation, inquiry.Member.Incarnation);
            states.MarkDead(now, inquiry.Member, claim.Subject.Generation, incarnation, claim);
        }
        else if (inquiry.Member.State == MemberState.Suspect && !node.IsLate(now, inquiry.End))
        {
            states.Accuse(now, inquiry.Member);
        }
    }

    /// <summary>
    /// Whether a member can have published this. Nobody but the member itself may raise its counters so far that it can't go above
    /// them any more.
    /// </summary>
    public bool IsPlausible(TimeSpan now, MemberEntry? entry, MemberUpdate update, NodeIdentity source) =>
        source == update.Subject
        || (!node.IsFromFuture(now, update.Subject.Generation)
            && (entry is null
                || update.Subject.Generation != entry.Generation
                || update.Incarnation <= entry.Incarnation + Refutation.MaxLeap));

    public void ApplyAlive(TimeSpan now, MemberEntry? entry, MemberUpdate update, NodeIdentity source)
    {
        var record = update.Record!;
        if (record.FindRefusal() is { } refusal)
        {
            // Another member has let this node in.
            node.Statistics.MembersIgnored++;
            node.Effects.Refused(record.Address, refusal);
            return;
        }

        var isOwnWord = source == record.Identity;
        if (isOwnWord)
        {
            requests.OnAnswer(now, record.Id);
        }
        else if (IsNew(entry, record) && !requests.Ask(now, record, source.Id) && (entry is not null || !requests.IsNewcomer(now)))
        {
            shortLives.Watch(now, record.Identity);
            return;
        }

        if (entry is null)
        {
            if (node.LiveCount + 1 > node.Settings.MaxMembers)
            {
                node.Statistics.MembersIgnored++;
                return;
            }

            entry = new MemberEntry(record.Id, record.Generation, record.Incarnation, MemberState.Alive, record, now);
            node.Members.Add(entry);
            acceptance.Note(now, record, isNewLife: true, counts: false);
            watched.NoteJoin(now, record.Id);
            ReportJoined(now, entry, update);
        }
        else if (record.Generation >= entry.Generation)
        {
            if (!claims.Hold(now, entry, update, source.Id))
            {
                ApplyRecord(now, entry, update, source.Id);
            }
        }
        else if (!entry.IsLive && now - entry.StateSince > LongestDelay)
        {
            // The later life may have been invented, or that of a second process with this id.
            if (isOwnWord)
            {
                ApplyRestart(now, entry, update);
            }
            else
            {
                requests.Ask(now, record, source.Id);
            }
        }
    }

    /// <summary>Whether a record says more than that a member goes on as it is.</summary>
    private static bool IsNew(MemberEntry? entry, MemberRecord record) =>
        entry is null
        || record.Generation > entry.Generation
        || (record.Generation == entry.Generation
            && (entry.Announced ?? entry.Record) is { } known
            && record.Incarnation > known.Incarnation
            && Differ(record, known));

    private static bool Differ(MemberRecord a, MemberRecord b) => !a.Address.Equals(b.Address) || !MemberRecord.HaveSameTags(a.Tags, b.Tags);

    /// <summary>A member is back under a higher generation, which ends its old life if nobody has noticed that yet.</summary>
    private void ApplyRestart(TimeSpan now, MemberEntry entry, MemberUpdate update)
    {
        var record = update.Record!;
        acceptance.Note(now, record, isNewLife: true, counts: entry.State != MemberState.Left && acceptance.IsAccepted(entry.Id));
        watched.NoteJoin(now, record.Id);
        states.EndOldLife(now, entry);
        SetAlive(now, entry, record);
        ReportJoined(now, entry, update);
    }

    private void ApplyNewIncarnation(TimeSpan now, MemberEntry entry, MemberUpdate update, NodeId source)
    {
        var record = update.Record!;
        if (!node.Rules.AliveSupersedes(entry, record.Incarnation))
        {
            if (record.Flags.HasFlag(RecordFlags.Counted) && !acceptance.IsAccepted(entry.Id))
            {
                acceptance.Note(now, record, isNewLife: false, counts: true);
            }

            AdoptNewerRecord(now, entry, record, source);
            return;
        }

        acceptance.Note(now, record, isNewLife: false, counts: false);
        if (!entry.IsLive)
        {
            if (entry.State == MemberState.Left || MayReturn(now, entry, record, source))
            {
                var wasAlone = node.Members.Live.Count == 0;
                acceptance.NoteReturn(now, entry.Id);
                SetAlive(now, entry, record);
                ReportJoined(now, entry, update);
                if (wasAlone)
                {
                    // Others may have come and failed meanwhile. They count for the quorum, but comparisons look at live members only.
                    node.SendTableRequest(entry);
                }
            }
            else if (source == record.Id)
            {
                entry.Announced = record;
            }

            return;
        }

        var wasSuspect = entry.State == MemberState.Suspect;
        var previous = entry.Record!.Tags;
        suspicions.End(entry);
        SetAlive(now, entry, record);
        node.Effects.Changed(entry);
        if (wasSuspect)
        {
            node.Effects.Notify(new SwimEvent(SwimEventKind.Recovered) { Record = record });
        }

        ReportTags(record, previous);
        dissemination.Spread(now, update);
    }

    /// <summary>
    /// A suspect's new incarnation may be known only from an accusation; its record follows here. And a member may correct what
    /// others have told of it.
    /// </summary>
    private void AdoptNewerRecord(TimeSpan now, MemberEntry entry, MemberRecord record, NodeId source)
    {
        if (entry.IsLive
            && record.Incarnation <= entry.Incarnation
            && (record.Incarnation > entry.Record!.Incarnation
                || (record.Incarnation == entry.Record.Incarnation && source == record.Id && Differ(record, entry.Record))))
        {
            var previous = entry.Record.Tags;
            acceptance.Note(now, record, isNewLife: false, counts: false);
            node.Members.Update(entry, record.Generation, entry.Incarnation, entry.State, record, now);
            node.Effects.Changed(entry);
            ReportTags(record, previous);
        }
    }

    private bool MayReturn(TimeSpan now, MemberEntry entry, MemberRecord record, NodeId source)
    {
        var readmission = probations.Judge(now, entry, record, source);
        if (readmission == Readmission.RefusedAgain)
        {
            // The monitors' verdict also covers the incarnations that the member published while it spread.
            node.Members.Update(entry, entry.Generation, record.Incarnation, MemberState.Failed, entry.Record, now);
            node.Effects.Changed(entry);
            dissemination.Spread(now, MemberUpdate.Accuse(MemberState.Failed, entry.Identity, record.Incarnation, node.Id, isVerdict: true));
        }

        return readmission == Readmission.Granted;
    }

    public void ApplySuspect(TimeSpan now, MemberEntry? entry, MemberUpdate update)
    {
        if (entry is null
            || !entry.IsLive
            || update.Subject.Generation != entry.Generation
            || !node.Rules.AccusationApplies(entry, update.Incarnation))
        {
            return;
        }

        if (entry.State == MemberState.Suspect && update.Incarnation == entry.Incarnation)
        {
            states.ConfirmSuspicion(now, entry, update);
            return;
        }

        states.Suspect(now, entry, update.Incarnation, update.Accuser);
        dissemination.Spread(now, update);
    }

    public void ApplyDead(TimeSpan now, MemberEntry? entry, MemberUpdate update, NodeIdentity source)
    {
        var subject = update.Subject;
        if (entry is null)
        {
            return;
        }

        if (subject.Generation > entry.Generation)
        {
            if (entry.IsLive)
            {
                inquiries.Start(now, entry, update);
            }
            else
            {
                states.MarkDead(now, entry, subject.Generation, update.Incarnation, update);
            }
        }
        else if (subject.Generation != entry.Generation || !IsNewerDeath(entry, update))
        {
            return;
        }
        else if (entry.IsLive && update.State == MemberState.Left && source != subject)
        {
            inquiries.Start(now, entry, update);
        }
        else if (!MayStillRefute(now, entry, update, source))
        {
            states.MarkDead(now, entry, subject.Generation, Math.Max(update.Incarnation, entry.Incarnation), update);
        }
    }

    private bool IsNewerDeath(MemberEntry entry, MemberUpdate update) => update.State switch
    {
        _ when entry.State == MemberState.Left => false,
        MemberState.Left => true,
        _ when entry.IsLive => node.Rules.AccusationApplies(entry, update.IsVerdict ? update.Incarnation + VerdictSlack : update.Incarnation),
        _ => update.Incarnation > entry.Incarnation,
    };

    /// <summary>
    /// A failure that others declared counts here once the suspicion has been known here for its minimum. Otherwise neither the
    /// suspicion nor the refutation may have come through, because the accuser was cut off while it waited. The member gets that
    /// time now.
    /// </summary>
    private bool MayStillRefute(TimeSpan now, MemberEntry entry, MemberUpdate failure, NodeIdentity source)
    {
        if (failure.State != MemberState.Failed || (failure.IsVerdict && verdicts.Confirm(now, entry, source.Id)))
        {
            return false;
        }

        if (!entry.IsLive || failure.Incarnation < entry.Incarnation)
        {
            return failure.IsVerdict;
        }

        if (suspicions.Find(entry.Id) is not { } suspicion || failure.Incarnation > entry.Incarnation)
        {
            states.Suspect(now, entry, failure.Incarnation, failure.Accuser, isShort: true);
            dissemination.Spread(now, MemberUpdate.Accuse(MemberState.Suspect, failure.Subject, failure.Incarnation, failure.Accuser));
            return true;
        }

        if (now >= suspicion.Started + suspicion.Min)
        {
            return suspicion.IsAnswered(now);
        }

        suspicions.Shorten(suspicion);
        return true;
    }

    private void SetAlive(TimeSpan now, MemberEntry entry, MemberRecord record) =>
        node.Members.Update(entry, record.Generation, record.Incarnation, MemberState.Alive, record, now);

    private void ReportJoined(TimeSpan now, MemberEntry entry, MemberUpdate update)
    {
        node.Effects.Changed(entry);
        node.Effects.Notify(new SwimEvent(SwimEventKind.Joined) { Record = entry.Record });
        dissemination.Spread(now, update);
    }

    private void ReportTags(MemberRecord record, FrozenDictionary<string, string> previous)
    {
        if (!MemberRecord.HaveSameTags(record.Tags, previous))
        {
            node.Effects.Notify(new SwimEvent(SwimEventKind.TagsChanged) { Record = record, PreviousTags = previous });
        }
    }
}
