using System.Net;

namespace RpcNet.Cluster.Swim;

/// <summary>Writes the member table into messages, as many as it takes.</summary>
/// <remarks>For <see cref="Joining"/>, <see cref="PushPull"/> and <see cref="Quorum"/>. Has no state of its own.</remarks>
internal sealed class TableRows(LocalNode node, Suspicions suspicions, Acceptance acceptance, Votes votes)
{
    private const int MaxBytes = 60_000;

    private MemberUpdate OwnRow => MemberUpdate.Alive(node.Record).With(votes[node.Id]);

    /// <summary>Sends the rows of some buckets of the table.</summary>
    /// <param name="to">Where to.</param>
    /// <param name="receiver">Who lives there.</param>
    /// <param name="kind">JoinReply or SyncRows.</param>
    /// <param name="bucketCount">The number of buckets, a power of two.</param>
    /// <param name="isWanted">Which of them are sent.</param>
    /// <param name="wanted">The buckets whose rows the receiver shall send in return.</param>
    /// <param name="text">See <see cref="SwimMessage.Text"/>.</param>
    public void Send(IPEndPoint to, NodeIdentity receiver, MessageKind kind, int bucketCount, Predicate<int> isWanted, int[] wanted, string text = "")
    {
        var mask = (ulong)(bucketCount - 1);
        var rows = new List<MemberUpdate>();
        var bytes = 0;
        if (isWanted((int)(node.Record.RingHash & mask)))
        {
            Add(OwnRow);
        }

        foreach (var entry in node.Members.LiveWhere(hash => isWanted((int)(hash & mask))))
        {
            Add(RowOf(entry));
        }

        foreach (var entry in node.Members.Dead)
        {
            if (isWanted((int)(StableHash.Of(entry.Id.Value) & mask)))
            {
                Add(RowOf(entry));
            }
        }

        Flush(wanted);

        void Add(MemberUpdate row)
        {
            if (bytes + row.WireSize > MaxBytes)
            {
                Flush([]);
            }

            bytes += row.WireSize;
            rows.Add(row);
        }

        void Flush(int[] wanting)
        {
            node.Effects.Send(to, new SwimMessage
            {
                Kind = kind,
                Cluster = node.ClusterHash,
                From = node.Record.Identity,
                ReplyTo = node.Record.Address,
                Target = receiver,
                Text = text,
                BucketCount = bucketCount,
                Wanted = wanting,
                Updates = rows.ToArray(),
            });
            rows.Clear();
            bytes = 0;
        }
    }

    /// <summary>The failed members that all nodes should know of, also those that have never met them.</summary>
    public IEnumerable<MemberEntry> FindFailed() => node.Members.Dead.Where(IsShared);

    /// <summary>Sends what decides the quorum to a newcomer.</summary>
    public void SendFailed(MemberEntry newcomer, string text) => SendVotes(newcomer.Record!.Address, newcomer.Identity, votes.Members, text);

    /// <summary>
    /// Sends the rows of some members, after those of the failed members that count. A node that learned only who no longer counts would take too few for a
    /// majority.
    /// </summary>
    public void SendVotes(IPEndPoint to, NodeIdentity receiver, IEnumerable<NodeId> members, string text = "")
    {
        var rows = new List<MemberUpdate>();
        var bytes = 0;
        foreach (var id in FindFailed().Select(static e => e.Id).Where(id => votes[id].Counts(isReached: false)).Union(members))
        {
            if ((id == node.Id ? OwnRow : node.Members.TryGet(id, out var entry) ? RowOf(entry) : null) is not { } row)
            {
                continue;
            }

            if (bytes + row.WireSize > MaxBytes)
            {
                node.Send(to, MessageKind.SyncRows, target: receiver, updates: [.. rows]);
                rows.Clear();
                bytes = 0;
            }

            rows.Add(row);
            bytes += row.WireSize;
        }

        node.Send(to, MessageKind.SyncRows, target: receiver, replyTo: true, text: text, updates: [.. rows]);
    }

    private MemberUpdate RowOf(MemberEntry entry) => MemberUpdate.Row(
        entry.State,
        entry.Identity,
        entry.Incarnation,
        entry.State == MemberState.Suspect ? suspicions.AccuserOf(entry) : node.Id,
        !entry.IsLive && !IsShared(entry) ? null
        : acceptance.IsAccepted(entry.Id) ? entry.Record!.AsCounted()
        : entry.Record).With(votes[entry.Id]);

    private bool IsShared(MemberEntry entry) =>
        entry is { State: MemberState.Failed, Record: { } record }
        && record.Generation == entry.Generation
        && (acceptance.MayBeAccepted(entry.Id) || votes[entry.Id] != default);
}
