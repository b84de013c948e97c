using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A connection closes after half a minute without calls, and that costs no call.</summary>
public sealed class IdleConnectionTests : TargetTests
{
    public static TheoryData<TargetKind> OutsideTheCluster { get; } =
        new(TargetKind.Address, TargetKind.Name, TargetKind.Names, TargetKind.Service);

    [Theory]
    [MemberData(nameof(OutsideTheCluster))]
    public async Task Connection_WithoutCalls_ClosesUntilTheNextCall(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var server = d.Workers[0].Get<RpcServer>();
        await d.AdvanceAsync(5);
        var before = server.Connections;
        var channel = await UseAsync(d, kind);

        await d.AdvanceAsync(29);
        Assert.Equal((true, before + 1), (channel.IsReady, server.Connections));
        await d.AdvanceAsync(7);
        Assert.Equal((false, before), (channel.IsReady, server.Connections));

        await d.RunAsync(() => Task.WhenAll(JobKinds.Select(job => channel.CreateClient<IJobs>().RunAsync(new Job(job)))));
        Assert.Equal(before + 1, server.Connections);
    }

    [Theory]
    [InlineData(TargetKind.Cluster)]
    [TierData(Tier.CI, TargetKind.Director)]
    [TierData(Tier.CI, TargetKind.Agents)]
    public async Task Connection_OfAMemberWithinItsCluster_StaysOpen(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var channel = await UseAsync(d, kind);

        await d.AdvanceAsync(70);

        Assert.True(channel.IsReady);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Connection_WithALongCallOrWithRareOnes_StaysOpen()
    {
        await using var d = await Deployment.StartAsync(1);
        var channel = await UseAsync(d, TargetKind.Address);
        var client = channel.CreateClient<IJobs>();

        foreach (var job in JobKinds)
        {
            await d.RunAsync(() => client.RunAsync(new Job(job, Milliseconds: 40_000)));
            await d.AdvanceAsync(29);
            Assert.True(channel.IsReady, $"{job}");
        }
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(TargetKind.Address, 1)]
    [InlineData(TargetKind.Name, 1)]
    [InlineData(TargetKind.Names, 2)]
    [InlineData(TargetKind.Service, 2)]
    public async Task Calls_AfterIdlenessAndInAnOutage_WaitForTheServer(TargetKind kind, int workers)
    {
        await using var d = await Deployment.StartAsync(workers);
        var client = (await UseAsync(d, kind)).CreateClient<IJobs>();
        await d.AdvanceAsync(40);
        await d.CutOffAsync(d.Front);

        var calls = d.Cluster.RunAsync(() => Task.WhenAll(JobKinds.Select(job => client.RunAsync(new Job(job)))));
        await d.AdvanceAsync(20);
        await d.Cluster.HealAsync();

        Assert.Equal(JobKinds.Length, (await d.FinishAsync(calls)).Length);
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.Name)]
    public async Task Call_AfterIdlenessToAServerThatHasStopped_DoesNotWaitAsInAnOutage(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = (await UseAsync(d, kind)).CreateClient<IJobs>();
        await d.AdvanceAsync(40);
        await d.Cluster.StopAsync(d.Workers[0].Name);

        var call = await d.BeginAsync(client, new Job());
        await d.AdvanceAsync(2);

        var fault = Assert.IsType<RpcFaultException>(call.Exception?.InnerException);
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
    }

    private static async Task<RpcChannel> UseAsync(Deployment d, TargetKind kind)
    {
        var channel = d.Channel(kind);
        await d.RunAsync(() => channel.CreateClient<IJobs>().RunAsync(new Job()));
        return channel;
    }
}
