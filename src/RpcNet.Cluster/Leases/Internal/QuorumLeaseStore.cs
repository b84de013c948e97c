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
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Stands for a live member that keeps no promises, such as one of 0.2.</summary>
    private static readonly LeaseAnswer Abstention = new(IsGranted: true, IsInformed: true, IsSettled: false, default);

    private readonly MemberLinks _links;
    private readonly ClusterNode _node;
    private readonly LeasePromises _promises;

    public QuorumLeaseStore(MemberLinks links)
    {
        (_links, _node, _promises) = (links, links.Node, new LeasePromises(links.Node.MeetingTime));
        links.Serve(LinkKind.Lease, (link, request, token) =>
            link.WriteFieldsAsync(_promises.Answer(_node.Uptime, LeaseRequest.Read(request)).Write, isLast: true, token).AsTask());
    }

    public async ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken)
    {
        RequireQuorum();

        // The holder renews with all members, so waiting for a lease costs no messages.
        var request = new LeaseRequest(LeaseStep.Read, name, default);
        if (_promises.Answer(_node.Uptime, request).Record is { Holder: not null } promised)
        {
            return promised;
        }

        var answers = await AskAsync(request, a => IsMajority(a) && IsSettled(a), cancellationToken).ConfigureAwait(false);
        RequireMajority(answers);
        var records = answers.Values.Select(static a => a.Record).ToList();
        var held = records.Find(static r => r.Holder is not null);
        return held.Holder is not null || IsSettled(answers)
            ? held with { FencingNumber = records.Max(static r => r.FencingNumber) }
            : throw new NoMajorityException($"a new cluster waits {_node.MeetingTime.TotalSeconds} s for members that may run it already", isExpected: true);
    }

    public async ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken)
    {
        if (next.Holder is null)
        {
            await AskAsync(new LeaseRequest(LeaseStep.Release, name, current), IsMajority, cancellationToken).ConfigureAwait(false);
            return true;
        }

        // A majority's answers show more than HasQuorum does, which stays false for a while after a short pause.
        if (next.Holder == current.Holder && next.FencingNumber == current.FencingNumber)
        {
            RequireMajority(await AskAsync(new LeaseRequest(LeaseStep.Renew, name, next), IsMajority, cancellationToken).ConfigureAwait(false));
            return _node.Exclusion is not { } exclusion ? true : throw new NoMajorityException($"this member is excluded: {exclusion}");
        }

        RequireQuorum();
        if (MayTake(await AskAsync(new LeaseRequest(LeaseStep.Take, name, next), MayTake, cancellationToken).ConfigureAwait(false)))
        {
            return true;
        }

        // Promises that are too few for anybody would block the lease for its whole duration.
        await AskAsync(new LeaseRequest(LeaseStep.Release, name, next), static _ => true, cancellationToken).ConfigureAwait(false);
        return false;
    }

    private static bool IsSettled(Dictionary<NodeId, LeaseAnswer> granted) => granted.Values.Any(static a => a.IsSettled);

    /// <summary>A member that may have forgotten a promise helps only if there's no other member left who could remember it.</summary>
    private bool MayTake(Dictionary<NodeId, LeaseAnswer> granted) => IsSettled(granted)
        && (IsMajority(granted.Where(static a => a.Value.IsInformed).ToDictionary())
            || (IsMajority(granted) && _node.Members.All(m => granted.ContainsKey(m.Id))
                && !_node.Loop.Read(static (machine, _) => machine.Majority.FindMissing().Any())));

    /// <summary>The second condition decides where the cluster's rule doesn't: among members of 0.2, and without a rule.</summary>
    private bool IsMajority(Dictionary<NodeId, LeaseAnswer> granted)
    {
        var side = granted.Keys.ToHashSet();
        return _node.Loop.Read((machine, _) => machine.Majority.IsFormedBy(side))
            && Majority.IsMoreThanHalf(side, [.. _node.Members.Where(static m => m.ServesLinks).Select(static m => m.Id)]);
    }

    private void RequireQuorum()
    {
        if (!_node.HasQuorum)
        {
            throw new NoMajorityException("this side of the cluster has no quorum", isExpected: _node.Uptime < _node.MeetingTime);
        }
    }

    private void RequireMajority(Dictionary<NodeId, LeaseAnswer> granted)
    {
        if (!IsMajority(granted))
        {
            RequireQuorum();
            throw new NoMajorityException($"only {granted.Count} of {_node.Members.Length} members agree, which is no majority");
        }
    }

    /// <summary>Asks all members, and returns those that granted the request as soon as they are enough, or when no more can come.</summary>
    private async Task<Dictionary<NodeId, LeaseAnswer>> AskAsync(
        LeaseRequest request, Func<Dictionary<NodeId, LeaseAnswer>, bool> isEnough, CancellationToken cancellationToken)
    {
        var granted = new Dictionary<NodeId, LeaseAnswer>();
        var asked = _node.Members.Select(member => _links.Track(AskAsync(member, request))).ToList();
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
            return (member.Id, member.IsLocal ? _promises.Answer(_node.Uptime, request) : member.State == MemberState.Alive ? Abstention : default);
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
