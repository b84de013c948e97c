namespace RpcNet.Cluster.Swim;

/// <summary>
/// Makes sure that every member hears of a process that joined and failed at once, because it may have published something. Gossip
/// can't: members pass on only what the process has confirmed, and news of a restart replaces that of the life before.
/// So the seed that let it join tells each member.
/// </summary>
/// <remarks>
/// Called by <see cref="Joining"/>, the <see cref="MessageDispatcher"/>, <see cref="MemberStates"/> and <see cref="ReceivedUpdates"/>.
/// Its state is in <see cref="MemberEntry.Introduced"/> and <see cref="MemberEntry.MayBeUnknown"/>.
/// </remarks>
internal sealed class ShortLives(LocalNode node)
{
    /// <summary>How long the members may need to hear of a new one and to connect to it.</summary>
    public static readonly TimeSpan DiscoveryTime = TimeSpan.FromSeconds(3);

    /// <summary>A process has asked the local node to let it join.</summary>
    public void NoteJoin(NodeIdentity process)
    {
        if (node.Members.TryGet(process.Id, out var entry) && process.Generation >= entry.Generation)
        {
            entry.Introduced = process.Generation;
            entry.MayBeUnknown |= process.Generation == entry.Generation;
        }
    }

    /// <summary>A live member has sent a message.</summary>
    public static void NoteMessage(TimeSpan now, MemberEntry sender) => sender.MayBeUnknown &= now - sender.Joined <= DiscoveryTime;

    /// <summary>A member's present life is about to end without a leave.</summary>
    public void NoteFailure(MemberEntry entry)
    {
        // A node doesn't have enough connections to tell more members at once.
        if (!entry.IsLive || !entry.MayBeUnknown || node.LiveCount > ReachabilityCheck.MaxAsked)
        {
            return;
        }

        // Unlike a failure, a suspicion doesn't change the table of a member that knows another life.
        MemberUpdate[] news = [MemberUpdate.Accuse(MemberState.Suspect, entry.Identity, entry.Incarnation, node.Id)];
        entry.MayBeUnknown = false;
        foreach (var member in node.Members.Live)
        {
            if (member != entry)
            {
                node.Send(member.Record!.Address, MessageKind.Gossip, target: member.Identity, updates: news);
            }
        }
    }

    /// <summary>Reports a process that others call suspect or gone, if it has run beside the local node without being known here.</summary>
    public void Receive(MemberEntry? entry, MemberUpdate update)
    {
        var generation = update.Subject.Generation;
        var lastKnown = generation >= entry?.Generation ? entry.Generation : entry?.PreviousGeneration;
        if (update.State != MemberState.Alive && generation > (lastKnown ?? node.Record.Generation))
        {
            node.Effects.Overlooked(update.Subject);
        }
    }
}
