using System.Collections.Frozen;
using System.Net;
using RpcNet.Cluster;
using RpcNet.Cluster.Swim;

namespace RpcNet.Fuzz;

internal static class GossipSeeds
{
    private static readonly NodeId A = NodeId.Parse("a", null);
    private static readonly NodeId B = NodeId.Parse("b", null);
    private static readonly IPEndPoint Address = new(IPAddress.Parse("10.0.0.1"), 61000);

    public static IEnumerable<SwimMessage> All
    {
        get
        {
            var record = new MemberRecord(A, 5, 1, Address, new Dictionary<string, string> { ["role"] = "worker" }.ToFrozenDictionary(), RecordFlags.Votes);
            MemberUpdate[] updates =
            [
                MemberUpdate.Alive(record), MemberUpdate.Accuse(MemberState.Suspect, new NodeIdentity(B, 7), 2, A), MemberUpdate.Left(new NodeIdentity(B, 7), 3),
                MemberUpdate.Row(MemberState.Failed, new NodeIdentity(B, 7), 3, A, record, isVerdict: true),
            ];
            foreach (var kind in Enum.GetValues<MessageKind>())
            {
                yield return new SwimMessage
                {
                    Kind = kind, Cluster = 7, From = new NodeIdentity(A, 5), ReplyTo = Address, Sequence = 9, Target = new NodeIdentity(B, 7), TargetAddress = Address,
                    Hashes = [1, 2, 3], BucketCount = 4, Wanted = [1, 2], Text = "cluster", Updates = updates,
                };
            }
        }
    }
}
