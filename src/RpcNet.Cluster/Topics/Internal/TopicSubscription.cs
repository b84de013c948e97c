using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Membership;

namespace RpcNet.Cluster.Topics;

/// <summary>Keeps a <see cref="TopicFeed"/> running for each other member, and for those that have failed: one that the cluster keeps out for a while may still publish.</summary>
internal sealed class TopicSubscription(MemberLinks links, TopicName topic, TopicSubscribers subscribers, ILogger logger)
{
    /// <summary>How many failed members' positions are kept for their return.</summary>
    private const int MaxFailed = 1024;

    private static readonly TimeSpan QuickJoin = TimeSpan.FromSeconds(1);

    private readonly long _subscribed = links.Time.GetTimestamp();
    private readonly Dictionary<NodeId, Run> _runs = [];
    private readonly OrderedDictionary<NodeId, bool> _failed = [];
    private bool _knowsOlder;

    /// <summary>Runs until the last subscriber has left, the token is cancelled or the node is disposed.</summary>
    public async Task RunAsync(CancellationToken ended)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ended, subscribers.Closed);
        var cancellationToken = stop.Token;
        links.Node.MayHaveOverlooked += subscribers.AddGap;
        try
        {
            await foreach (var change in links.Node.SubscribeWithFailedAsync(cancellationToken).ConfigureAwait(false))
            {
                await ApplyAsync(change, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The subscribers have gone, or this member leaves.
        }
        finally
        {
            links.Node.MayHaveOverlooked -= subscribers.AddGap;
            await EndAllAsync().ConfigureAwait(false);
            subscribers.Complete();
        }
    }

    private async Task ApplyAsync(ClusterEvent change, CancellationToken cancellationToken)
    {
        switch (change)
        {
            case ClusterSnapshot snapshot:
                foreach (var member in links.Node.FailedMembers.Concat(snapshot.Members))
                {
                    await FollowAsync(member, cancellationToken).ConfigureAwait(false);
                }

                // After dropped events, some may have left.
                foreach (var id in _runs.Keys.Except(_failed.Keys).Except(snapshot.Members.Select(static m => m.Id)).ToList())
                {
                    await EndAsync(id).ConfigureAwait(false);
                }

                break;
            case NodeJoined joined:
                await FollowAsync(joined.Member, cancellationToken).ConfigureAwait(false);
                break;
            case NodeFailed failed:
                await FollowAsync(failed.Member, cancellationToken).ConfigureAwait(false);
                break;
            case FailedMemberListed listed when !IsFollowed(listed.Member):
                await FollowAsync(listed.Member, cancellationToken).ConfigureAwait(false);
                break;
            case NodeLeft left:
                await EndAsync(left.Member.Id).ConfigureAwait(false);
                break;
        }
    }

    /// <summary>While this member was looking for its cluster, an older one may have published and left.</summary>
    /// <param name="isLate">Whether this member heard of the older one only a while after the subscription.</param>
    private void NoteOlder(bool isLate)
    {
        var knewOlder = Interlocked.Exchange(ref _knowsOlder, true);
        if (isLate && !knewOlder)
        {
            subscribers.AddGap("any member", "this member has only just joined the cluster");
        }
    }

    private bool IsFollowed(ClusterMember member) => _runs.TryGetValue(member.Id, out var run)
        && run.Member.Generation == member.Generation
        && run.Member.Address.Equals(member.Address);

    private async Task FollowAsync(ClusterMember member, CancellationToken cancellationToken)
    {
        var hasFailed = member.State == MemberState.Failed;
        var wasMissed = hasFailed && !IsFollowed(member);
        var feed = await EndAsync(member.Id).ConfigureAwait(false) ?? new TopicFeed(links, topic, _subscribed, subscribers, logger);
        feed.WasApart |= wasMissed;
        if (member.IsLocal)
        {
            return;
        }

        var isLate = links.Time.GetElapsedTime(_subscribed) > QuickJoin;
        feed.MetOlder = () => NoteOlder(isLate);
        var gone = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = member.NamesItself ? feed.RunAsync(member, gone.Token, cancellationToken) : Task.CompletedTask;
        _runs[member.Id] = new Run(member, feed, gone, running);
        if (hasFailed && _failed.TryAdd(member.Id, true) && _failed.Count > MaxFailed)
        {
            await EndAsync(_failed.GetAt(0).Key).ConfigureAwait(false);
        }
    }

    private async Task EndAllAsync()
    {
        foreach (var id in _runs.Keys.ToList())
        {
            await EndAsync(id).ConfigureAwait(false);
        }
    }

    private async Task<TopicFeed?> EndAsync(NodeId id)
    {
        _failed.Remove(id);
        if (!_runs.Remove(id, out var run))
        {
            return null;
        }

        await run.Gone.CancelAsync().ConfigureAwait(false);
        await run.Task.ConfigureAwait(false);
        run.Gone.Dispose();
        return run.Feed;
    }

    private sealed record Run(ClusterMember Member, TopicFeed Feed, CancellationTokenSource Gone, Task Task);
}
