using System.Net;
using static RpcNet.Cluster.Swim.Times;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Decides whether this side of the cluster has the quorum. It's lost at once, and regained only after the majority has lasted
/// for <see cref="PartitionSettings.StableViewTime"/>: by then the side that had it has noticed its loss. While it has the
/// quorum, it accepts new members, which count from then on.
/// </summary>
/// <remarks>
/// The <see cref="SwimMachine"/> calls <see cref="Check"/> once a second and after each <see cref="ReachabilityCheck"/>. Reports
/// changes of the quorum, tells newcomers that they are accepted, and removes failed members that others have replaced.
/// </remarks>
internal sealed class Quorum(
    LocalNode node,
    Majority majority,
    ReachabilityCheck reachability,
    Acceptance acceptance,
    WatchedNewcomers watched,
    Heartbeats heartbeats,
    TableRows rows,
    MemberStates states,
    Dissemination dissemination)
{
    /// <summary>
    /// The text of a message from a member that has the quorum: it accepts the receiver, or has sent it the whole table.
    /// </summary>
    private const string Accepted = "accepted";

    /// <summary>The text of a whole table from an accepted member that hasn't the quorum.</summary>
    private const string NoQuorum = "no quorum";

    private static readonly TimeSpan NoticeInterval = TimeSpan.FromSeconds(3);

    private bool _isInformed;
    private bool _isFirst;
    private bool _hadQuorum;
    private bool _wasEverHeld;
    private TimeSpan _started;
    private TimeSpan _majoritySince = TimeSpan.MaxValue;
    private TimeSpan _membersChanged;
    private long _membersVersion = -1;

    /// <summary>Whether this side may act for the cluster.</summary>
    public bool IsHeld => node.HasQuorum;

    /// <summary>
    /// Whether this node has a seed's table, directly or through other members, or has no seed to ask. Otherwise it knows
    /// only the members that have found it, and would take them for a majority.
    /// </summary>
    public bool KnowsMembers { get; private set; }

    /// <summary>Whether there is a majority again that hasn't lasted long enough.</summary>
    public bool IsReturning => !IsHeld && _majoritySince != TimeSpan.MaxValue;

    /// <summary>Since when this side has been a majority without a gap.</summary>
    public TimeSpan MajoritySince => _majoritySince;

    /// <summary>How long a side may take to notice that it's no majority. The members of a large cluster don't all ask each other, and take longer.</summary>
    public TimeSpan NoticeTime => (node.Members.Live.Count > ReachabilityCheck.MaxAsked ? 3 : 1) * node.Settings.Partition.StableViewTime;

    /// <summary>What the message with the whole table says about the quorum.</summary>
    public string TableText => !node.IsAccepted || !KnowsMembers ? "" : IsHeld ? Accepted : NoQuorum;

    public void Start(TimeSpan now)
    {
        _started = now;

        // A simulation can start as a cluster that has already formed.
        KnowsMembers = node.IsAccepted;
    }

    /// <summary>There are no seeds besides the local node, so it may be the first of its cluster.</summary>
    public void NoteFirst(TimeSpan now)
    {
        _isFirst = true;
        KnowsMembers = true;
        if (node.Phase == NodePhase.Running && node.Members.Live.Count == 0)
        {
            Check(now);
        }
    }

    public void Check(TimeSpan now)
    {
        if (_membersVersion != node.Members.Version)
        {
            _membersVersion = node.Members.Version;
            _membersChanged = now;
        }

        if (node.Phase != NodePhase.Running || (!IsHeld && now < node.ContestedUntil))
        {
            return;
        }

        watched.Check(now);
        AskForMissingTable();
        var settings = node.Settings.Partition;
        var rule = settings.Quorum;
        if (rule == QuorumRule.Majority && KnowsMembers && !node.IsAccepted && MayBeginCluster(now))
        {
            Accept(now);
        }

        var isReached = rule switch
        {
            QuorumRule.None => true,
            _ when node.IsConflicted || node.IsCalledFailed(now) => false,
            QuorumRule.Static => majority.Count(now).Reached >= settings.StaticQuorum,
            _ when !KnowsMembers => false,
            _ => (node.IsAccepted || _isInformed) && (majority.IsReached(now) || (RemoveReplaced(now) && majority.IsReached(now))),
        };
        if (!isReached)
        {
            _majoritySince = TimeSpan.MaxValue;
            _hadQuorum |= node.IsAccepted || _isInformed;
            Set(false);
            return;
        }

        if (rule == QuorumRule.Majority)
        {
            watched.NoteMajority();
        }

        // A node that has just learned who counts, or that begins the cluster, need not wait.
        var isNew = !_hadQuorum && rule != QuorumRule.Static;
        _hadQuorum = true;
        _majoritySince = Min(_majoritySince, now);

        if (isNew || (now - _majoritySince >= NoticeTime && (reachability.IsFresh(now) || rule == QuorumRule.None)))
        {
            Set(true);
        }

        if (IsHeld && node.IsAccepted && rule == QuorumRule.Majority)
        {
            AcceptNewcomers(now);
        }
    }

    /// <summary>The seeds may be out of reach, but a member that has their table passes it on.</summary>
    public void AskForMissingTable()
    {
        if (KnowsMembers || !node.IsActive || node.Members.Live.Count == 0)
        {
            return;
        }

        List<MemberEntry> picked = [];
        node.Members.PickLive(1, picked);
        picked.ForEach(member => Joining.SendJoin(node, member.Record!.Address, member.Identity));
    }

    /// <summary>
    /// Another member has sent its whole table. If it's accepted, the local node knows now who counts, and may have the quorum
    /// before it counts itself.
    /// </summary>
    public void OnTable(TimeSpan now, SwimMessage message)
    {
        KnowsMembers = true;
        if (message.Text is Accepted or NoQuorum)
        {
            // A member that has lost the quorum waits, also if the sender has it: it takes time to learn of the newcomers that it has missed.
            _hadQuorum = message.Text == NoQuorum || _wasEverHeld || (_isInformed && _hadQuorum);
            _isInformed = true;
            Check(now);
        }
    }

    /// <summary>A member that has the quorum may accept the local node with table rows.</summary>
    public void OnRows(TimeSpan now, SwimMessage message)
    {
        if (message.Text == Accepted && message.Target == node.Record.Identity && !node.IsAccepted)
        {
            Accept(now);
            Check(now);
        }
    }

    /// <summary>
    /// The others still count an earlier life of this node. When all accepted members restart, nobody is left to accept them
    /// otherwise.
    /// </summary>
    public void AcceptAgain(TimeSpan now)
    {
        if (!node.IsAccepted)
        {
            _hadQuorum = true;
            Accept(now);
        }
    }

    /// <summary>The cluster has removed the local node, which returns as a new member.</summary>
    public void LoseAcceptance()
    {
        node.IsAccepted = _isInformed = false;
        _majoritySince = TimeSpan.MaxValue;
        Set(false);
    }

    /// <summary>While this process was paused, another side may have become the majority.</summary>
    public void Resume(TimeSpan duration)
    {
        if (duration >= node.Settings.Partition.StableViewTime && node.Settings.Partition.Quorum != QuorumRule.None)
        {
            _majoritySince = TimeSpan.MaxValue;
            Set(false);
        }
    }

    private void Set(bool isHeld)
    {
        if (IsHeld == isHeld)
        {
            return;
        }

        node.HasQuorum = isHeld;
        _wasEverHeld |= isHeld;
        node.Effects.Notify(new SwimEvent(SwimEventKind.QuorumChanged)
        {
            Favourable = isHeld,
            Far = isHeld ? [] : [.. majority.FindMissing().Select(static e => e.Record!)],
        });
    }

    /// <summary>Whether nobody known was ever accepted, and the nodes that start together have found each other.</summary>
    private bool MayBeginCluster(TimeSpan now)
    {
        var settle = node.Settings.Partition.SettleTime;
        if (node.Members.Live.Count == 0)
        {
            // A node that replaces the only member is left alone before anybody has accepted it.
            return node.Members.Dead.Count == 0 ? _isFirst
                : _isInformed && now - _membersChanged >= settle && node.Members.Dead.All(static e => e.State == MemberState.Left);
        }

        return (now - _membersChanged >= settle || now - _started >= 10 * settle) && majority.Count(now).Accepted == 0;
    }

    private void Accept(TimeSpan now)
    {
        node.IsAccepted = true;
        dissemination.Publish(now, node.Record.Incarnation + 1);
    }

    /// <summary>Tells newcomers that they count now. Only their monitors do it, so that they aren't told by everybody.</summary>
    private void AcceptNewcomers(TimeSpan now)
    {
        if (acceptance.Newcomers.Count == 0)
        {
            return;
        }

        foreach (var member in heartbeats.Monitored)
        {
            if (member.State == MemberState.Alive && acceptance.Newcomers.TryGetValue(member.Id, out var newcomer) && now >= newcomer.NextNotice)
            {
                newcomer.NextNotice = now + NoticeInterval;
                rows.SendFailed(member, Accepted);
            }
        }
    }

    /// <summary>
    /// Removes failed members whose address another member has now: they can't be on the other side of a partition.
    /// </summary>
    /// <returns>Whether there were any.</returns>
    private bool RemoveReplaced(TimeSpan now)
    {
        List<MemberEntry>? replaced = null;
        HashSet<IPEndPoint>? addresses = null;
        foreach (var entry in node.Members.Dead)
        {
            if (entry is { State: MemberState.Failed, Record: { } record })
            {
                addresses ??= [.. node.Members.LiveRecords().Select(static r => r.Address)];
                if (entry.IsReplaced || addresses.Contains(record.Address))
                {
                    (replaced ??= []).Add(entry);
                }
            }
        }

        replaced?.ForEach(entry => states.Remove(now, entry));
        return replaced is not null;
    }
}
