using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>RpcNet's own calls neither take nor lose the application's room on a connection or a channel.</summary>
public sealed class OwnRoomTests : TargetTests
{
    private const int PerConnection = 8;

    private static readonly RpcCallOptions Soon = new() { Timeout = TimeSpan.FromSeconds(1) };
    private static readonly RpcUnaryMethod<string, List<string>> Describe =
        new("rpcnet.Describe", "Methods", RpcMarshaller.Value<string>(), RpcMarshaller.Value<List<string>>());

    [Theory]
    [InlineData(TargetKind.Address, null)]
    [InlineData(TargetKind.Cluster, null)]
    [InlineData(TargetKind.Address, false)]
    [InlineData(TargetKind.Cluster, true)]
    [InlineData(TargetKind.Name, false)]
    public async Task OwnCall_AtAFullConnectionOrChannel_IsAnswered(TargetKind kind, bool? waits)
    {
        await using var d = await Deployment.StartAsync(1, Limit);
        var channel = d.Channel(kind, o => o.Balancing = waits is null ? null : new() { MaxCallsPerServer = 2, WaitWhenFull = waits });
        await d.BeginAsync(channel.CreateClient<IJobs>(), new Job(Milliseconds: 3000), PerConnection + 1);

        Assert.NotEmpty(await d.RunAsync(() => channel.InvokeUnaryAsync(Describe, "", Soon, default).AsTask()));
    }

    [Fact]
    public async Task OwnCall_InFlight_DoesNotCountAgainstMaxCallsPerServer()
    {
        await using var d = await Deployment.StartAsync(1);
        var channel = d.Channel(TargetKind.Address, static o => o.Balancing = new() { MaxCallsPerServer = 1, WaitWhenFull = false });
        await d.RunAsync(async () =>
        {
            var own = channel.InvokeUnaryAsync(Describe, "", Soon, default).AsTask();
            await channel.CreateClient<IJobs>().RunAsync(new Job());
            return await own;
        });
        Assert.Equal(0, channel.Endpoints.Single().InFlight);
    }

    [Theory]
    [InlineData(JobKind.Download)]
    [InlineData(JobKind.Write)]
    public async Task LoadReportsAndSlotWaits_WhenTheApplicationFillsTheConnection_GoOnElsewhere(JobKind job)
    {
        await using var d = await Deployment.StartAsync(1, Limit);
        var client = d.Client(TargetKind.Cluster);
        await d.BeginAsync(d.Client(TargetKind.Address), new Job(JobKind.Read, 3000));
        var waiting = await d.BeginAsync(client, new Job(JobKind.Read), count: 3);

        await d.BeginAsync(client, new Job(job, 4000), PerConnection);
        Assert.Equal(1 + PerConnection, d.Workers[0].Running);

        await d.AdvanceAsync(1);
        Assert.Equal(1, d.Workers[0].Get<WorkerLoadReporter>().Watchers);
        await d.FinishAsync(waiting);
    }

    private static void Limit(Replica worker) => worker.After = static builder =>
    {
        builder.Services.Configure<RpcNetOptions>(static o => o.Server.MaxCallsPerConnection = PerConnection);
        builder.Configuration["RpcNet:Server:ConcurrencyLimits:tests.calls.Jobs/Read:MaxCalls"] = "1";
    };
}
