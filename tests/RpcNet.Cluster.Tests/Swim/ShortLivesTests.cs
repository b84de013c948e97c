using RpcNet.Cluster.Swim;
using static RpcNet.Cluster.Tests.Swim.MachineHarness;

namespace RpcNet.Cluster.Tests.Swim;

public class ShortLivesTests
{
    private static readonly MemberRecord Seed = Peer("seed", 2);
    private static readonly MemberRecord Newcomer = Peer("new", 250, generation: 200);

    [Fact]
    public void Notice_InALargeCluster_ReachesEachMember()
    {
        var records = Enumerable.Range(2, 200).Select(static host => Peer($"m{host}", host, generation: 100)).ToList();
        var nodes = records.ToDictionary(
            static r => r.Address,
            r => new MachineHarness(id: r.Id.Value).Start([.. records.Where(other => other != r)]));
        var seed = nodes[records[0].Address];
        seed.Receive(Newcomer, MessageKind.Join, text: seed.Options.ClusterName, updates: MemberUpdate.Alive(Newcomer));

        seed.Machine.Leave(seed.Now);
        while (nodes.Values.FirstOrDefault(static n => n.Sent.Count > 0) is { } sender)
        {
            foreach (var (to, message, at) in sender.Sent.Where(s => IsNotice(s.Message) && nodes.ContainsKey(s.To)))
            {
                nodes[to].Machine.Receive(at, message);
            }

            sender.Sent.Clear();
        }

        Assert.All(nodes.Values.Except([seed]), static n => Assert.Equal([Newcomer.Identity], n.Run(n.Options.MeetingTime).Missed));
    }

    [Theory]
    [InlineData(200, false)]
    [InlineData(201, true)]
    public void Rumor_OfAProcess_IsReportedUnlessThatLifeAnswers(ulong answering, bool isReported)
    {
        var node = new MachineHarness().Start(Seed);
        var answer = Peer("new", 250, answering);

        node.Receive(Seed, MessageKind.Gossip, updates: MemberUpdate.Alive(Newcomer));
        node.Receive(answer, MessageKind.Mismatch, updates: MemberUpdate.Alive(answer));
        node.Run(ShortLives.DiscoveryTime + node.Options.MeetingTime);

        Assert.Equal(isReported, node.Missed.Contains(Newcomer.Identity));
    }

    [Fact]
    public void Notices_AboveTheLimit_AreReportedButNotPassedOn()
    {
        var node = new MachineHarness().Start(Seed);

        for (var i = 0; i < 200; i++)
        {
            node.Receive(Seed, MessageKind.Gossip, target: new NodeIdentity(new NodeId($"n{i}"), 200));
        }

        Assert.Equal(128, node.Sent.Count(static s => IsNotice(s.Message)));
        Assert.Equal(200, node.Run(node.Options.MeetingTime).Missed.Count);
    }

    private static bool IsNotice(SwimMessage message) => message is { Kind: MessageKind.Gossip, Updates: [] };
}
