using RpcNet.Cluster.Links;
using RpcNet.Cluster.Swim;

namespace RpcNet.Cluster.Leases;

/// <summary>The default store: a lease is written when a majority of the members has promised it. It also answers the other members.</summary>
/// <remarks>
/// Two majorities share a member, whose promise lasts longer than the holder's deadline. The members agree on no value and keep nothing on disk, so
/// this is only as good as the cluster's own count of a majority. See docs/run-a-cluster/singletons.md.
/// </remarks>
internal sealed class QuorumLeaseStore : ILeaseStore
{
    /// <summary>A holder that is cut off must have stopped before the others can stop counting it.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long members that join at the same moment need to hear of each other.</summary>
    private static readonly TimeSpan GossipTime = TimeSpan.FromSeconds(1);

    /// <summary>Stands for a live member that keeps no promises, such as one of 0.2.</summary>
    private static readonly LeaseAnswer Abstention = new(IsGranted: true, IsInformed: true, IsSettled: false, default) { Abstains = true };

    private readonly MemberLinks _links;
    private readonly ClusterNode _node;
    private readonly LeasePromises _promises;

    public QuorumLeaseStore(MemberLinks links)
    {
        (_links, _node, _promises) = (links, links.Node, new LeasePromises(links.Node.MeetingTime));
        links.Serve(LinkKind.Lease, (link, request, token) =>
            link.WriteFieldsAsync(Answer(LeaseRequest.Read(request)).Write, isLast: true, token).AsTask());
    }

    public async ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken)
    {
        if (!IsUnbroken(name))
        {
            RequireQuorum();
        }

        // The holder renews with all members, so waiting for a lease costs no messages.
        var request = new LeaseRequest(LeaseStep.Read, name, default);
        if (Answer(request).Record is { Holder: not null } promised)
        {
            return promised;
        }

        var answers = await AskAsync(request, IsEnough, cancellationToken).ConfigureAwait(false);
        var records = answers.Values.Select(static a => a.Record).ToList();
        var held = records.Find(static r => r.Holder is not null);
        return held.Holder is not null || IsEnough(answers) ? held with { FencingNumber = records.Max(static r => r.FencingNumber) }
            : _node.HasQuorum && IsMajority(answers)
                ? throw new NoMajorityException($"the cluster is less than {_node.MeetingTime.TotalSeconds} s old, and waits for members that may run it already", isExpected: true)
                : throw Explain(answers);

        bool IsEnough(Dictionary<NodeId, LeaseAnswer> granted) => IsWhole(name, granted) || (_node.HasQuorum && IsSettled(granted) && IsMajority(granted));
    }

    public async ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken)
    {
        if (next.Holder is null)
        {
            // This member may leave next, and its successor may be one that it has only just connected to.
            Task released = AskAsync(new LeaseRequest(LeaseStep.Release, name, current), static _ => false, CancellationToken.None);
            await released.WaitAsync(GossipTime, _links.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return true;
        }

        if (next.Holder == current.Holder && next.FencingNumber == current.FencingNumber)
        {
            var answers = await AskAsync(new LeaseRequest(LeaseStep.Renew, name, next), MayKeep, cancellationToken).ConfigureAwait(false);
            return !MayKeep(answers) ? throw Explain(answers)
                : _node.Exclusion is { } exclusion ? throw new NoMajorityException($"this member is excluded: {exclusion}")
                : true;
        }

        var isTaken = false;
        try
        {
            return isTaken = MayTake(await AskAsync(new LeaseRequest(LeaseStep.Take, name, next), MayTake, cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            if (!isTaken)
            {
                // Promises that are too few for anybody would block the lease for its whole duration.
                await AskAsync(new LeaseRequest(LeaseStep.Withdraw, name, next), static _ => true, CancellationToken.None).ConfigureAwait(false);
            }
        }

        // A majority's answers show more than HasQuorum does, which stays false for a while after a short pause.
        bool MayKeep(Dictionary<NodeId, LeaseAnswer> granted) => IsMajority(granted) || IsWhole(name, granted);

        bool MayTake(Dictionary<NodeId, LeaseAnswer> granted) => IsWhole(name, granted) || (_node.HasQuorum && IsSettled(granted) && ExcludesHolder(granted));
    }

    private static bool IsSettled(Dictionary<NodeId, LeaseAnswer> granted) => granted.Values.Any(static a => a.IsSettled);

    private LeaseAnswer Answer(LeaseRequest request) => _promises.Answer(_node.Uptime, request) with { Leaves = (ushort)_node.CountLeaves(request.Record.Duration) };

    /// <summary>
    /// A member that has just restarted or left may have taken a promise with it. So the others must be a majority in spite of it, or else no
    /// member may be left who could be the holder.
    /// </summary>
    private bool ExcludesHolder(Dictionary<NodeId, LeaseAnswer> granted) =>
        IsMajority(granted.Where(static a => a.Value.IsInformed).ToDictionary(), granted.Values.Max(static a => a.Leaves))
        || (IsMajority(granted) && _node.Members.All(m => granted.ContainsKey(m.Id)) && !_node.Loop.Read(static (machine, _) => machine.Majority.FindMissing().Any()));

    /// <summary>
    /// Whether this member is in the cluster in which the job runs, and knows of no failure. A quick deployment leaves only members that don't count
    /// yet, and no quorum for some seconds. But then there is no other side either.
    /// </summary>
    private bool IsUnbroken(string name) => _promises.HasSeenHolder(name) && _node.Uptime >= GossipTime
        && _node.Loop.Read(static (machine, now) =>
            machine.Majority.IsTheRule && machine.Exclusion(now) is null && machine.Table.Dead.All(static e => e.State != MemberState.Failed));

    private bool IsWhole(string name, Dictionary<NodeId, LeaseAnswer> granted) => _node.Members.All(m => granted.ContainsKey(m.Id)) && IsUnbroken(name);

    private bool IsMajority(Dictionary<NodeId, LeaseAnswer> granted) => IsMajority(granted, further: 0);

    /// <summary>The second condition decides where the cluster's rule doesn't: beside members that keep no promises, and without a rule.</summary>
    private bool IsMajority(Dictionary<NodeId, LeaseAnswer> granted, int further)
    {
        var side = granted.Keys.ToHashSet();
        return _node.Loop.Read((machine, _) => machine.Majority.IsFormedBy(side, further))
            && Majority.IsMoreThanHalf(side, [.. _node.Members.Where(m => m.ServesLinks && !granted.GetValueOrDefault(m.Id).Abstains).Select(static m => m.Id)], further);
    }

    private void RequireQuorum()
    {
        if (!_node.HasQuorum)
        {
            throw Explain([]);
        }
    }

    private NoMajorityException Explain(Dictionary<NodeId, LeaseAnswer> granted) => _node.HasQuorum
        ? new NoMajorityException($"only {granted.Count} of {_node.Members.Length} members agree, which is no majority")
        : new NoMajorityException("this side of the cluster has no quorum", isExpected: _node.Uptime < _node.MeetingTime);

    /// <summary>Asks all members, and returns those that granted the request as soon as they are enough, or when no more can come.</summary>
    private async Task<Dictionary<NodeId, LeaseAnswer>> AskAsync(
        LeaseRequest request, Func<Dictionary<NodeId, LeaseAnswer>, bool> isEnough, CancellationToken cancellationToken)
    {
        var granted = new Dictionary<NodeId, LeaseAnswer>();

        // The local member answers first, so its own promises and its count of leaves are never missed.
        var asked = _node.Members.OrderBy(static m => !m.IsLocal).Select(member => _links.Track(AskAsync(member, request))).ToList();
        await foreach (var answered in Task.WhenEach(asked).WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            if (await answered.ConfigureAwait(false) is (var id, { IsGranted: true } answer) && granted.TryAdd(id, answer) && isEnough(granted))
            {
                break;
            }
        }

        return granted;
    }

    private async Task<(NodeId, LeaseAnswer)> AskAsync(ClusterMember member, LeaseRequest request)
    {
        if (member.IsLocal || !member.ServesLinks)
        {
            return (member.Id, member.IsLocal ? Answer(request) : member.State == MemberState.Alive ? Abstention : default);
        }

        using var timeout = new CancellationTokenSource(AnswerTimeout, _links.Time);
        try
        {
            var link = await _links.OpenAsync(member, LinkKind.Lease, request.Write, isLast: true, timeout.Token).ConfigureAwait(false);
            await using var closing = link.ConfigureAwait(false);
            try
            {
                using var answer = await link.ReadFieldsAsync(timeout.Token).ConfigureAwait(false);
                return (member.Id, answer is null ? Abstention : LeaseAnswer.Read(answer));
            }
            catch (OperationCanceledException)
            {
                link.Doubt();
                throw;
            }
        }
        catch (Exception e) when (Link.IsFailure(e))
        {
            return (member.Id, default);
        }
    }
}
