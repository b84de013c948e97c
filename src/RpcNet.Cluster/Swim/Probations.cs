using static RpcNet.Cluster.Swim.Times;

namespace RpcNet.Cluster.Swim;

/// <summary>What becomes of a failed member that announces itself again.</summary>
internal enum Readmission : byte
{
    Granted,
    Refused,

    /// <summary>Refused, and the one who passed the announcement on hasn't heard why.</summary>
    RefusedAgain,
}

/// <summary>
/// Keeps members that fail again and again out of the cluster for a while. A failed member comes back when one of its monitors
/// has received its heartbeats without a gap for long enough; the time doubles with each failure. Members that were paused or cut
/// off need no probation.
/// </summary>
/// <remarks>
/// Owns the failures of each member. <see cref="MemberStates"/> reports failures and asks before it admits a member again. Has no
/// effects.
/// </remarks>
internal sealed class Probations(LocalNode node, Heartbeats heartbeats, PartitionDetector partitions)
{
    /// <summary>With fewer live members there are too few monitors.</summary>
    private const int MinMembers = 4;

    /// <summary>How many failures a member may explain by having been paused.</summary>
    private const int MaxExcuses = 3;

    /// <summary>
    /// At most one of this many heartbeats before a failure may be missing for the failure to count as an error.
    /// </summary>
    private const int RecentHeartbeats = 10;

    private readonly Dictionary<NodeId, Probation> _probations = [];

    /// <summary>Decides whether a failed member that announces itself with a higher incarnation is a member again.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="entry">The failed member.</param>
    /// <param name="record">Its announcement.</param>
    /// <param name="source">Who passed it on. Anyone but the member itself has admitted it already.</param>
    public Readmission Judge(TimeSpan now, MemberEntry entry, MemberRecord record, NodeId source)
    {
        var settings = node.Settings.Quarantine;
        if (!node.Settings.Phi.Enabled
            || !_probations.TryGetValue(entry.Id, out var probation)
            || probation.Generation != entry.Generation)
        {
            return Readmission.Granted;
        }

        probation.IsExcused = partitions.IsBehindPartition(now, record.Id)
            || (record.Flags.HasFlag(RecordFlags.Resumed) && !probation.IsVerdict && probation.Failures <= MaxExcuses);
        if (probation.IsExcused || node.LiveCount < MinMembers)
        {
            return Readmission.Granted;
        }

        if (source != record.Id)
        {
            // No monitor can have received heartbeats for long enough so soon after a verdict.
            return !probation.IsVerdict || now - probation.LastFailure >= settings.Probation / 2 ? Readmission.Granted : Readmission.RefusedAgain;
        }

        var required = Min(settings.Probation * Math.Pow(2, Math.Min(probation.Failures - 1, 20)), settings.MaxProbation);
        return probation.IsPassed(now, required, heartbeats.Interval) ? Readmission.Granted : Readmission.Refused;
    }

    /// <param name="now">The present time.</param>
    /// <param name="entry">The failed member.</param>
    /// <param name="isVerdict">Whether most of its monitors agreed on it; see <see cref="Quarantine"/>.</param>
    /// <param name="isNew">Whether it's another failure, and not the same one reported with a higher incarnation.</param>
    public void NoteFailure(TimeSpan now, MemberEntry entry, bool isVerdict, bool isNew)
    {
        if (isNew)
        {
            Begin(now, entry, isVerdict);
        }
        else if (isVerdict && _probations.TryGetValue(entry.Id, out var probation) && probation.Generation == entry.Generation)
        {
            probation.NoteVerdict(now);
        }
    }

    /// <summary>A failed member goes on sending heartbeats to its monitors.</summary>
    public void NoteHeartbeat(TimeSpan now, MemberEntry entry)
    {
        if (_probations.TryGetValue(entry.Id, out var probation))
        {
            probation.NoteHeartbeat(now, heartbeats.Interval + node.Settings.Phi.AcceptablePause);
        }
    }

    public void Forget(NodeId id) => _probations.Remove(id);

    private void Begin(TimeSpan now, MemberEntry entry, bool isVerdict)
    {
        var settings = node.Settings.Quarantine;
        if (!_probations.TryGetValue(entry.Id, out var probation)
            || probation.Generation != entry.Generation
            || now - probation.LastFailure > (probation.IsExcused ? 2 * settings.Probation : 2 * settings.MaxProbation))
        {
            _probations[entry.Id] = probation = new Probation(entry.Generation);
        }

        probation.Fail(now, isVerdict);
        var interval = heartbeats.Interval;
        var monitor = heartbeats.Monitor;
        if (!isVerdict
            && monitor.LastHeartbeat(entry.Id) is { } last
            && monitor.ArrivedShare(entry.Id, now, settings.Window) is { } share
            && monitor.ArrivedShare(entry.Id, now, RecentHeartbeats * interval) >= 1 - (1.0 / RecentHeartbeats))
        {
            // The heartbeats came until the moment of the failure, so it was an error. They count as much as those after it.
            probation.Credit(now - settings.Window, last, (int)Math.Round(share * (settings.Window / interval)));
        }
    }

    /// <summary>A member's failures in one generation, and its heartbeats since the last one.</summary>
    private sealed class Probation(ulong generation)
    {
        private const double MinShare = 0.8;

        private TimeSpan _heardSince = TimeSpan.MaxValue;
        private TimeSpan _lastHeartbeat;
        private int _heartbeats;

        public ulong Generation { get; } = generation;

        public int Failures { get; private set; }

        /// <summary>Whether its monitors agreed on the last failure.</summary>
        public bool IsVerdict { get; private set; }

        /// <summary>Whether a pause or a partition explains the last failure. Such failures add up only when they follow each other closely.</summary>
        public bool IsExcused { get; set; }

        public TimeSpan LastFailure { get; private set; }

        public void Fail(TimeSpan now, bool isVerdict)
        {
            Failures++;
            IsVerdict = isVerdict;
            LastFailure = now;
            _heardSince = TimeSpan.MaxValue;
        }

        /// <summary>The monitors agree on a failure that was known before. The heartbeats before it no longer count.</summary>
        public void NoteVerdict(TimeSpan now)
        {
            if (!IsVerdict)
            {
                IsVerdict = true;
                LastFailure = now;
                _heardSince = TimeSpan.MaxValue;
            }
        }

        /// <summary>Counts heartbeats from before the failure. A gap after them voids them like any others.</summary>
        public void Credit(TimeSpan since, TimeSpan last, int count)
        {
            _heardSince = since;
            _lastHeartbeat = last;
            _heartbeats = count;
        }

        public void NoteHeartbeat(TimeSpan now, TimeSpan longestGap)
        {
            if (_heardSince == TimeSpan.MaxValue || now - _lastHeartbeat > longestGap)
            {
                _heardSince = now;
                _heartbeats = 0;
            }

            _lastHeartbeat = now;
            _heartbeats++;
        }

        /// <summary>Whether heartbeats have come for the required time and still do.</summary>
        public bool IsPassed(TimeSpan now, TimeSpan required, TimeSpan interval) =>
            _heardSince != TimeSpan.MaxValue
            && now - _heardSince >= required
            && now - _lastHeartbeat <= 2 * interval
            && _heartbeats >= MinShare * ((now - _heardSince) / interval);
    }
}
