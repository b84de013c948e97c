namespace RpcNet.Cluster.Swim;

/// <summary>
/// The newcomers that nobody can have accepted yet, so that losing them needn't cost the quorum. The local node has had the quorum since they joined,
/// and has lost no member that could accept them on another side. See docs/internals/quorum.md.
/// </summary>
/// <remarks><see cref="ReceivedUpdates"/> reports joins and <see cref="MemberStates"/> losses; <see cref="Majority"/> counts. Has no effects.</remarks>
internal sealed class WatchedNewcomers(LocalNode node, Acceptance acceptance)
{
    private readonly Dictionary<NodeId, TimeSpan> _joined = [];

    public Dictionary<NodeId, TimeSpan>.KeyCollection Members => _joined.Keys;

    /// <summary>A process has joined, and <see cref="Acceptance"/> knows of it.</summary>
    public void NoteJoin(TimeSpan now, NodeId id)
    {
        if (node.HasQuorum && !acceptance.IsAccepted(id))
        {
            _joined[id] = now;
        }
    }

    /// <summary>
    /// A member has stopped answering. If it's cut off, it has the quorum for some more seconds, and may accept the newcomers that are due by then.
    /// </summary>
    public void NoteLoss(TimeSpan now, NodeId id)
    {
        if (acceptance.IsAccepted(id))
        {
            Drop((_, joined) => now - joined > node.Settings.Partition.SettleTime);
        }
    }

    /// <summary>Drops the newcomers that may be accepted before the next check, which comes within a second.</summary>
    public void Check(TimeSpan now)
    {
        if (_joined.Count > 0)
        {
            var due = node.Settings.Partition.StableViewTime - TimeSpan.FromSeconds(1);
            Drop((id, joined) => !node.HasQuorum
                || acceptance.IsAccepted(id)
                || !node.Members.TryGet(id, out var entry)
                || (entry.State == MemberState.Alive && now - joined >= due));
        }
    }

    private void Drop(Func<NodeId, TimeSpan, bool> isDropped)
    {
        foreach (var (id, joined) in _joined)
        {
            if (isDropped(id, joined))
            {
                _joined.Remove(id);
            }
        }
    }
}
