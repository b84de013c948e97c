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
        await d.AdvanceAsync(2);
        Assert.Equal(count, d.Workers.Sum(static w => w.Running));
        foreach (var kind in JobKinds)
        {
            Assert.True((await d.BeginAsync(client, new Job(kind))).IsCompletedSuccessfully, $"{kind}");
        }

        await d.FinishAsync(subscriptions);
        await d.AdvanceAsync(11);

        // A member's load reports have given way, and keep their new connection.
        Assert.InRange(CountConnections(d) - before, 0, target == TargetKind.Cluster ? workers : 0);
        Assert.Empty(Warnings);
    }

    [Theory]
    [InlineData(JobKind.Write)]
    [TierData(Tier.CI, JobKind.LargeWrite)]
    public async Task UnaryCalls_InABurst_QueueOnTheirConnection(JobKind kind)
    {
        await using var d = await StartAsync(1);
        var channel = await ConnectAsync(d);
        var before = CountConnections(d);

        var calls = await d.BeginAsync(channel.CreateClient<IJobs>(), new Job(kind, 2000), DefaultLimit + 50);

        Assert.Equal((DefaultLimit, before), (d.Workers[0].Running, CountConnections(d)));
        await d.FinishAsync(calls);
        Assert.Empty(Warnings);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task ShortStreams_InALongBurst_QueueOnTheirConnection()
    {
        await using var d = await StartAsync(1);
        var client = (await ConnectAsync(d)).CreateClient<IJobs>();
        var most = 0;
        d.OnJob = async (worker, _, _) => most = Math.Max(most, worker.Running);

        await d.FinishAsync(await d.BeginAsync(client, Subscription with { Milliseconds = 1500 }, (2 * DefaultLimit) + 50));

        Assert.InRange(most, 1, DefaultLimit);
        Assert.Empty(Warnings);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Calls_ThatCouldExceedMaxConcurrentCalls_WaitWithOneWarning()
    {
        await using var d = await StartAsync(1, "MaxConcurrentCalls=1500");
        var client = d.Client(TargetKind.Address);
        await d.BeginAsync(client, Subscription with { Milliseconds = 6000 }, DefaultLimit);

        await AssertCallsWaitAsync(d, client, "MaxConcurrentCalls");
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(2, 4500)]
    [InlineData(2, 5400)]
    [TierData(Tier.Nightly, 1, 3000)]
    [TierData(Tier.Nightly, 3, 8200)]
    public async Task LongStreams_InBurstsOfSeveralClients_StayWithinMaxConcurrentCalls(int clients, int limit)
    {
        await using var d = await StartAsync(1, $"MaxConcurrentCalls={limit}");
        var most = 0;
        d.OnJob = async (worker, _, _) => most = Math.Max(most, worker.Running);
        List<Task<string[]>> bursts = [];
        for (var i = 0; i < clients; i++)
        {
            bursts.Add(await d.BeginAsync(d.Client(TargetKind.Address), Subscription with { Milliseconds = 5000 }, 2 * DefaultLimit));
        }

        await d.FinishAsync(Task.WhenAll(bursts));

        Assert.InRange(most, clients * DefaultLimit, 0.53 * limit);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Client_ThatComesAfterTheBurstOfAnother_CanFillItsConnection()
    {
        await using var d = await StartAsync(1, "MaxConcurrentCalls=2500");
        var job = Subscription with { Milliseconds = 9000 };
        var burst = await d.BeginAsync(d.Client(TargetKind.Address), job, 2 * DefaultLimit);
        await d.AdvanceAsync(5);

        var later = await d.BeginAsync(d.Client(TargetKind.Address), job, DefaultLimit);
        await d.AdvanceAsync(10);

        Assert.True(later.IsCompletedSuccessfully);
        await d.FinishAsync(burst);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Call_AtAServerThatHasRoomAgain_GetsAConnection()
    {
        await using var d = await StartAsync(1, "MaxConcurrentCalls=3000");
        await d.BeginAsync(d.Client(TargetKind.Address), Subscription with { Milliseconds = 6000 }, count: 500);
        var client = d.Client(TargetKind.Address);
        await d.BeginAsync(client, Subscription, DefaultLimit);

        var call = await d.BeginAsync(client, new Job(JobKind.LargeWrite));
        await d.AdvanceAsync(5);
        Assert.False(call.IsCompleted);

        await d.AdvanceAsync(10);
        Assert.True(call.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(TargetKind.Address, 1)]
    [InlineData(TargetKind.Address, 2)]
    [InlineData(TargetKind.Cluster, 1)]
    [InlineData(TargetKind.Agents, 1)]
    public async Task Calls_AtTheServersStatedLimit_WaitWithOneWarning(TargetKind target, int connections)
    {
        await using var d = await StartAsync(1, callsPerConnection: 8);
        var client = d.Client(target, o => o.Connections = connections);
        await d.BeginAsync(client, Subscription with { Milliseconds = 6000 }, 8 * connections);
        await d.AdvanceAsync(2);
        Assert.Empty(Warnings);

        await AssertCallsWaitAsync(d, client, "the server has set RpcLimits.CallsPerConnection to 8");
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Calls_AtTheClientsStatedLimit_WaitWithOneWarning()
    {
        await using var d = new Deployment();
        d.Front.After = static builder => builder.Services.Configure<RpcNetOptions>(static o => o.Server.MaxCallsPerConnection = 100);
        await d.StartAsync(d.Front);
        await d.StartAsync(d.Add(Deployment.Role));
        d.Front.Get<ILoggerFactory>().AddProvider(_log);
        var client = d.Client(TargetKind.Address);
        await d.BeginAsync(client, Subscription with { Milliseconds = 6000 }, DefaultLimit);

        await AssertCallsWaitAsync(d, client, "the client has set RpcLimits.CallsPerConnection to 100");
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
