using System.Net;
using static RpcNet.Cluster.Swim.Times;

namespace RpcNet.Cluster.Swim;

/// <summary>Joins the cluster through its seeds, goes on asking those that aren't members yet, and lets others join.</summary>
/// <remarks>
/// Called by the <see cref="SwimMachine"/>. Asks the driver for the seeds' addresses, sends joins, and answers joins with the
/// whole member table or the reason for a refusal.
/// </remarks>
internal sealed class Joining(
    LocalNode node, TableRows rows, ReceivedUpdates updates, ReceivedRows received, Quorum quorum, ShortLives shortLives)
{
    /// <summary>
    /// A name may stand for all nodes. Each answers a join with its whole table, so only a few are asked at once.
    /// </summary>
    private const int MaxJoinsPerName = 3;

    private static readonly TimeSpan FirstRetryInterval = TimeSpan.FromMilliseconds(250);

    private TimeSpan _retryInterval = FirstRetryInterval;
    private bool _hasAnswer;

    /// <summary>A join to a seed has no target. With a target, it asks a member to pass on a seed's table.</summary>
    public static void SendJoin(LocalNode node, IPEndPoint to, NodeIdentity target = default) => node.Send(
        to, MessageKind.Join, target: target, replyTo: true, text: node.Settings.ClusterName, updates: [MemberUpdate.Alive(node.Record)]);

    /// <summary>Asks for the addresses of the seeds, at growing intervals.</summary>
    public void AskForSeeds(TimeSpan now)
    {
        var longest = node.Settings.SeedRetryInterval;
        if (node.Members.Live.Count > 0)
        {
            _retryInterval = longest;
        }

        node.Timers[PeriodicTask.Seeds] = now + node.Around(_retryInterval);
        _retryInterval = Min(2 * _retryInterval, longest);
        if (node.Phase == NodePhase.Running)
        {
            node.Effects.ResolveSeeds();
        }
    }

    /// <summary>Makes the next attempt due now, as when seeds were added.</summary>
    public void Restart(TimeSpan now)
    {
        _retryInterval = FirstRetryInterval;
        node.Timers[PeriodicTask.Seeds] = now;
    }

    /// <summary>
    /// Sends joins to the seeds: to a few if there are many, and to others the next time. Once this node has a table, it
    /// leaves out seeds that are members.
    /// </summary>
    public void OnSeedsResolved(IReadOnlyList<IPEndPoint> seeds)
    {
        if (!node.IsActive)
        {
            return;
        }

        var unknown = seeds
            .Where(s => !s.Equals(node.Record.Address) && (!quorum.KnowsMembers || node.Members.FindLive(s) is null))
            .ToArray();
        if (unknown.Length > MaxJoinsPerName)
        {
            node.Random.Shuffle(unknown);
        }

        foreach (var seed in unknown.Take(MaxJoinsPerName))
        {
            SendJoin(node, seed);
        }
    }

    public void OnJoin(TimeSpan now, SwimMessage message)
    {
        if (message.ReplyTo is not { } joiner || !node.IsActive)
        {
            return;
        }

        if (message.Text != node.Settings.ClusterName)
        {
            RejectForeign(joiner, message);
            return;
        }

        // A seed always answers, or no cluster could start. Another member can't pass on a table that it hasn't got.
        if (!message.Target.Id.IsEmpty && !quorum.KnowsMembers)
        {
            return;
        }

        // A process with the local node's id finds that out from the table, and gives way.
        if (message.From.Id != node.Id)
        {
            shortLives.Watch(now, message.From);
            updates.Apply(now, message);
        }

        rows.Send(joiner, message.From, MessageKind.JoinReply, bucketCount: 1, static _ => true, wanted: [], quorum.TableText);
    }

    /// <summary>Refuses a node of another cluster.</summary>
    public void RejectForeign(IPEndPoint joiner, SwimMessage message) =>
        node.Send(joiner, MessageKind.Reject, replyTo: true, text: $"this is cluster '{node.Settings.ClusterName}', not '{message.Text}'");

    public void OnJoinReply(TimeSpan now, SwimMessage message)
    {
        // Others may have found this node before the seed answered it.
        var isFirst = !_hasAnswer || node.Members.Live.Count == 0;
        received.Apply(now, message);
        quorum.OnTable(now, message);
        if (!_hasAnswer)
        {
            _hasAnswer = true;
            node.Effects.Notify(new SwimEvent(SwimEventKind.SeedAnswered));
        }

        if (isFirst && node.Members.Live.Count > 0)
        {
            // Others may join at the same moment through other seeds. A few early comparisons find them without waiting for
            // gossip.
            for (var delay = 1; delay <= 8; delay *= 2)
            {
                node.Timers.Add(now + node.Around(TimeSpan.FromSeconds(delay)), TimerKind.EarlySync);
            }
        }
    }
}
