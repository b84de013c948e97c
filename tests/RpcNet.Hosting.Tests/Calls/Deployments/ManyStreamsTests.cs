using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Slots;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Open streams never silently block another call. It gets another connection, or a warning says why it doesn't.</summary>
public sealed class ManyStreamsTests : TargetTests
{
    private const int DefaultLimit = 1024;
    private const int CallsWait = 1030;

    private static readonly Job Subscription = new(JobKind.Download, Milliseconds: 600_000);
    private static readonly JobKind[] OnStreams = [JobKind.LargeWrite, JobKind.Download, JobKind.Upload, JobKind.Converse];

    private readonly WarningLog _log = new();

    private List<string> Warnings => [.. _log.Ids.Zip(_log.Texts).Where(static w => w.First == CallsWait).Select(static w => w.Second)];

    [Theory]
    [InlineData(TargetKind.Address, 1, 1)]
    [TierData(Tier.CI, TargetKind.Address, 1, 2)]
    [TierData(Tier.CI, TargetKind.Names, 2, 1)]
    [TierData(Tier.CI, TargetKind.Cluster, 2, 1)]
    [TierData(Tier.CI, TargetKind.Agents, 1, 1)]
    public async Task Calls_BeyondFullConnections_RunOnOthersThatCloseAfterwards(TargetKind target, int workers, int connections)
    {
        await using var d = await StartAsync(workers);
        var client = d.Client(target, o => o.Connections = connections);
        await d.FinishAsync(await d.BeginAsync(client, new Job(Milliseconds: 100), count: 20));
        var before = CountConnections(d);

        var count = (workers * connections * DefaultLimit) + 100;
        var subscriptions = await d.BeginAsync(client, Subscription with { Milliseconds = 15_000 }, count);
        Assert.Equal(count, d.Workers.Sum(static w => w.Running));
        foreach (var kind in JobKinds)
        {
            Assert.True((await d.BeginAsync(client, new Job(kind))).IsCompletedSuccessfully, $"{kind}");
        }

        await d.FinishAsync(subscriptions);
        await d.AdvanceAsync(36);

        // A member's load reports may have taken a new connection.
        Assert.InRange(CountConnections(d), 1, before + (target == TargetKind.Cluster ? workers : 0));
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task SmallCalls_InABurst_QueueOnTheirConnection()
    {
        await using var d = await StartAsync(1);
        var channel = await ConnectAsync(d);
        var before = CountConnections(d);

        var calls = await d.BeginAsync(channel.CreateClient<IJobs>(), new Job(JobKind.Write, 2000), DefaultLimit + 50);

        Assert.Equal((DefaultLimit, before), (d.Workers[0].Running, CountConnections(d)));
        await d.FinishAsync(calls);
        Assert.Empty(Warnings);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Calls_OfEachKindOnStreams_GetAsManyConnectionsAsTheyNeedAtOnce(TargetKind target)
    {
        const int PerConnection = 8;
        await using var d = await StartAsync(1, callsPerConnection: PerConnection);
        var client = d.Client(target);
        await d.RunAsync(() => client.RunAsync(new Job()));
        var before = CountConnections(d);

        foreach (var kind in OnStreams)
        {
            var calls = await d.BeginAsync(client, new Job(kind, Milliseconds: 2000), (5 * PerConnection) - 1);
            Assert.Equal(((5 * PerConnection) - 1, before + 4), (d.Workers[0].Running, CountConnections(d)));
            await d.FinishAsync(calls);
        }

        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task Streams_BeyondMaxConcurrentCalls_AreRefusedWithoutHavingRun()
    {
        await using var d = await StartAsync(1, "MaxConcurrentCalls=20", callsPerConnection: 8);
        var client = d.Client(TargetKind.Address);
        await d.BeginAsync(client, Subscription, count: 20);

        var fault = await d.FaultAsync(() => client.RunAsync(new Job(JobKind.LargeWrite)));

        Assert.Equal((RpcStatusCode.ResourceExhausted, false, 20), (fault.Status, fault.MayHaveExecuted, d.Runs.Count));
    }

    [Fact]
    public async Task Calls_WhenTheServerRefusesAConnection_WaitWithOneWarning()
    {
        // One address can have half of them.
        await using var d = await StartAsync(1, "MaxConnections=4");
        var client = (await ConnectAsync(d)).CreateClient<IJobs>();
        await d.BeginAsync(client, Subscription with { Milliseconds = 6000 }, DefaultLimit);

        await AssertCallsWaitAsync(d, client, "a limit was exceeded");
    }

    [Fact]
    public async Task Call_WhoseTurnIsAFullConnection_TakesTheChannelsOtherOne()
    {
        await using var d = await StartAsync(1, callsPerConnection: 4);
        var client = (await ConnectAsync(d, connections: 2)).CreateClient<IJobs>();

        // The connections take turns, so all subscriptions come to the same one.
        for (var i = 0; i < 6; i++)
        {
            await d.BeginAsync(client, Subscription);
            await d.RunAsync(() => client.RunAsync(new Job()));
        }

        Assert.Equal(6, d.Workers[0].Running);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Calls_ThatNeedASlot_TakeTurnsOnAnAdditionalConnection()
    {
        await using var d = await StartAsync(1, "ConcurrencyLimits:tests.calls.Jobs/Upload:MaxCalls=1");
        var client = d.Client(TargetKind.Address);
        await d.BeginAsync(client, Subscription, DefaultLimit);

        var calls = await d.BeginAsync(client, new Job(JobKind.Upload, 1000), count: 3);
        await d.AdvanceAsync(2);

        Assert.Equal(DefaultLimit + 1, d.Workers[0].Running);
        await d.FinishAsync(calls);
        Assert.Empty(Warnings);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Server_ThatStops_LetsCallsOnAdditionalConnectionsFinish()
    {
        await using var d = await StartAsync(1);
        var calls = await d.BeginAsync(d.Client(TargetKind.Address), Subscription with { Milliseconds = 5000 }, DefaultLimit + 10);
        await d.AdvanceAsync(2);
        Assert.Equal(DefaultLimit + 10, d.Workers[0].Running);

        await d.RemoveAsync(d.Workers[0]);

        Assert.Equal(DefaultLimit + 10, (await d.FinishAsync(calls)).Length);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Channel_Disposed_EndsItsAdditionalConnections()
    {
        await using var d = await StartAsync(1);
        var before = CountConnections(d);
        var calls = await d.BeginAsync(d.Client(TargetKind.Address), Subscription, DefaultLimit + 10);
        await d.AdvanceAsync(2);
        Assert.Equal(before + 2, CountConnections(d));

        await d.CloseChannelsAsync();
        await d.AdvanceAsync(1);

        Assert.Equal((0, before), (d.Workers[0].Running, CountConnections(d)));
        await Assert.ThrowsAsync<RpcFaultException>(() => calls);
    }

    private static int CountConnections(Deployment d) => d.Workers.Sum(static w => w.Get<RpcServer>().Connections);

    private static async Task<RpcChannel> ConnectAsync(Deployment d, int connections = 1)
    {
        var channel = d.Channel(TargetKind.Address, o => o.Connections = connections);
        await d.RunAsync(async () =>
        {
            await channel.ConnectAsync();
            return true;
        });
        return channel;
    }

    /// <summary>Expects that the client's connections are full for about three more seconds.</summary>
    private async Task AssertCallsWaitAsync(Deployment d, IJobs client, string reason)
    {
        var calls = d.Cluster.RunAsync(() => Task.WhenAll(OnStreams.Select(kind => client.RunAsync(new Job(kind, Id: 1)))));
        await d.AdvanceAsync(2.5);

        Assert.DoesNotContain(d.Runs, static run => run.Job.Id == 1);
        Assert.True((await d.BeginAsync(client, new Job())).IsCompletedSuccessfully);
        await d.FinishAsync(calls);
        Assert.Contains(reason, Assert.Single(Warnings), StringComparison.Ordinal);
    }

    private async Task<Deployment> StartAsync(int workers, string? serverSetting = null, int? callsPerConnection = null)
    {
        var d = await Deployment.StartAsync(workers, worker => worker.After = builder =>
        {
            if (serverSetting?.Split('=') is [var key, var value])
            {
                builder.Configuration[$"RpcNet:Server:{key}"] = value;
            }

            if (callsPerConnection is { } limit)
            {
                builder.Services.Configure<RpcNetOptions>(o => o.Server.MaxCallsPerConnection = limit);
            }
        });
        d.Front.Get<ILoggerFactory>().AddProvider(_log);
        return d;
    }
}
