namespace RpcNet.Cluster.Swim;

/// <summary>
/// Makes connected members agree on who counts for the quorum. A node passes new votes on to a few members. Each comparison of tables also
/// compares a hash of the votes and the failed members, which finds what was missed.
/// </summary>
/// <remarks>Called by <see cref="PushPull"/>, and by the <see cref="SwimMachine"/> once a second. Sends table rows.</remarks>
internal sealed class VoteExchange(LocalNode node, Votes votes, TableRows rows, ReachabilityCheck reachability)
{
    /// <summary>The text of rows that ask for the receiver's in return.</summary>
    private const string Request = "votes";

    private readonly List<MemberEntry> _following = [];
    private readonly List<MemberEntry> _picked = [];

    /// <summary>What a digest carries as its sequence number.</summary>
    public uint Hash => node.Settings.Partition.Quorum == QuorumRule.Majority ? votes.ComputeHash(rows.FindFailed()) : 0;

    public void SpreadChanges()
    {
        if (votes.Unsent.Count == 0 || !node.IsActive)
        {
            return;
        }

        // The ring reaches everybody, and the random members make it fast.
        node.Members.Nearest(node.Record.RingHash, forwards: true, node.Settings.GossipFanout, _following);
        reachability.PickReachable(node.Settings.GossipFanout, _picked);
        foreach (var receiver in _following.Union(_picked))
        {
            rows.SendVotes(receiver.Record!.Address, receiver.Identity, votes.Unsent);
        }

        votes.Unsent.Clear();
    }

    public void OnDigest(SwimMessage message)
    {
        if (node.Settings.Partition.Quorum == QuorumRule.Majority
            && node.Members.TryGet(message.From.Id, out var sender)
            && sender.Record is not null
            && message.Sequence != Hash)
        {
            rows.SendVotes(message.ReplyTo!, message.From, votes.Members, Request);
        }
    }

    public void OnRows(SwimMessage message)
    {
        if (message is { Text: Request, ReplyTo: { } peer })
        {
            // The sender may have missed that a failed member was removed.
            rows.SendVotes(peer, message.From, votes.Members.Concat(message.Updates.Select(static row => row.Subject.Id)));
        }
    }
}
