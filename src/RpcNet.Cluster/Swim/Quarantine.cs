namespace RpcNet.Cluster.Swim;

/// <summary>
/// Removes members that are hardly reachable although they refute every suspicion. The monitors of a member tell each other when
/// too few of its heartbeats arrive, and when most of them do so, the member has failed; see <see cref="Probations"/> for its way
/// back.
/// </summary>
/// <remarks>
/// Owns the complaints of the monitors. The <see cref="SwimMachine"/> calls <see cref="CompareHeartbeats"/> once a second and
/// passes on the others' complaints. Sends complaints, and declares failures through <see cref="MemberStates"/>.
/// </remarks>
internal sealed class Quarantine(
    LocalNode node, Heartbeats heartbeats, MemberStates states, PartitionDetector partitions, Interruptions interruptions)
{
    private static readonly TimeSpan ComplaintInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ComplaintLifetime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<NodeId, Dictionary<NodeId, TimeSpan>> _complaints = [];
    private readonly List<MemberEntry> _monitors = [];
    private TimeSpan _nextComplaints;

    /// <summary>Complains about monitored members of which too few heartbeats arrive.</summary>
    public void CompareHeartbeats(TimeSpan now)
    {
        var settings = node.Settings.Quarantine;
        if (!node.Settings.Phi.Enabled
            || now < _nextComplaints
            || now < interruptions.NoVerdictsBefore
            || partitions.IsPartitioned)
        {
            return;
        }

        _nextComplaints = now + ComplaintInterval;
        var subjects = heartbeats.Monitored.FindAll(member =>
            heartbeats.Monitor.ArrivedShare(member.Id, now, settings.Window) is { } share and > 0
            && share < settings.MinHeartbeatShare);

        foreach (var subject in subjects)
        {
            Complain(now, subject);
        }
    }

    /// <summary>Another monitor complains about a member.</summary>
    public void OnComplaint(TimeSpan now, SwimMessage message)
    {
        if (node.Members.TryGet(message.Target.Id, out var subject)
            && subject.IsLive
            && subject.Generation == message.Target.Generation
            && heartbeats.Monitor.IsMonitored(subject.Id))
        {
            Count(now, subject, message.From.Id);
        }
    }

    /// <summary>Whether the local node itself finds too few heartbeats of a member arriving.</summary>
    public bool Complains(TimeSpan now, NodeId id) =>
        _complaints.TryGetValue(id, out var complaints) && complaints.TryGetValue(node.Id, out var at) && now - at <= ComplaintLifetime;

    public void Forget(NodeId id) => _complaints.Remove(id);

    private void Complain(TimeSpan now, MemberEntry subject)
    {
        heartbeats.FindMonitors(subject, _monitors);
        node.SendToAll(_monitors, MessageKind.Complaint, target: subject.Identity);
        Count(now, subject, node.Id);
    }

    private void Count(TimeSpan now, MemberEntry subject, NodeId monitor)
    {
        var monitors = Math.Min(node.Settings.Phi.Monitors, node.Members.Live.Count);
        if (!_complaints.TryGetValue(subject.Id, out var complaints))
        {
            _complaints[subject.Id] = complaints = [];
        }

        complaints[monitor] = now;
        foreach (var (id, at) in complaints)
        {
            if (now - at > ComplaintLifetime)
            {
                complaints.Remove(id);
            }
        }

        if (monitors < 3
            || complaints.Count < node.Settings.Quarantine.Quorum * monitors
            || !complaints.ContainsKey(node.Id)
            || now < interruptions.NoVerdictsBefore)
        {
            return;
        }

        complaints.Clear();
        node.Statistics.Quarantines++;
        states.DeclareFailed(now, subject, isVerdict: true);
    }
}
