using System.Runtime.InteropServices;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Pings many members at once to learn which are reachable now. Probes find one failure after the other, and rely on helpers and gossip. When many
/// members are lost together, a node must know soon who is left: for the quorum, and to choose helpers and receivers of gossip.
/// </summary>
/// <remarks>
/// Started by suspicions, and again while members are silent. <see cref="Majority"/> and <see cref="SilentMembers"/> read the result. Sends pings and
/// has no other effects.
/// </remarks>
internal sealed class ReachabilityCheck(LocalNode node, Suspicions suspicions)
{
    /// <summary>How many members are asked when few are suspect. Small clusters have no more.</summary>
    private const int SmallSample = 16;

    /// <summary>How many members of a large cluster are asked when many are silent. Each needs a connection.</summary>
    private const int LargeSample = 64;

    /// <summary>All members are asked up to this number, when so many are suspect that the majority may be lost.</summary>
    public const int MaxAsked = 128;

    private readonly Dictionary<NodeId, int> _missed = [];
    private readonly HashSet<NodeId> _waiting = [];
    private readonly List<MemberEntry> _sample = [];
    private bool _isWide;
    private uint _sequence;
    private long _membersVersion;
    private TimeSpan _ended = TimeSpan.MinValue;
    private TimeSpan _end = TimeSpan.MaxValue;

    /// <summary>Whether so many of a sample are unreachable that it can't be by chance among a reachable majority.</summary>
    public bool IsMostSilent { get; private set; }

    /// <summary>Whether a new suspicion should start a check: all members can be asked, and the majority may be lost.</summary>
    public bool IsDue => node.Members.Live.Count <= SmallSample || IsMajorityInDoubt;

    /// <summary>The members that were asked last, in their order on the ring.</summary>
    public IReadOnlyList<MemberEntry> Asked => _sample;

    /// <summary>The members that didn't answer the last check and haven't been heard since.</summary>
    public Dictionary<NodeId, int>.KeyCollection Silent => _missed.Keys;

    private bool IsMajorityInDoubt => node.Members.Live.Count <= MaxAsked && suspicions.Count >= node.Members.Live.Count / 8;

    /// <summary>
    /// Whether a check has just ended, and leaves no reason to ask more members or to wait. Members that were just cut off may not have noticed it yet.
    /// </summary>
    public bool IsFresh(TimeSpan now) =>
        now == _ended
        && _missed.Values.All(static missed => missed > 4)
        && (_membersVersion == node.Members.Version || node.Members.Live.Count > MaxAsked)
        && (!_isWide || _sample.Count >= Math.Min(node.Members.Live.Count, LargeSample));

    /// <summary>How many checks in a row a member has missed.</summary>
    public int CountMissed(NodeId member) => _missed.GetValueOrDefault(member);

    /// <summary>Whether a member has missed too many checks. One lost message doesn't cost a side the quorum, but it does keep a side from gaining it.</summary>
    public bool IsUnreachable(NodeId member) => CountMissed(member) > (node.HasQuorum ? 1 : 0);

    /// <summary>Picks live members at random, and silent ones only when there are no others.</summary>
    public void PickReachable(int count, List<MemberEntry> into, MemberEntry? excluded = null)
    {
        node.Members.PickLive(count + _missed.Count, into, excluded);
        if (_missed.Count == 0)
        {
            return;
        }

        if (!into.TrueForAll(IsSilent))
        {
            into.RemoveAll(IsSilent);
        }

        node.Random.Shuffle(CollectionsMarshal.AsSpan(into));
        CollectionsMarshal.SetCount(into, Math.Min(count, into.Count));
    }

    public void Start(TimeSpan now)
    {
        if (_end != TimeSpan.MaxValue || !node.IsActive)
        {
            return;
        }

        // The order on the ring has nothing to do with racks or zones, so the members that follow are a random sample.
        var count = !_isWide && !IsMajorityInDoubt ? SmallSample : node.Members.Live.Count <= MaxAsked ? MaxAsked : LargeSample;
        node.Members.Nearest(node.Record.RingHash, forwards: true, count, _sample);
        _sequence = node.NextSequence();
        _membersVersion = node.Members.Version;
        _waiting.Clear();

        // These members needn't wait for gossip, and so their suspicions end at the same time.
        MemberUpdate[] news = suspicions.All.FirstOrDefault(s => s.Started == now && s.FirstAccuser == node.Id)?.Suspect is { } suspect
            ? [MemberUpdate.Accuse(MemberState.Suspect, suspect.Identity, suspect.Incarnation, node.Id)]
            : [];
        foreach (var member in _sample)
        {
            _waiting.Add(member.Id);
            node.Send(member.Record!.Address, MessageKind.Ping, _sequence, member.Identity, replyTo: true, updates: news);
        }

        _end = now + (2 * node.Settings.ProbeInterval);
        node.Timers.Add(_end, TimerKind.ReachabilityCheckEnd);
    }

    /// <returns>Whether this is the answer to one of the pings.</returns>
    public bool OnAck(SwimMessage message) => message.Sequence == _sequence;

    /// <summary>Something came from a member, or it has begun a new life.</summary>
    public void Hear(NodeId member)
    {
        _waiting.Remove(member);
        _missed.Remove(member);
    }

    /// <summary>Handles <see cref="TimerKind.ReachabilityCheckEnd"/>.</summary>
    /// <returns>Whether there is a new result.</returns>
    public bool End(TimeSpan now)
    {
        if (now < _end)
        {
            return false;
        }

        (_ended, _end) = (now, TimeSpan.MaxValue);
        var silent = _sample.Where(m => m.IsLive && _waiting.Contains(m.Id)).Select(m => (m.Id, Missed: CountMissed(m.Id) + 1)).ToList();
        _missed.Clear();
        silent.ForEach(m => _missed.Add(m.Id, m.Missed));

        // The last of many lost members stay in the sample until they have failed. Lost messages and broken links don't keep it large.
        _isWide = 4 * silent.Count >= Math.Max(_sample.Count, SmallSample) || (_sample.Count > SmallSample && silent.Exists(static m => m.Missed is > 2 and < 10));
        IsMostSilent = _sample.Count == LargeSample && 4 * silent.Count(m => IsUnreachable(m.Id)) >= 3 * LargeSample;
        return true;
    }

    /// <summary>Drops a running check whose answers may have been lost during a pause.</summary>
    public void Cancel() => _end = TimeSpan.MaxValue;

    private bool IsSilent(MemberEntry member) => _missed.ContainsKey(member.Id) || (_isWide && member.State == MemberState.Suspect);
}
