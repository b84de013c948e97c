using System.Collections.Frozen;
using static RpcNet.Cluster.Swim.Times;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Spreads news about members. Owns the queue of updates that are still to be sent: periodically to a few random members
/// (gossip), and in between with every probe and its answer (piggyback).
/// </summary>
/// <remarks>
/// The other modules hand over what has changed with <see cref="Spread"/> and take updates for their own messages with
/// <see cref="UpdatesFor"/>. Sends gossip messages and reports changes of the local node's record.
/// </remarks>
internal sealed class Dissemination(LocalNode node, Suspicions suspicions, ReachabilityCheck reachability)
{
    /// <summary>What a message needs besides its updates: header, sequence, target, addresses.</summary>
    private const int MessageOverhead = 256;

    /// <summary>
    /// When nothing new has come for this long after the last update was sent, gossip has reached all members that it can.
    /// </summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);

    private readonly GossipQueue _queue = new();
    private readonly List<MemberEntry> _receivers = [];
    private readonly List<MemberUpdate> _updates = [];
    private TimeSpan _lastGossip = TimeSpan.MinValue;
    private TimeSpan _lastNews;
    private bool _isSettling;

    /// <summary>Updates that are still to be sent.</summary>
    public int PendingCount => _queue.Count;

    /// <summary>How often this node sends each update.</summary>
    private int RetransmitLimit => node.Rules.LimitsRetransmits ? GetRetransmitLimit(node.Settings.RetransmitMultiplier, node.LiveCount) : int.MaxValue;

    /// <summary>The retransmit limit: mult · ceil(log10(N + 1)).</summary>
    public static int GetRetransmitLimit(int multiplier, int members) => multiplier * (int)Math.Ceiling(Math.Log10(members + 1));

    /// <summary>Whether an update about a member is still to be sent.</summary>
    public bool IsPending(NodeId id) => _queue.Find(id) is not null;

    public void Forget(NodeId id) => _queue.Remove(id);

    /// <summary>Passes an update on, in place of an older one about the same member.</summary>
    public void Spread(TimeSpan now, MemberUpdate update)
    {
        if (node.Rules.PassesOn(update))
        {
            _queue.Add(update);
            _lastNews = now;
            if (node.Timers[PeriodicTask.Gossip] == TimeSpan.MaxValue)
            {
                node.Timers[PeriodicTask.Gossip] = Max(_lastGossip + node.Settings.GossipInterval, now);
            }
        }
    }

    /// <summary>
    /// Tells the others that the local node leaves. It compares no tables after this news, as it does after other news.
    /// </summary>
    public void SpreadLeave() => _queue.Add(MemberUpdate.Left(node.Record.Identity, node.Record.Incarnation));

    /// <summary>Changes the local node's record and tells the others at once.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="incarnation">Higher than before within a generation, or the others ignore it.</param>
    /// <param name="tags">The node's tags; null keeps them.</param>
    /// <param name="flags">What else the record says, besides what it always says.</param>
    /// <param name="generation">A new generation; null keeps it.</param>
    public void Publish(TimeSpan now, ulong incarnation, FrozenDictionary<string, string>? tags = null, RecordFlags flags = RecordFlags.None, ulong? generation = null)
    {
        node.Renew(incarnation, tags ?? node.Record.Tags, flags, generation);
        node.Effects.Notify(new SwimEvent(SwimEventKind.LocalChanged) { Record = node.Record });
        if (node.Phase == NodePhase.Running)
        {
            Spread(now, MemberUpdate.Alive(node.Record));

            // The pause keeps members that refute each other's accusations from doing so without end.
            node.Timers[PeriodicTask.Gossip] = Max(_lastGossip + (node.Settings.GossipInterval / 20), now);
        }
    }

    /// <summary>Sends updates to a few random members. Stops when there are none, until the next <see cref="Spread"/>.</summary>
    public void Gossip(TimeSpan now)
    {
        var isLeaving = node.Phase == NodePhase.Leaving;
        var interval = node.Settings.GossipInterval;
        _lastGossip = now;
        if (_queue.Count == 0 || node.IsConflicted || node.Members.Live.Count == 0 || !(isLeaving || node.Phase == NodePhase.Running))
        {
            node.Timers[PeriodicTask.Gossip] = isLeaving ? now + interval : TimeSpan.MaxValue;
            if (_queue.Count == 0 && !_isSettling)
            {
                _isSettling = true;
                node.Timers.Add(now + SettleTime + node.Jitter(SettleTime), TimerKind.GossipSettled);
            }

            return;
        }

        node.Timers[PeriodicTask.Gossip] = now + interval;
        reachability.PickReachable(node.Settings.GossipFanout, _receivers);
        foreach (var receiver in _receivers)
        {
            var updates = UpdatesFor(receiver);
            if (updates.Length == 0)
            {
                break;
            }

            node.Send(receiver.Record!.Address, MessageKind.Gossip, target: receiver.Identity, updates: updates);
        }
    }

    /// <summary>
    /// Handles <see cref="TimerKind.GossipSettled"/>. When many members change at once, as when a partition heals, gossip misses
    /// a few nodes. One comparison of tables afterwards finds them long before the periodic one, and costs one message where
    /// nothing is missing.
    /// </summary>
    /// <returns>Whether gossip has settled, so that tables should be compared.</returns>
    public bool HasSettled(TimeSpan now)
    {
        if (now - _lastNews < SettleTime)
        {
            node.Timers.Add(_lastNews + SettleTime + node.Jitter(SettleTime), TimerKind.GossipSettled);
            return false;
        }

        _isSettling = false;
        return true;
    }

    /// <summary>
    /// Takes updates for one message. When the receiver itself is accused, the accusation comes first, so that it can refute
    /// (Lifeguard's buddy system); then those that were sent the fewest times, as many as fit.
    /// </summary>
    public MemberUpdate[] UpdatesFor(MemberEntry? receiver)
    {
        _updates.Clear();
        var bytes = node.Settings.MaxMessageBytes - MessageOverhead;
        if (receiver is not null && AccusationOf(receiver) is { } accusation)
        {
            _updates.Add(accusation);
            bytes -= accusation.WireSize;
        }

        if (_queue.Count > 0)
        {
            _queue.Take(bytes, RetransmitLimit, _updates);
        }

        return _updates.Count == 0 ? SwimMessage.NoUpdates : _updates.ToArray();
    }

    /// <summary>
    /// What a member should know about itself: that it's considered suspect, failed or gone. Null when it's alive.
    /// </summary>
    public MemberUpdate? AccusationOf(MemberEntry entry) => entry.State switch
    {
        MemberState.Suspect => MemberUpdate.Accuse(MemberState.Suspect, entry.Identity, entry.Incarnation, suspicions.AccuserOf(entry)),
        MemberState.Failed => MemberUpdate.Accuse(MemberState.Failed, entry.Identity, entry.Incarnation, node.Id),
        MemberState.Left => MemberUpdate.Left(entry.Identity, entry.Incarnation),
        _ => null,
    };
}
