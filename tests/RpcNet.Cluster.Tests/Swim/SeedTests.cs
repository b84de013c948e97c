using System.Net;
using RpcNet.Cluster.Swim;
using static RpcNet.Cluster.Tests.Swim.MachineHarness;

namespace RpcNet.Cluster.Tests.Swim;

public class SeedTests
{
    private static readonly MemberRecord Other = Peer("other", 2);

    [Fact]
    public void SeedWithManyAddresses_FewAreAskedAtOnce_AndTheOthersLater()
    {
        var h = new MachineHarness().Start();
        IPEndPoint[] addresses = [.. Enumerable.Range(10, 50).Select(Address)];

        h.Machine.SeedsResolved(h.Now, addresses);
        Assert.InRange(h.SentOf(MessageKind.Join).Count(), 1, 3);

        for (var round = 0; round < 200; round++)
        {
            h.Machine.SeedsResolved(h.Now, addresses);
        }

        Assert.Equal(addresses.Length, h.SentOf(MessageKind.Join).Select(static s => s.To).Distinct().Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Node_FoundBeforeASeedAnswers_HasNoQuorumUntilItGetsATable(bool isAccepted)
    {
        var h = StartFoundByOther();
        if (isAccepted)
        {
            h.Receive(Other, MessageKind.SyncRows, target: h.Machine.Local.Identity, text: "accepted");
        }

        RunBesideOther(h);

        Assert.False(h.Machine.HasQuorum);
        Assert.Equal(Other.Identity, h.LastSent(MessageKind.Join).Target);

        h.Receive(Other, MessageKind.JoinReply);
        h.Sent.Clear();
        RunBesideOther(h);

        Assert.True(h.Machine.HasQuorum);
        Assert.Empty(h.SentOf(MessageKind.Join));
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(false, true, true)]
    [InlineData(true, false, true)]
    [InlineData(true, true, true)]
    public void Join_IsAnswered_ByASeedOrAMemberWithATable(bool isSeed, bool hasTable, bool isAnswered)
    {
        var h = StartFoundByOther();
        if (hasTable)
        {
            h.Receive(Other, MessageKind.JoinReply);
        }

        h.Receive(Other, MessageKind.Join, target: isSeed ? default : h.Machine.Local.Identity, text: h.Options.ClusterName);

        Assert.Equal(isAnswered, h.SentOf(MessageKind.JoinReply).Any());
    }

    [Fact]
    public void Seed_ThatIsAMember_IsAskedUntilATableArrives()
    {
        var h = StartFoundByOther();

        h.Machine.SeedsResolved(h.Now, [Other.Address]);
        h.Receive(Other, MessageKind.JoinReply);
        h.Machine.SeedsResolved(h.Now, [Other.Address]);

        Assert.Single(h.SentOf(MessageKind.Join), static s => s.Message.Target.Id.IsEmpty);
    }

    private static MachineHarness StartFoundByOther()
    {
        var h = new MachineHarness();
        h.Machine.Start(h.Now);
        h.Receive(Other, MessageKind.Gossip, target: h.Machine.Local.Identity, updates: MemberUpdate.Alive(Other));
        Assert.Equal(2, h.Machine.LiveCount);
        return h;
    }

    /// <summary>For 30 s, the other member answers every probe, but no join.</summary>
    private static void RunBesideOther(MachineHarness h)
    {
        for (var step = 0; step < 300; step++)
        {
            var before = h.Sent.Count;
            h.Run(TimeSpan.FromMilliseconds(100));
            foreach (var probe in h.Sent[before..].Where(static s => s.Message.Kind is MessageKind.Ping or MessageKind.Heartbeat))
            {
                h.Receive(Other, MessageKind.Ack, probe.Message.Sequence, Other.Identity);
            }
        }
    }
}
