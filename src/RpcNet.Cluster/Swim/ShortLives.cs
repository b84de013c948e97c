namespace RpcNet.Cluster.Swim;

/// <summary>
/// Makes sure that every member hears of a process that joined and failed at once, because it may have published something. Gossip
/// can't: members pass on only what the process has confirmed, and news of a restart replaces that of the life before.
/// So a member that doubts that all have met a process sends a notice, which each member passes on. A notice changes no table.
/// </summary>
/// <remarks>Called by the modules that learn of joins and failures, and by <see cref="Leaving"/>. Owns the processes in doubt.</remarks>
internal sealed class ShortLives(LocalNode node, Heartbeats heartbeats)
{
    /// <summary>Limits what a flood of invented processes costs.</summary>
    private const int MaxProcesses = 128;

    /// <summary>How long the members may need to hear of a new one and to connect to it.</summary>
    public static readonly TimeSpan DiscoveryTime = TimeSpan.FromSeconds(3);

    private readonly HashSet<NodeIdentity> _watched = [];
    private readonly HashSet<NodeIdentity> _announced = [];
    private readonly List<MemberEntry> _picked = [];

    /// <summary>A new process has asked the local node to let it join, or others tell of it.</summary>
    public void Watch(TimeSpan now, NodeIdentity process)
    {
        var isListed = node.Members.TryGet(process.Id, out var entry) && entry.Identity == process;
        if (!isListed && _watched.Count < MaxProcesses && !_watched.Contains(process))
        {
            _watched.Add(process);
            node.Timers.Add(now + DiscoveryTime, TimerKind.WatchEnd, process);
        }
    }

    public void EndWatch(TimeSpan now, NodeIdentity process)
    {
        _watched.Remove(process);
        if (IsUnknown(process))
        {
            Announce(now, process);
        }
    }

    /// <summary>The local node leaves, and may be the only member that has heard of the processes that it watches.</summary>
    public void HandOver(TimeSpan now)
    {
        foreach (var process in _watched)
        {
            Announce(now, process);
        }
    }

    /// <summary>A member's present life is about to end without a leave.</summary>
    public void NoteFailure(TimeSpan now, MemberEntry entry)
    {
        if (entry.IsLive && now - entry.Joined <= node.Settings.MeetingTime)
        {
            Announce(now, entry.Identity);
        }
    }

    /// <summary>Sends a notice or passes it on. The process may be healthy, so it gets time to become known.</summary>
    public void Announce(TimeSpan now, NodeIdentity process)
    {
        if (_announced.Count >= MaxProcesses)
        {
            ReportIfUnknown(process);
        }
        else if (!_announced.Contains(process) && !node.IsConflicted)
        {
            _announced.Add(process);
            node.Timers.Add(now + node.Settings.MeetingTime, TimerKind.NoticeEnd, process);

            // The ring reaches everyone. Random members are shortcuts, also around members that don't pass notices on.
            node.Members.PickLive(node.Settings.GossipFanout, _picked);
            node.SendToAll([.. heartbeats.Monitored.Union(_picked)], MessageKind.Gossip, target: process);
        }
    }

    public void EndNotice(NodeIdentity process)
    {
        _announced.Remove(process);
        ReportIfUnknown(process);
    }

    public void ReportIfUnknown(NodeIdentity process)
    {
        if (IsUnknown(process))
        {
            node.Effects.Overlooked(process);
        }
    }

    /// <summary>Whether a process has run beside the local node without being known here.</summary>
    private bool IsUnknown(NodeIdentity process)
    {
        node.Members.TryGet(process.Id, out var entry);
        var lastKnown = process.Generation >= entry?.Generation ? entry.Generation : entry?.PreviousGeneration;
        return process.Generation > (lastKnown ?? node.Record.Generation);
    }
}
