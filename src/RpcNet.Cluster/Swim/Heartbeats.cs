namespace RpcNet.Cluster.Swim;

/// <summary>
/// The heartbeats of the members near the local node on the ring of hashed ids. Each node probes the members that follow it, one after the other. To them
/// the probes are its heartbeats, and their answers are theirs. So each node hears again and again from as many members after it as before it. All nodes
/// compute the ring from their own tables, so nothing is negotiated.
/// </summary>
/// <remarks>
/// <see cref="Probing"/> sends the probes and reports what comes in; <see cref="MemberStates"/> and <see cref="Quarantine"/> read what arrived. The
/// <see cref="SwimMachine"/> turns a high φ into an accusation.
/// </remarks>
internal sealed class Heartbeats(LocalNode node)
{
    private readonly HeartbeatMonitor _monitor = new(node.Settings.Phi);
    private readonly List<MemberEntry> _following = [];
    private readonly List<MemberEntry> _preceding = [];
    private readonly List<MemberEntry> _monitored = [];
    private readonly List<MemberEntry> _nearest = [];
    private long _ringVersion = -1;

    /// <summary>The members whose heartbeats this node judges.</summary>
    public List<MemberEntry> Monitored
    {
        get
        {
            RefreshRing();
            return _monitored;
        }
    }

    /// <summary>What arrived from them.</summary>
    public HeartbeatMonitor Monitor => _monitor;

    /// <summary>The time between two heartbeats of a member.</summary>
    public TimeSpan Interval => Math.Max(1, _following.Count) * node.Settings.ProbeInterval;

    private int OnEachSide => node.Settings.Phi.Monitors / 2;

    /// <summary>The next member to probe, or null when there is none.</summary>
    public MemberEntry? NextTarget()
    {
        RefreshRing();

        // All nodes probe at the same distance in the same period, so each member is probed once in it.
        var period = node.TimeOfDay(node.Timers[PeriodicTask.Probe]) * TimeSpan.TicksPerMillisecond / (ulong)node.Settings.ProbeInterval.Ticks;
        return _following.Count == 0 ? null : _following[(int)(period % (ulong)_following.Count)];
    }

    /// <summary>The members that judge another one's heartbeats, without the local node.</summary>
    public void FindMonitors(MemberEntry subject, List<MemberEntry> into)
    {
        var place = StableHash.Of(subject.Id.Value);
        node.Members.Nearest(place, forwards: true, OnEachSide, into, subject);
        node.Members.Nearest(place, forwards: false, OnEachSide, _nearest, subject);
        into.AddRange(_nearest.Except(into));
    }

    /// <summary>A member has probed the local node in its turn, or has answered such a probe.</summary>
    public void Receive(TimeSpan now, MemberEntry sender, bool isAnswer)
    {
        RefreshRing();

        // In a small cluster a member may both follow and precede this node. Only its answers count then, so that the intervals stay regular.
        if (_monitor.IsMonitored(sender.Id) && _following.Contains(sender) == isAnswer)
        {
            _monitor.Heartbeat(sender.Id, now);
        }
    }

    /// <summary>Finds live members whose φ has passed the threshold.</summary>
    public void FindOverdue(TimeSpan now, List<(MemberEntry Member, double Phi)> into)
    {
        into.Clear();
        foreach (var member in _monitored)
        {
            if (member.State == MemberState.Alive && _monitor.TakeVerdict(member.Id, now) is { } phi)
            {
                into.Add((member, phi));
            }
        }
    }

    private void RefreshRing()
    {
        if (_ringVersion == node.Members.Version)
        {
            return;
        }

        _ringVersion = node.Members.Version;
        node.Members.Nearest(node.Record.RingHash, forwards: true, OnEachSide, _following);
        node.Members.Nearest(node.Record.RingHash, forwards: false, OnEachSide, _preceding);
        _monitored.Clear();
        _monitored.AddRange(_following.Union(_preceding));
        _monitor.Retain(_monitored, Interval);
    }
}
