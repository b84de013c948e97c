using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Agents;

/// <summary>
/// A caller that connects to a restarted member before gossip tells of the restart follows that member twice: under its old
/// generation and its new one. A member with another node id isn't the member that the caller meant to reach.
/// </summary>
[Tier(Tier.CI)]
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

    [Theory]
    [InlineData(0)]
    [TierData(Tier.Nightly, 0.3)]
    [TierData(Tier.Nightly, 1)]
    public async Task Member_CrashesAndIsBackUnderAnotherNodeId_NewCallsRunToTheirEnd(double seconds)
    {
        await using var d = await MoveTests.StartAsync(agents: 1, hubs: 1);
        var hub = d.Of(Deployment.Hub)[0];
        List<IJobs> callers = [d.Client(TargetKind.Agents)];
        while (callers.Count < 3)
        {
            var caller = d.Add("stock");
            caller.After = static builder => builder.Services.AddRpcClient<IJobs>("agents:");
            callers.Add((await d.StartAsync(caller)).Get<IJobs>());
        }

        await d.RunAsync(() => Task.WhenAll(callers.Select(static caller => caller.RunAsync(new Job()))));
        await d.Cluster.KillAsync(hub.Name);
        await d.AdvanceAsync(seconds);
        hub.After += static builder => builder.Services.PostConfigure<RpcNetOptions>(static o => o.Cluster.NodeId = "successor");
        await d.StartAsync(hub);

        var outcomes = await d.OfferAsync(30, milliseconds: 200, i => callers[i % 3].RunAsync(new Job(Milliseconds: 60_000)));

        Assert.All(outcomes, outcome => Assert.Equal(d.Workers[0].Name, outcome));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("predecessor")]
    public async Task Call_WhileTheOldEntryIsFollowedToo_RunsToItsEnd(string? oldId)
    {
        await using var d = await MoveTests.StartAsync(agents: 1, hubs: 1);
        var client = d.Client(TargetKind.Agents);
        await FollowTwiceAsync(d, oldId);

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
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_ReplacedInTheListByAnotherNodeId_IsDropped(bool hasSameAddress)
    {
        await using var d = await MoveTests.StartAsync(agents: 1, hubs: 1);
        var directory = d.Front.Get<AgentTargets>().Directory;
        var member = d.Of(Deployment.Hub)[0].Get<IClusterMembership>().Local;
        var client = d.Client(TargetKind.Agents);
        await d.RunAsync(() => client.RunAsync(new Job()));

        var connections = d.Front.Transport.Connections.Where(static c => c.ApplicationProtocol == AgentProtocol.Alpn).ToList();
        var address = hasSameAddress ? member.Address : new IPEndPoint(member.Address.Address, member.Address.Port + 1);
        directory.SetHubs([new HubAddress("another", 1, address, Cluster: member.ClusterName)]);
        await d.Cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Empty(directory.View.Agents);
        Assert.NotEmpty(connections);
        Assert.All(connections, static c => Assert.True(c.Closed.IsCompleted));
    }

    /// <summary>The command-line tool asks for the members once.</summary>
    [Fact]
    public async Task Caller_WhoseListNeverChanges_ReachesTheSuccessor()
    {
        await using var d = await MoveTests.StartAsync(agents: 1, hubs: 1);
        var member = d.Of(Deployment.Hub)[0].Get<IClusterMembership>().Local;
        var client = d.Client(TargetKind.Agents);
        await d.RunAsync(() => client.RunAsync(new Job()));

        d.Front.Get<AgentTargets>().SetHubs([("predecessor", member.Address)]);
        await d.Cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Equal(d.Workers[0].Name, await d.RunAsync(() => client.RunAsync(new Job())));
    }

    /// <summary>The old generation is the last to tell of the agent, so calls go through its connection.</summary>
    private static async Task FollowTwiceAsync(Deployment d, string? oldId = null)
    {
        var directory = d.Front.Get<AgentTargets>().Directory;
        var member = d.Of(Deployment.Hub)[0].Get<IClusterMembership>().Local;
        var current = new HubAddress(member.Id.Value, member.Generation, member.Address, Cluster: member.ClusterName);
        await d.AdvanceAsync(1);
        directory.SetHubs([current, current with { Id = oldId ?? current.Id, Generation = 0 }]);
        await d.AdvanceAsync(1);
        directory.SetHubs([current]);
    }
}
