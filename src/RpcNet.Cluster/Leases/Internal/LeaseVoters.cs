using RpcNet.Cluster.Links;
using Answers = System.Collections.Generic.Dictionary<RpcNet.Cluster.NodeId, RpcNet.Cluster.Leases.LeaseAnswer>;

namespace RpcNet.Cluster.Leases;

/// <summary>Asks the members about leases, and answers them. Every member has one, whether or not it has singletons.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class LeaseVoters
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    public LeaseVoters(MemberLinks links)
    {
        Links = links;
        links.Serve(LinkKind.Lease, (link, request, token) =>
            link.WriteFieldsAsync(Answer(LeaseRequest.Read(request)).Write, isLast: true, token).AsTask());
    }

    public MemberLinks Links { get; }

    public LeasePromises Promises { get; } = new();

    /// <summary>Returns the local member's answer.</summary>
    public LeaseAnswer Answer(LeaseRequest request) => Promises.Answer(Links.Node.Uptime, request);

    /// <summary>Asks all members, and returns those that granted the request.</summary>
    /// <param name="patience">How long to wait for all answers.</param>
    /// <param name="isEnough">Whether to stop waiting after that.</param>
    public async Task<Answers> AskAllAsync(
        LeaseRequest request, TimeSpan patience, Func<Answers, bool> isEnough, CancellationToken cancellationToken)
    {
        // The local member answers at once, so its own promises are never missed.
        var asked = Links.Node.Members.ToDictionary(static m => m.Id, member => AskAsync(member, request, AnswerTimeout));
        Task all = Task.WhenAll(asked.Values);
        Links.Track(all);
        await all.WaitAsync(patience, Links.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (true)
        {
            var pending = asked.Values.Where(static answer => !answer.IsCompleted).ToList();
            var granted = asked.Where(static a => a.Value.IsCompleted && a.Value.Result?.IsGranted == true)
                .ToDictionary(static a => a.Key, static a => a.Value.Result!.Value);
            if (pending.Count == 0 || isEnough(granted))
            {
                return granted;
            }

            await Task.WhenAny(pending).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>Null if the member doesn't answer within the limit.</returns>
    public async Task<LeaseAnswer?> AskAsync(ClusterMember member, LeaseRequest request, TimeSpan limit)
    {
        if (member.IsLocal)
        {
            return Answer(request);
        }

        using var timeout = new CancellationTokenSource(limit, Links.Time);
        try
        {
            var link = await Links.OpenAsync(member, LinkKind.Lease, request.Write, isLast: true, timeout.Token).ConfigureAwait(false);
            await using var closing = link.ConfigureAwait(false);
            try
            {
                using var fields = await link.ReadFieldsAsync(timeout.Token).ConfigureAwait(false);
                var answer = LeaseAnswer.Read(fields ?? throw new EndOfStreamException());
                Promises.NoteRun(request.Name, answer.LastRun);
                return answer;
            }
            catch (OperationCanceledException)
            {
                link.Doubt();
                throw;
            }
        }
        catch (Exception e) when (Link.IsFailure(e))
        {
            return null;
        }
    }
}
