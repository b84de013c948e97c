using Answers = System.Collections.Generic.Dictionary<RpcNet.Cluster.NodeId, RpcNet.Cluster.Leases.LeaseAnswer>;

namespace RpcNet.Cluster.Leases;

/// <summary>The default store, for one lease: it's written when a quorum of the members has promised it.</summary>
/// <remarks>One call at a time.</remarks>
internal sealed class QuorumLeaseStore(LeaseVoters voters, ILeaseQuorum quorum, string lease, TimeSpan duration) : ILeaseStore
{
    /// <summary>A holder that is cut off must have stopped before the others can stop counting it.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(30);

    /// <summary>So many members may all ask each other at once. More take turns.</summary>
    private const int FewMembers = 5;

    /// <summary>How long to wait for the members beyond a majority, since any of them may know a higher fencing number.</summary>
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(250);

    /// <summary>How long to wait for a member that may need a new connection first.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(1);

    private readonly ClusterNode _node = voters.Links.Node;
    private readonly TimeProvider _time = voters.Links.Time;
    private readonly LeaseRequest _read = new(LeaseStep.Read, lease, new LeaseRecord { Duration = duration });

    /// <summary>Both clocks before the last write that a majority granted.</summary>
    private ClockReading _granted;

    public async ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken)
    {
        ThrowIfExcluded();
        ThrowIfTooFew(_node.Members.Select(static m => m.Id));

        // The holder renews with all members, so waiting for a lease costs no messages.
        if (voters.Answer(_read).Record is { Holder: not null } promised)
        {
            return promised;
        }

        if (await AskForTurnAsync().ConfigureAwait(false) is { IsGranted: false, Record: var seen })
        {
            return seen.Holder is not null ? seen : throw new NoMajorityException("another member asks for the lease", isExpected: true);
        }

        var answers = await voters.AskAllAsync(_read, ShortWait, IsDecided, cancellationToken).ConfigureAwait(false);
        var records = answers.Values.Select(static a => a.Record).ToList();
        var held = records.Find(static r => r.Holder is not null);
        if (held.Holder is null && !MayTake(answers))
        {
            ThrowIfTooFew(answers.Keys);
            throw new NoMajorityException("members have just started, so a lease that they promised before may still last", isExpected: true);
        }

        return held with { FencingNumber = records.Max(static r => r.FencingNumber) };

        bool IsDecided(Answers granted) => granted.Values.Any(static a => a.Record.Holder is not null) || MayTake(granted);
    }

    public async ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken)
    {
        var sent = ClockReading.Now(_time);
        if (next.Holder is null)
        {
            await ReleaseAsync(current, cancellationToken).ConfigureAwait(false);
        }
        else if (next.Holder == current.Holder && next.FencingNumber == current.FencingNumber)
        {
            await RenewAsync(next, cancellationToken).ConfigureAwait(false);
        }
        else if (!await TryTakeAsync(next, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        _granted = sent;
        return true;
    }

    /// <summary>Turns only save messages. A candidate that gets no answer goes ahead.</summary>
    private async Task<LeaseAnswer?> AskForTurnAsync()
    {
        var members = _node.Members;
        var first = members.FirstOrDefault(static m => m is { NamesItself: true, State: MemberState.Alive });
        var request = new LeaseRequest(LeaseStep.Turn, lease, _read.Record with { Holder = _node.Local.Id.Value });
        return members.Length <= FewMembers || first is null ? null : await voters.AskAsync(first, request, LongWait).ConfigureAwait(false);
    }

    private async Task<bool> TryTakeAsync(LeaseRecord record, CancellationToken cancellationToken)
    {
        var isTaken = false;
        try
        {
            var request = new LeaseRequest(LeaseStep.Take, lease, record);
            var granted = await voters.AskAllAsync(request, TimeSpan.Zero, MayTake, cancellationToken).ConfigureAwait(false);
            isTaken = MayTake(granted) && !IsSuperseded(record);
            voters.Promises.NoteRun(lease, isTaken ? record.FencingNumber : 0);
            return isTaken;
        }
        finally
        {
            if (!isTaken)
            {
                // Promises that are too few for anybody would block the lease for its whole duration.
                await TellAllAsync(LeaseStep.Withdraw, record, TimeSpan.Zero, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private async Task RenewAsync(LeaseRecord record, CancellationToken cancellationToken)
    {
        if (MayHaveExpired() && !await IsStillPromisedAsync(record, cancellationToken).ConfigureAwait(false))
        {
            throw new LeaseLostException("this machine may have been suspended for longer than the lease lasts");
        }

        var request = new LeaseRequest(LeaseStep.Renew, lease, record);
        var granted = await voters.AskAllAsync(request, ShortWait, g => IsSuperseded(record) || AreEnough(g.Keys), cancellationToken)
            .ConfigureAwait(false);

        // One member that knows of a later run outweighs a majority: the others may have joined or restarted since.
        if (IsSuperseded(record))
        {
            throw new LeaseLostException("another member has held it since");
        }

        ThrowIfTooFew(granted.Keys);
        ThrowIfExcluded();
    }

    /// <summary>A member that has just restarted may have forgotten a promise, so it doesn't count yet.</summary>
    private bool MayTake(Answers granted) => AreEnough(granted.Where(static a => a.Value.IsInformed).Select(static a => a.Key));

    private bool AreEnough(IEnumerable<NodeId> side) => quorum.FindShortfall(side.ToHashSet()) is null;

    private void ThrowIfTooFew(IEnumerable<NodeId> side)
    {
        if (quorum.FindShortfall(side.ToHashSet()) is { } shortfall)
        {
            throw new NoMajorityException(shortfall, isExpected: _node.Uptime < _node.MeetingTime);
        }
    }

    private void ThrowIfExcluded()
    {
        if (_node.Exclusion is { } exclusion)
        {
            throw new NoMajorityException($"this member is excluded: {exclusion}");
        }
    }

    /// <summary>A release tells restarted members that nobody holds the lease. A former holder can't know that, so it withdraws.</summary>
    private Task ReleaseAsync(LeaseRecord record, CancellationToken cancellationToken)
    {
        var isOver = MayHaveExpired() || IsSuperseded(record);

        // This member may leave next, and its successor may be one that it has only just connected to.
        return TellAllAsync(isOver ? LeaseStep.Withdraw : LeaseStep.Release, record, LongWait, cancellationToken);
    }

    private async Task TellAllAsync(LeaseStep step, LeaseRecord record, TimeSpan patience, CancellationToken cancellationToken) =>
        await voters.AskAllAsync(new LeaseRequest(step, lease, record), patience, static _ => true, cancellationToken)
            .ConfigureAwait(false);

    private bool IsSuperseded(LeaseRecord record) => voters.Answer(_read).LastRun > record.FencingNumber;

    private bool MayHaveExpired() => _granted.MayBeOlderThan(duration, _time);

    /// <summary>Whether the lease still lasts by the other members' clocks.</summary>
    private async Task<bool> IsStillPromisedAsync(LeaseRecord record, CancellationToken cancellationToken)
    {
        return HasWitnesses(await voters.AskAllAsync(_read, TimeSpan.Zero, HasWitnesses, cancellationToken).ConfigureAwait(false));

        bool HasWitnesses(Answers answers)
        {
            var witnesses = answers.Where(a => a.Value.Record.Holder == record.Holder).Select(static a => a.Key).ToList();
            return AreEnough(witnesses) && witnesses.Count >= Math.Min(2, _node.Members.Length);
        }
    }
}
