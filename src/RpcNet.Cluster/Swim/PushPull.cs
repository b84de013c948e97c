using System.Net;
using System.Numerics;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Compares whole member tables with other nodes and exchanges the rows that differ (push-pull).
/// </summary>
/// <remarks>
/// Tables are compared by hash before rows are sent. A sends a SyncDigest with one hash. When it differs, B answers with
/// SyncBuckets: a hash for each part of its table. A answers with SyncRows: its rows of the parts that differ. B answers with its
/// own rows of them. Two equal tables cost one small message, whatever their size.
/// </remarks>
internal sealed class PushPull(
    LocalNode node, Dissemination dissemination, Probing probing, TableRows rows, ReceivedRows received, Quorum quorum, VoteExchange votes)
{
    private static readonly TimeSpan StrangerInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<MemberEntry> _picked = [];
    private TimeSpan _nextStranger = TimeSpan.MinValue;

    public void SyncPeriodically(TimeSpan now)
    {
        var others = node.Members.Live.Count;
        var scale = others > 32 ? 1 + Math.Log2(others / 32.0) : 1;
        node.Timers[PeriodicTask.PushPull] = now + node.Around(scale * node.Settings.PushPullInterval);
        SyncWithRandomMember();
    }

    public void SyncWithRandomMember()
    {
        if (!node.IsActive)
        {
            return;
        }

        node.Members.PickLive(1, _picked);
        if (_picked.Count > 0)
        {
            SendDigest(_picked[0]);
        }
    }

    /// <summary>Compares tables with a node that isn't a known member but considers the local node one.</summary>
    public void SyncWithStranger(TimeSpan now, SwimMessage message)
    {
        if (now >= _nextStranger)
        {
            _nextStranger = now + StrangerInterval;
            SendDigest(message.ReplyTo!, message.From, accusation: null);
        }
    }

    /// <param name="message">The message.</param>
    /// <param name="isMeant">Whether it's meant for the local node or comes from a member.</param>
    public void OnDigest(SwimMessage message, bool isMeant)
    {
        if (message is not { ReplyTo: { } peer, Hashes.Length: 1 } || !node.IsActive)
        {
            return;
        }

        if (!message.Target.Id.IsEmpty && message.Target.Id != node.Id)
        {
            probing.SendMismatch(message, peer);
            if (!isMeant)
            {
                return;
            }
        }

        votes.OnDigest(message);
        if (message.Hashes[0] != node.TableHash)
        {
            var count = (int)Math.Clamp(BitOperations.RoundUpToPowerOf2((uint)(node.LiveCount / 8)), 1, 1024);
            Send(peer, MessageKind.SyncBuckets, message.From, HashBuckets(count), SwimMessage.NoUpdates);
        }
    }

    public void OnBuckets(SwimMessage message)
    {
        var count = message.Hashes.Length;
        if (message.ReplyTo is not { } peer || !BitOperations.IsPow2(count) || !node.IsActive)
        {
            return;
        }

        var own = HashBuckets(count);
        var differing = Enumerable.Range(0, count).Where(i => own[i] != message.Hashes[i]).ToList();
        if (differing.Count > 0)
        {
            rows.Send(peer, message.From, MessageKind.SyncRows, count, new HashSet<int>(differing).Contains, wanted: [.. differing]);
        }
    }

    public void OnRows(TimeSpan now, SwimMessage message)
    {
        if (!node.IsActive)
        {
            return;
        }

        if (message is { ReplyTo: { } peer, Wanted.Length: > 0 } && BitOperations.IsPow2(message.BucketCount))
        {
            rows.Send(peer, message.From, MessageKind.SyncRows, message.BucketCount, new HashSet<int>(message.Wanted).Contains, wanted: []);
        }

        received.Apply(now, message);
        votes.OnRows(message);
        quorum.OnRows(now, message);
    }

    public void SendDigest(MemberEntry receiver) => SendDigest(receiver.Record!.Address, receiver.Identity, dissemination.AccusationOf(receiver));

    private void SendDigest(IPEndPoint to, NodeIdentity receiver, MemberUpdate? accusation)
    {
        Send(to, MessageKind.SyncDigest, receiver, [node.TableHash], accusation is null ? SwimMessage.NoUpdates : [accusation]);
    }

    private ulong[] HashBuckets(int count)
    {
        var hashes = new ulong[count];
        var mask = (ulong)(count - 1);
        hashes[node.Record.RingHash & mask] ^= node.Record.Fingerprint;
        node.Members.AddFingerprints(hashes);
        return hashes;
    }

    private void Send(IPEndPoint to, MessageKind kind, NodeIdentity receiver, ulong[] hashes, MemberUpdate[] accusations) =>
        node.Effects.Send(to, new SwimMessage
        {
            Kind = kind,
            Cluster = node.ClusterHash,
            From = node.Record.Identity,
            ReplyTo = node.Record.Address,
            Target = receiver,
            Sequence = kind == MessageKind.SyncDigest ? votes.Hash : 0,
            Hashes = hashes,
            Updates = accusations,
        });
}
