namespace RpcNet.Cluster.Swim;

/// <summary>
/// Which members count for the quorum: those that a majority has accepted. A node says so in its own record
/// (<see cref="RecordFlags.Accepted"/>), so that gossip and table comparisons carry it to everybody, also through members that
/// don't know the flag. Owns the exceptions: members whose record doesn't say it.
/// </summary>
/// <remarks>
/// <see cref="MemberStates"/> reports every new record; <see cref="Quorum"/> counts and accepts. Has no effects.
/// </remarks>
internal sealed class Acceptance(LocalNode node)
{
    private readonly Dictionary<NodeId, Newcomer> _newcomers = [];

    public Dictionary<NodeId, Newcomer> Newcomers => _newcomers;

    /// <summary>Whether a member counts for the quorum.</summary>
    public bool IsAccepted(NodeId id) => !_newcomers.TryGetValue(id, out var newcomer) || newcomer.Counts;

    /// <summary>Whether some side may count a member, so that it counts against a side that doesn't reach it.</summary>
    public bool MayBeAccepted(NodeId id) => !_newcomers.TryGetValue(id, out var newcomer) || newcomer.Counts || newcomer.IsInDoubt;

    /// <summary>Notes what a member's new record says about its acceptance.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="record">The record.</param>
    /// <param name="isNewLife">Whether it's the first of its generation.</param>
    /// <param name="counts">Whether an earlier life of the member was accepted.</param>
    public void Note(TimeSpan now, MemberRecord record, bool isNewLife, bool counts)
    {
        if (record.Flags.HasFlag(RecordFlags.Accepted))
        {
            _newcomers.Remove(record.Id);
        }
        else if (record.Flags.HasFlag(RecordFlags.Counted))
        {
            _newcomers[record.Id] = new Newcomer(counts: true) { NextNotice = now };
        }
        else if (isNewLife)
        {
            // By then a minority that has just been cut off has noticed it, and accepts nobody.
            _newcomers[record.Id] = new Newcomer(counts)
            {
                NextNotice = counts ? now : now + node.Settings.Partition.StableViewTime,
                IsInDoubt = _newcomers.GetValueOrDefault(record.Id)?.IsInDoubt ?? false,
            };
        }
    }

    /// <summary>A failed member is back. A newcomer waits again: it may have come back only to a minority that has just been cut off.</summary>
    public void NoteReturn(TimeSpan now, NodeId id)
    {
        if (_newcomers.TryGetValue(id, out var newcomer) && !newcomer.Counts)
        {
            newcomer.NextNotice = now + node.Settings.Partition.StableViewTime;
        }
    }

    public void Forget(NodeId id) => _newcomers.Remove(id);
}

/// <summary>A member whose record doesn't say that it was accepted.</summary>
internal sealed class Newcomer(bool counts)
{
    /// <summary>Whether an earlier life of it was accepted, so that it counts already.</summary>
    public bool Counts { get; } = counts;

    /// <summary>Whether a member with the quorum may accept it without the local node's knowledge. <see cref="WatchedNewcomers"/> decides.</summary>
    public bool IsInDoubt { get; set; }

    /// <summary>When it may be told that it's accepted.</summary>
    public TimeSpan NextNotice { get; set; }
}
