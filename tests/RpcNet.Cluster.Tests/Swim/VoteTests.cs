using RpcNet.Cluster.Swim;
using RpcNet.Simulator.Simulation;
using static RpcNet.Cluster.Tests.Swim.MachineHarness;

namespace RpcNet.Cluster.Tests.Swim;

public class VoteTests
{
    [Fact]
    public void LostMember_IsRetired()
    {
        string[] ids = ["lost", "a", "b"];
        var members = ids.Select((id, i) => new MemberRecord(
            new NodeId(id), 1, 1, Address(i + 2), Peer(id, 0).Tags, RecordFlags.Accepted | RecordFlags.Votes)).ToArray();
        var h = new MachineHarness().Start(members);

        while (h.Now < TimeSpan.FromMinutes(4))
        {
            h.Run(TimeSpan.FromMilliseconds(100));
            var pings = h.Sent.Select(s => s.Message).Where(m => m.Kind is MessageKind.Ping or MessageKind.Heartbeat && m.Target != members[0].Identity).ToList();
            h.Sent.Clear();
            pings.ForEach(ping => h.Receive(members.Single(m => m.Identity == ping.Target), MessageKind.Ack, ping.Sequence, ping.Target));
        }

        Assert.True(h.Machine.HasQuorum);
        Assert.Equal(MemberState.Failed, h.Entry("lost").State);
        Assert.Equal(VoteState.Retired, h.Machine.VoteOf(members[0].Id).State);
    }
}
