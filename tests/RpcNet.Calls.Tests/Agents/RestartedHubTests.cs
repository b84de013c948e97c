using System.Net;
using RpcNet.Calls.Tests.Deployments;
using RpcNet.Calls.Tests.Support;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting.Agents;

namespace RpcNet.Calls.Tests.Agents;

/// <summary>
/// A caller that connects to a restarted member before gossip tells of the restart follows that member twice: under its old
/// generation and its new one.
/// </summary>
[Tier(Tier.System)]
public sealed class RestartedHubTests : TargetTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(0.1)]
    [InlineData(0.3)]
    [InlineData(0.5)]
    public async Task Member_CrashesAndIsBackAtOnce_ItsAgentsStayKnown(double seconds)
    {
        await using var d = await MoveTests.StartAsync(agents: 3, hubs: 1);
        var hub = d.Of(Deployment.Hub)[0];

        // These callers aren't the seed, so they hear of the restart only by gossip.
        List<AgentDirectory> callers = [];
        while (callers.Count < 3)
        {
            callers.Add((await d.StartAsync(d.Add("stock"))).Get<AgentTargets>().Directory);
        }

        await d.AdvanceAsync(2);
        await d.Cluster.KillAsync(hub.Name);
        await d.AdvanceAsync(seconds);
        await d.StartAsync(hub);
        await d.Cluster.AdvanceAsync(TimeSpan.FromSeconds(45));

        Assert.All(callers, static caller => Assert.Equal(3, caller.View.Agents.Count(static a => a.Route is not null)));
    }

    [Fact]
    public async Task Call_ThroughTheOldGeneration_RunsToItsEnd()
    {
        await using var d = await MoveTests.StartAsync(agents: 1, hubs: 1);
        var client = d.Client(TargetKind.Agents);
        await FollowTwiceAsync(d);

        var call = await d.BeginAsync(client, new Job(Milliseconds: 35_000));
        await d.Cluster.AdvanceAsync(TimeSpan.FromSeconds(36));

        Assert.Equal([d.Workers[0].Name], await d.FinishAsync(call));
    }

    [Fact]
    public async Task Connection_OfTheOldGenerationEnds_TheAgentStaysReachable()
    {
        await using var d = await MoveTests.StartAsync(agents: 1, hubs: 1);
        var client = d.Client(TargetKind.Agents);
        await FollowTwiceAsync(d);

        var old = d.Front.Transport.Connections.Last(static c => c.ApplicationProtocol == AgentProtocol.Alpn);
        await d.Cluster.RunAsync(() => old.CloseAsync(0).AsTask());
        await d.Cluster.AdvanceAsync(2 * AgentEndPoint.ReturnTime);

        Assert.Equal(d.Workers[0].Name, await d.RunAsync(() => client.RunAsync(new Job())));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Member_ReplacedInTheListByAnotherNodeId_IsDropped(bool hasSameAddress, int successors)
    {
        await using var d = await MoveTests.StartAsync(agents: 1, hubs: 1);
        var directory = d.Front.Get<AgentTargets>().Directory;
        var member = d.Of(Deployment.Hub)[0].Get<IClusterMembership>().Local;
        var client = d.Client(TargetKind.Agents);
        await d.RunAsync(() => client.RunAsync(new Job()));

        var address = hasSameAddress ? member.Address : new IPEndPoint(member.Address.Address, member.Address.Port + 1);
        directory.SetHubs([new HubAddress("another", 1, address, Cluster: member.ClusterName)]);
        await d.Cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Equal(successors, directory.View.Agents.Count);
        Assert.Equal(
            successors, d.Front.Transport.Connections.Count(static c => c.ApplicationProtocol == AgentProtocol.Alpn && !c.Closed.IsCompleted));
    }

    /// <summary>The old generation is the last to tell of the agent, so calls go through its connection.</summary>
    private static async Task FollowTwiceAsync(Deployment d)
    {
        var directory = d.Front.Get<AgentTargets>().Directory;
        var member = d.Of(Deployment.Hub)[0].Get<IClusterMembership>().Local;
        var current = new HubAddress(member.Id.Value, member.Generation, member.Address, Cluster: member.ClusterName);
        await d.AdvanceAsync(1);
        directory.SetHubs([current, current with { Generation = 0 }]);
        await d.AdvanceAsync(1);
        directory.SetHubs([current]);
    }
}
