namespace RpcNet.Cluster.Swim;

/// <summary>
/// Asks members that others call suspect or gone whether they run. A member that answers isn't removed, whoever says so.
/// </summary>
/// <remarks>
/// Called by <see cref="ReceivedUpdates"/> with claims, and by the <see cref="SwimMachine"/> with timers and answers. Owns the
/// questions in flight. Sends pings and has no other effects.
/// </remarks>
internal sealed class Inquiries(LocalNode node, Suspicions suspicions, Dissemination dissemination)
{
    /// <summary>The most questions in flight, so that invented claims about everybody don't cause a flood of pings.</summary>
    private const int MaxRunning = 256;

    private readonly Dictionary<NodeId, Inquiry> _running = [];

    /// <summary>Asks a live member whether it runs, unless that's being done.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="member">The member.</param>
    /// <param name="claim">Its end, which counts if it doesn't answer; null when only a suspicion is checked.</param>
    public void Start(TimeSpan now, MemberEntry member, MemberUpdate? claim)
    {
        if (_running.TryGetValue(member.Id, out var running))
        {
            running.Claim ??= claim;
        }
        else if (_running.Count < MaxRunning)
        {
            var inquiry = new Inquiry(node.NextSequence(), member) { Claim = claim, End = now + (2 * node.Settings.ProbeInterval) };
            _running.Add(member.Id, inquiry);
            Ask(inquiry);
            node.Timers.Add(now + node.Settings.ProbeTimeout, TimerKind.InquiryTimeout, inquiry);
            node.Timers.Add(inquiry.End, TimerKind.InquiryEnd, inquiry);
        }
    }

    /// <summary>Handles <see cref="TimerKind.InquiryTimeout"/>: asks again until the end, because messages may be lost.</summary>
    public void AskAgain(TimeSpan now, Inquiry inquiry)
    {
        if (IsRunning(inquiry))
        {
            Ask(inquiry);
            node.Timers.Add(now + node.Settings.ProbeTimeout, TimerKind.InquiryTimeout, inquiry);
        }
    }

    /// <summary>Handles <see cref="TimerKind.InquiryEnd"/>.</summary>
    /// <returns>Whether the member hasn't answered.</returns>
    public bool End(Inquiry inquiry)
    {
        if (!IsRunning(inquiry))
        {
            return false;
        }

        _running.Remove(inquiry.Member.Id);
        return inquiry.Member.IsLive && inquiry.Member.Identity == inquiry.Identity && !node.Effects.IsHeldUp(inquiry.Member.Record!.Address);
    }

    /// <returns>Whether this answers a question.</returns>
    public bool OnAck(TimeSpan now, SwimMessage message)
    {
        if (!_running.TryGetValue(message.From.Id, out var inquiry) || inquiry.Sequence != message.Sequence || inquiry.Identity != message.From)
        {
            return false;
        }

        _running.Remove(message.From.Id);
        if (suspicions.Find(message.From.Id) is { } suspicion)
        {
            suspicion.LastAnswer = now;
        }

        return true;
    }

    /// <summary>Drops all questions: their answers may have been lost during a pause.</summary>
    public void Cancel() => _running.Clear();

    private void Ask(Inquiry inquiry) => node.Send(
        inquiry.Member.Record!.Address,
        MessageKind.Ping,
        inquiry.Sequence,
        inquiry.Identity,
        replyTo: true,
        updates: dissemination.UpdatesFor(inquiry.Member));

    private bool IsRunning(Inquiry inquiry) => _running.TryGetValue(inquiry.Member.Id, out var running) && running == inquiry;
}

/// <summary>A question to a member about itself.</summary>
internal sealed class Inquiry(uint sequence, MemberEntry member)
{
    public uint Sequence { get; } = sequence;

    public MemberEntry Member { get; } = member;

    /// <summary>The process that was asked.</summary>
    public NodeIdentity Identity { get; } = member.Identity;

    public TimeSpan End { get; init; }

    /// <summary>What counts if the member doesn't answer.</summary>
    public MemberUpdate? Claim { get; set; }
}
