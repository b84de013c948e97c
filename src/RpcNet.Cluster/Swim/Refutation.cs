namespace RpcNet.Cluster.Swim;

/// <summary>
/// Answers what others say about the local node. It refutes a suspicion or a failure by publishing its record under a higher
/// incarnation, which only the node itself may raise.
/// </summary>
/// <remarks>Called by <see cref="ReceivedUpdates"/>. Publishes records through <see cref="Dissemination"/>.</remarks>
internal sealed class Refutation(
    LocalNode node,
    Dissemination dissemination,
    Heartbeats heartbeats,
    PartitionDetector partitions,
    Interruptions interruptions,
    IdConflict conflict,
    Quorum quorum,
    Standing standing)
{
    /// <summary>
    /// How far above the known one an incarnation may be that others report. Otherwise a false claim could use up all of them.
    /// </summary>
    public const ulong MaxLeap = 1 << 24;

    private static readonly TimeSpan MinIntervalWhenFailed = TimeSpan.FromSeconds(1);

    private TimeSpan _nextWhenFailed = TimeSpan.MinValue;
    private TimeSpan _nextDoubt = TimeSpan.MinValue;

    /// <summary>The newest accusation that came without an interruption. A later interruption doesn't excuse it.</summary>
    private (ulong Generation, ulong Incarnation) _heardInTime;

    public void Receive(TimeSpan now, MemberUpdate update, NodeId source)
    {
        var own = node.Record;
        if (!node.IsActive || node.IsFromFuture(now, update.Subject.Generation))
        {
            return;
        }

        if (update.Subject.Generation < own.Generation)
        {
            conflict.ReceiveEarlier(now, update);
            return;
        }

        // Members also pass on what others say, so that it can be refuted.
        if (update.State == MemberState.Left || (update.State == MemberState.Failed && update.Accuser == source) || update.Subject.Generation > own.Generation)
        {
            standing.Note(now, source, isMember: false);
        }

        if (update.Subject.Generation > own.Generation)
        {
            conflict.Receive(now, update);
            return;
        }

        if (update.Incarnation > own.Incarnation + MaxLeap)
        {
            return;
        }

        switch (update.State)
        {
            case MemberState.Alive when update.Record!.Address.Equals(own.Address):
                if (update.Incarnation > own.Incarnation)
                {
                    // Only this process raises its incarnation, so an earlier one had the same generation.
                    dissemination.Publish(now, update.Incarnation + 1);
                }

                if (update.Record.Flags.HasFlag(RecordFlags.Counted))
                {
                    quorum.AcceptAgain(now);
                }

                break;
            case MemberState.Alive:
                conflict.Receive(now, update);
                break;
            case MemberState.Left when !standing.IsMember(now):
                // The cluster removed the local node while it was away.
                quorum.LoseAcceptance();
                conflict.BeginGeneration(now, own.Generation + 1);
                break;
            case MemberState.Left:
                break;
            case MemberState.Suspect:
                Refute(now, update);
                break;
            default:
                if (!standing.IsMember(now))
                {
                    node.NoteCalledFailed(now);
                }

                // The others send no heartbeats to a member that they consider failed.
                heartbeats.Monitor.Resume(now);
                if (now >= _nextWhenFailed)
                {
                    // During a probation the others refuse every refutation, and each refusal accuses the node again.
                    _nextWhenFailed = now + MinIntervalWhenFailed;
                    Refute(now, update);
                }

                break;
        }
    }

    private bool WasHeardInTime(MemberUpdate accusation) =>
        accusation.Subject.Generation == _heardInTime.Generation && accusation.Incarnation <= _heardInTime.Incarnation;

    /// <summary>A record that was published for another reason, such as new tags, has no excuse and would lead to a probation.</summary>
    private bool OwesExcuse(MemberUpdate accusation) =>
        accusation.State == MemberState.Failed && !WasHeardInTime(accusation) && !node.Record.Flags.HasFlag(RecordFlags.Resumed);

    private void Refute(TimeSpan now, MemberUpdate accusation)
    {
        var accused = accusation.Incarnation;
        var isExcused = interruptions.IsExcused(now) || partitions.IsPartitioned;
        if (!isExcused && !WasHeardInTime(accusation))
        {
            _heardInTime = (accusation.Subject.Generation, accused);
        }

        if (!OwesExcuse(accusation) && !node.Rules.CallsForRefutation(node.Record.Incarnation, accused))
        {
            if (!dissemination.IsPending(node.Id))
            {
                // This was refuted before, but the refutation hasn't reached everybody.
                dissemination.Spread(now, MemberUpdate.Alive(node.Record));
            }

            return;
        }

        node.Statistics.Refutations++;
        if (now >= _nextDoubt)
        {
            // Each answered probe makes up for it, so accusations without end don't slow this node down.
            _nextDoubt = now + node.Settings.ProbeInterval;
            node.Health.Adjust(1);
        }

        dissemination.Publish(
            now,
            node.Rules.RefutingIncarnation(node.Record.Incarnation, accused),
            flags: isExcused ? RecordFlags.Resumed : RecordFlags.None);
    }
}
