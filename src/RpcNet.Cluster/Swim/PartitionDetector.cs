using static RpcNet.Cluster.Swim.Times;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Detects network partitions: compares the members of the last view that was stable for a while with those that can be reached
/// now.
/// </summary>
/// <remarks>
/// The <see cref="SwimMachine"/> calls <see cref="Check"/> once a second. It reads the member table and the suspicions, changes
/// neither, and reports partitions and their end.
/// </remarks>
internal sealed class PartitionDetector(LocalNode node, Suspicions suspicions, Interruptions interruptions)
{
    /// <summary>How long after a partition has healed its last members come back without a probation.</summary>
    private static readonly TimeSpan HealingTime = TimeSpan.FromMinutes(1);

    private int _stableCount;
    private long _stableVersion = -1;
    private long _viewVersion = -1;
    private TimeSpan _viewChanged;
    private Dictionary<NodeId, MemberRecord> _unreachable = [];
    private TimeSpan _unreachableChanged;
    private TimeSpan _largeSince = TimeSpan.MaxValue;
    private Dictionary<NodeId, MemberRecord>? _partition;
    private Dictionary<NodeId, MemberRecord> _healed = [];
    private TimeSpan _healedUntil = TimeSpan.MinValue;

    public bool IsPartitioned => _partition is not null;

    public void Start(TimeSpan now) => _viewChanged = now;

    /// <summary>Whether a member is on the other side of a partition, or was until lately.</summary>
    public bool IsBehindPartition(TimeSpan now, NodeId id) =>
        _partition?.ContainsKey(id) == true || (now < _healedUntil && _healed.ContainsKey(id));

    /// <summary>A member is suspected, so that the view isn't stable.</summary>
    public void NoteSuspicion(TimeSpan now)
    {
        if (_partition is null)
        {
            _viewChanged = now;
        }
    }

    /// <summary>This process was paused: that time doesn't count.</summary>
    public void Resume(TimeSpan lost)
    {
        _viewChanged += lost;
        _unreachableChanged += lost;
        _largeSince = TimeSpan.MaxValue;
    }

    /// <param name="now">The present time.</param>
    /// <param name="hasQuorum">Whether this side has the quorum, for the report.</param>
    public void Check(TimeSpan now, bool hasQuorum)
    {
        var settings = node.Settings.Partition;
        if (!node.IsActive)
        {
            return;
        }

        if (_viewVersion != node.Members.Version)
        {
            _viewVersion = node.Members.Version;
            _viewChanged = now;
        }

        var isIsolated = _stableCount > 2 && now - interruptions.LastReceived > settings.IsolationTimeout;
        if (_partition is null && suspicions.Count == 0 && !isIsolated && now - _viewChanged >= settings.StableViewTime)
        {
            AdoptStableView();
            return;
        }

        if (_stableCount < 3)
        {
            return;
        }

        var unreachable = FindUnreachable(isIsolated);
        if (!HaveSameKeys(unreachable, _unreachable))
        {
            _unreachableChanged = now;
        }

        var isLarge = unreachable.Count >= Math.Max(2, (int)Math.Ceiling(settings.MinUnreachableShare * _stableCount));
        _unreachable = unreachable;
        _largeSince = isLarge ? Min(_largeSince, now) : TimeSpan.MaxValue;

        // A few members may keep the set changing. A partition that has been large for long is reported without them, and again
        // with them.
        var isOverdue = _partition is null && isLarge && now - _largeSince >= 3 * settings.SettleTime;
        if (now - _unreachableChanged < settings.SettleTime && !isOverdue)
        {
            return;
        }

        if (_partition is { } known && known.Values.Where(r => !_unreachable.ContainsKey(r.Id)).ToArray() is { Length: > 0 } returned)
        {
            ReportHealing(now, known, returned);
        }
        else if (isLarge && (_partition is null || _unreachable.Keys.Any(id => !_partition.ContainsKey(id))))
        {
            ReportPartition(hasQuorum);
        }
    }

    private void AdoptStableView()
    {
        _unreachable = [];
        _largeSince = TimeSpan.MaxValue;
        if (_stableCount == node.LiveCount && _stableVersion == node.Members.Version)
        {
            return;
        }

        _stableVersion = node.Members.Version;
        _stableCount = node.LiveCount;
        node.Members.Changes.Mark();
    }

    /// <summary>
    /// Of the stable view's members those that failed or are suspect, or all when the local node is isolated; without those that
    /// left.
    /// </summary>
    private Dictionary<NodeId, MemberRecord> FindUnreachable(bool isIsolated)
    {
        var members = node.Members;
        var unreachable = new Dictionary<NodeId, MemberRecord>();
        foreach (var (id, record) in members.Changes.Gone)
        {
            if (!members.TryGet(id, out var entry) || (entry.State != MemberState.Left && (isIsolated || entry.State != MemberState.Alive)))
            {
                unreachable.Add(id, record);
            }
        }

        foreach (var record in isIsolated ? members.LiveRecords() : suspicions.All.Select(static s => s.Suspect.Record!))
        {
            if (members.Changes.IsOld(record.Id))
            {
                unreachable.TryAdd(record.Id, record);
            }
        }

        return unreachable;
    }

    private void ReportPartition(bool hasQuorum)
    {
        var members = node.Members;
        _partition = new Dictionary<NodeId, MemberRecord>(_unreachable);
        var gone = members.Changes.Gone.Values.Where(r => !members.TryGet(r.Id, out var entry) || !entry.IsLive);
        var near = members.LiveRecords()
            .Where(r => members.Changes.IsOld(r.Id))
            .Concat(gone)
            .Where(r => !_partition.ContainsKey(r.Id))
            .Prepend(node.Record)
            .ToArray();
        node.Effects.Notify(new SwimEvent(SwimEventKind.PartitionDetected)
        {
            Near = near,
            Far = [.. _partition.Values],
            Favourable = hasQuorum,
        });
    }

    private void ReportHealing(TimeSpan now, Dictionary<NodeId, MemberRecord> known, MemberRecord[] returned)
    {
        _healed = known;
        _healedUntil = now + HealingTime;
        var missing = known.Values.Where(r => _unreachable.ContainsKey(r.Id)).ToArray();
        _partition = null;
        _viewChanged = now;
        AdoptStableView();
        node.Effects.Notify(new SwimEvent(SwimEventKind.PartitionHealed) { Near = returned, Far = missing });
    }

    private static bool HaveSameKeys(Dictionary<NodeId, MemberRecord> a, Dictionary<NodeId, MemberRecord> b) =>
        a.Count == b.Count && a.Keys.All(b.ContainsKey);
}
