using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Swim;
using RpcNet.Diagnostics;

namespace RpcNet.Cluster.Membership;

/// <summary>
/// Carries out what the state machine wants: sends its messages, logs its events, and turns them into the members and events that
/// applications see.
/// </summary>
/// <remarks>The <see cref="MembershipLoop"/> calls everything but <see cref="Local"/>, which may be read concurrently.</remarks>
internal sealed class MembershipView : ISwimEffects
{
    private const int MaxNamesLogged = 20;
    private const int MaxOverlooked = 256;

    private readonly GossipConnections _connections;
    private readonly SeedList _seeds;
    private readonly EventHub _hub;
    private readonly ClusterProfile _profile;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LogLimiter _refusalLog;
    private readonly LogLimiter _profileLog;
    private readonly List<ClusterEvent> _events = [];
    private readonly HashSet<NodeIdentity> _overlooked = [];
    private readonly Dictionary<NodeId, (MemberRecord Record, MemberState State, ClusterMember Member)> _known = [];
    private readonly TaskCompletionSource<bool> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<long> _met = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ClusterMember _local;
    private ImmutableArray<ClusterMember>? _members;
    private bool _isChanged;

    public MembershipView(
        ClusterMember local, GossipConnections connections, SeedList seeds, EventHub hub, ClusterProfile profile, TimeProvider time, ILogger logger)
    {
        _local = local;
        _connections = connections;
        _seeds = seeds;
        _hub = hub;
        _profile = profile;
        _time = time;
        _logger = logger;
        _refusalLog = new LogLimiter(time, TimeSpan.FromSeconds(10));
        _profileLog = new LogLimiter(time, TimeSpan.FromSeconds(30));
    }

    /// <summary>Raised when a member may have come and gone without an event here, with its name and the reason. Handlers must not block.</summary>
    public event Action<string, string>? MayHaveOverlooked;

    /// <summary>The local node. Set only before the start.</summary>
    public ClusterMember Local
    {
        get => _local;
        set => _local = value;
    }

    /// <summary>Completes with the leave: whether other members have confirmed it.</summary>
    public Task<bool> Left => _left.Task;

    /// <summary>Completes when the node first knows another member, with the timestamp.</summary>
    public Task<long> Met => _met.Task;

    void ISwimEffects.Send(IPEndPoint to, SwimMessage message) => _connections.Send(to, SwimCodec.Encode(message));

    bool ISwimEffects.IsHeldUp(IPEndPoint to) => _connections.IsHeldUp(to);

    void ISwimEffects.Doubt(IPEndPoint to) => _connections.Doubt(to);

    void ISwimEffects.Changed(MemberEntry entry)
    {
        _isChanged = true;
        if (entry is { State: MemberState.Failed, Record: { } record })
        {
            _events.Add(new FailedMemberListed(_time.GetUtcNow(), MemberOf(record, MemberState.Failed)));
        }
    }

    void ISwimEffects.ResolveSeeds() => _seeds.Resolve();

    void ISwimEffects.Overlooked(NodeIdentity process)
    {
        if (_overlooked.Count >= MaxOverlooked)
        {
            _overlooked.Clear();
        }

        if (_overlooked.Add(process))
        {
            MayHaveOverlooked?.Invoke(process.Id.Value, "it was gone before this member heard of it");
        }
    }

    void ISwimEffects.Refused(IPEndPoint? peer, string reason)
    {
        if (_refusalLog.ShouldLog(out _))
        {
            ClusterLog.Refused(_logger, peer?.ToString() ?? "Another node", reason);
        }
    }

    void ISwimEffects.Notify(in SwimEvent e)
    {
        var at = _time.GetUtcNow();
        switch (e.Kind)
        {
            case SwimEventKind.Joined:
                var joined = MemberOf(e.Record!, MemberState.Alive);
                ClusterLog.Joined(_logger, joined.Name, joined.Address);
                CompareProfiles(e.Record!, joined.Name);
                _met.TrySetResult(_time.GetTimestamp());
                _events.Add(new NodeJoined(at, joined));
                break;
            case SwimEventKind.Left:
                var left = MemberOf(e.Record!, MemberState.Left);
                ClusterLog.Left(_logger, left.Name);
                _events.Add(new NodeLeft(at, left));
                break;
            case SwimEventKind.Failed:
                var failed = MemberOf(e.Record!, MemberState.Failed);
                ClusterLog.Failed(_logger, failed.Name);
                _connections.Forget(failed.Address);
                _events.Add(new NodeFailed(at, failed));
                break;
            case SwimEventKind.Suspected:
                var suspect = MemberOf(e.Record!, MemberState.Suspect);
                ClusterLog.Suspected(_logger, suspect.Name, NameOf(e.Accuser), (object?)e.Phi ?? "not measured here");
                _events.Add(new NodeSuspect(at, suspect, e.Accuser, e.Phi));
                break;
            case SwimEventKind.Recovered:
                var recovered = MemberOf(e.Record!, MemberState.Alive);
                ClusterLog.Recovered(_logger, recovered.Name);
                _events.Add(new NodeRecovered(at, recovered));
                break;
            case SwimEventKind.TagsChanged:
                var changed = MemberOf(e.Record!, MemberState.Alive);
                ClusterLog.TagsChanged(_logger, changed.Name);
                _events.Add(new TagsChanged(at, changed, e.PreviousTags!));
                break;
            case SwimEventKind.LocalChanged:
                var previous = _local.Tags;
                _isChanged = true;
                if (!MemberRecord.HaveSameTags(previous, e.Record!.Tags))
                {
                    _events.Add(new TagsChanged(at, MemberOf(e.Record, MemberState.Alive) with { IsLocal = true }, previous));
                }

                break;
            case SwimEventKind.Conflict:
                ClusterLog.Conflict(
                    _logger,
                    _local.Id,
                    e.Address,
                    e.Favourable ? "that one falls silent" : "this node falls silent until that one is gone");
                _events.Add(new NodeIdConflict(at, _local, e.Address!, e.Favourable));
                break;
            case SwimEventKind.SeedAnswered:
                _seeds.NoteAnswer();
                break;
            case SwimEventKind.LeaveCompleted:
                _left.TrySetResult(e.Favourable);
                break;
            case SwimEventKind.Paused:
                ClusterLog.Paused(_logger, e.Duration);
                if (e.Duration >= ShortLives.DiscoveryTime)
                {
                    MayHaveOverlooked?.Invoke("any member", "this process stood still");
                }

                break;
            case SwimEventKind.PartitionDetected:
                ClusterLog.Partitioned(_logger, e.Near.Length, e.Far.Length, e.Favourable ? "keeps the quorum" : "has no quorum");
                _events.Add(new PartitionDetected(at, MembersOf(e.Near, MemberState.Alive), MembersOf(e.Far, MemberState.Failed), e.Favourable));
                break;
            case SwimEventKind.QuorumChanged:
                var missing = MembersOf(e.Far, MemberState.Failed);
                if (e.Favourable)
                {
                    ClusterLog.QuorumGained(_logger);
                }
                else
                {
                    ClusterLog.QuorumLost(_logger, NamesOf(missing));
                }

                _events.Add(new QuorumChanged(at, e.Favourable, missing));
                break;
            case SwimEventKind.PartitionHealed:
                ClusterLog.Healed(_logger, e.Near.Length, e.Far.Length);
                _events.Add(new PartitionHealed(at, MembersOf(e.Near, MemberState.Alive), MembersOf(e.Far, MemberState.Failed)));
                break;
        }
    }

    /// <summary>Ends the wait for a leave that can no longer complete.</summary>
    public void CancelLeave() => _left.TrySetResult(false);

    /// <summary>Reads the members from the machine if they have changed.</summary>
    public void Update(SwimMachine machine, bool isFirst = false)
    {
        if (_isChanged || isFirst)
        {
            _isChanged = false;
            _members = MembersOf(machine);
        }
    }

    /// <summary>Hands what has changed to the subscribers.</summary>
    public void Publish()
    {
        if (_members is not null || _events.Count > 0)
        {
            _hub.Publish(_members, _events.ToArray());
            _members = null;
            _events.Clear();
        }
    }

    /// <summary>Members with different timings don't keep the times that the documentation promises.</summary>
    private void CompareProfiles(MemberRecord other, string name)
    {
        if (other.Profile != _profile && _profileLog.ShouldLog(out _))
        {
            ClusterLog.ProfilesDiffer(_logger, name, other.Profile, _local.Id, _profile);
        }
    }

    private ClusterMember MemberOf(MemberRecord record, MemberState state) => new()
    {
        Id = record.Id,
        Generation = record.Generation,
        Incarnation = record.Incarnation,
        Address = record.Address,
        Tags = record.Tags,
        State = state,
        NamesItself = record.Flags.HasFlag(RecordFlags.NamesItself),
        AcceptsAgents = record.Flags.HasFlag(RecordFlags.AcceptsAgents),
        ClusterName = _local.ClusterName,
    };

    private string NameOf(NodeId id) => id == _local.Id ? _local.Name : _known.TryGetValue(id, out var known) ? known.Member.Name : id.Value;

    private static string NamesOf(ImmutableArray<ClusterMember> members) =>
        members.IsEmpty ? "none" : string.Join(", ", members.Take(MaxNamesLogged).Select(static m => m.Id)) + (members.Length > MaxNamesLogged ? ", ..." : "");

    private ImmutableArray<ClusterMember> MembersOf(MemberRecord[] records, MemberState state) =>
        [.. records.Select(r => r.Id == _local.Id ? _local : MemberOf(r, state)).OrderBy(static m => m.Id)];

    private ImmutableArray<ClusterMember> MembersOf(SwimMachine machine)
    {
        _local = MemberOf(machine.Local, MemberState.Alive) with { IsLocal = true };
        var members = new List<ClusterMember>(machine.LiveCount) { _local };
        foreach (var entry in machine.Table.Live)
        {
            // The same object as long as nothing has changed, so that readers can compare by reference.
            if (!_known.TryGetValue(entry.Id, out var known) || known.Record != entry.Record || known.State != entry.State)
            {
                known = (entry.Record!, entry.State, MemberOf(entry.Record!, entry.State));
                _known[entry.Id] = known;
            }

            members.Add(known.Member);
        }

        if (_known.Count > (2 * members.Count) + 64)
        {
            _known.Clear();
        }

        members.Sort(static (a, b) => a.Id.CompareTo(b.Id));
        return [.. members];
    }
}
