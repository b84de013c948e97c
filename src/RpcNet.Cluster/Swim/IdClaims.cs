namespace RpcNet.Cluster.Swim;

/// <summary>
/// Keeps a second process from taking a live member's id. When the id is announced at another address, the member is asked first. If it answers, the
/// newcomer is refused. <see cref="IdConflict"/> is the side of the two processes.
/// </summary>
/// <remarks>Called by <see cref="ReceivedUpdates"/>, and by the <see cref="SwimMachine"/> with timers and answers. Owns the claims that wait.</remarks>
internal sealed class IdClaims(LocalNode node)
{
    private readonly Dictionary<NodeId, IdClaim> _waiting = [];

    /// <returns>Whether the claim has to wait for the member's answer.</returns>
    public bool Hold(TimeSpan now, MemberEntry member, MemberUpdate restart, NodeId source)
    {
        if (member.State != MemberState.Alive || member.Record!.Address.Equals(restart.Record!.Address))
        {
            return false;
        }

        if (!_waiting.TryGetValue(member.Id, out var claim) || claim.Holder != member.Identity)
        {
            _waiting[member.Id] = claim = new IdClaim(member, node.NextSequence()) { Restart = restart, Source = source };
            Continue(now, claim);
        }
        else if ((restart.Subject.Generation, restart.Incarnation).CompareTo((claim.Restart.Subject.Generation, claim.Restart.Incarnation)) > 0)
        {
            (claim.Restart, claim.Source) = (restart, source);
        }

        return true;
    }

    /// <summary>Handles <see cref="TimerKind.IdClaim"/>: asks the member, twice.</summary>
    /// <returns>Whether it hasn't answered, so that the claim is a restart.</returns>
    public bool Continue(TimeSpan now, IdClaim claim)
    {
        var member = claim.Member;
        if (_waiting.GetValueOrDefault(member.Id) != claim)
        {
            return false;
        }

        if (member.IsLive && (claim.Questions++ < 2 || node.IsLate(now, claim.Due) || node.Effects.IsHeldUp(member.Record!.Address)))
        {
            node.AskForRecord(member.Record!.Address, member.Id, claim.Sequence);
            claim.Due = now + node.Settings.ProbeTimeout;
            node.Timers.Add(claim.Due, TimerKind.IdClaim, claim);
            return false;
        }

        _waiting.Remove(member.Id);
        return member.Identity == claim.Holder;
    }

    public void OnAnswer(SwimMessage message)
    {
        if (_waiting.TryGetValue(message.From.Id, out var claim) && claim.Sequence == message.Sequence)
        {
            _waiting.Remove(message.From.Id);
            var newcomer = claim.Restart.Record!.Address;
            var reason = $"the running member at {claim.Member.Record!.Address} has the node id '{claim.Member.Id}'; give each node its own RpcNet:Cluster:NodeId";
            node.Send(newcomer, MessageKind.Reject, target: claim.Restart.Subject, replyTo: true, text: reason, updates: [MemberUpdate.Alive(claim.Member.Record)]);
            node.Effects.Refused(newcomer, reason);
        }
    }
}

/// <summary>A process's claim to the id of a member that hasn't answered yet.</summary>
internal sealed class IdClaim(MemberEntry member, uint sequence)
{
    public MemberEntry Member { get; } = member;

    /// <summary>The process that is asked.</summary>
    public NodeIdentity Holder { get; } = member.Identity;

    public uint Sequence { get; } = sequence;

    /// <summary>What counts if it doesn't answer.</summary>
    public required MemberUpdate Restart { get; set; }

    /// <summary>Who has told of it.</summary>
    public required NodeId Source { get; set; }

    public int Questions { get; set; }

    public TimeSpan Due { get; set; }
}
