using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Waiting calls reach every server that can take them, and end if no server will.</summary>
[Tier(Tier.CI)]
public sealed class SlotRouteTests
{
    [Fact]
    public async Task Backlog_WhenAWorkerWithoutALimitJoins_RunsThereAtOnce()
    {
        await using var d = await Deployment.StartAsync(1, SlotTests.Limit(1));
        var calls = await d.BeginAsync(d.Client(TargetKind.Cluster), new Job(Milliseconds: 6000), count: 20);

        var joined = await d.StartAsync(d.Add(Deployment.Role));
        await d.AdvanceAsync(2);

        Assert.Equal(19, joined.Running);
        await d.FinishAsync(calls);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Call_InALargeCluster_FindsTheOnlyFreeSlot()
    {
        await using var d = await Deployment.StartAsync(22, SlotTests.Limit(1));
        foreach (var worker in d.Workers)
        {
            var length = worker == d.Workers[^1] ? 2000 : 40_000;
            await d.BeginAsync(d.Channel($"{worker.Node.Address}").CreateClient<IJobs>(), new Job(Milliseconds: length));
        }

        Assert.Equal(d.Workers[^1].Name, await d.RunAsync(() => d.Client(TargetKind.Name).RunAsync(new Job())));
    }

    [Fact]
    public async Task Calls_WhoseMetadataLeavesNoRoomForTheKeySlot_WaitAtTheServer()
    {
        await using var d = await Deployment.StartAsync(2, SlotTests.Limit(1));
        var client = d.Client(TargetKind.Cluster);
        await d.BeginAsync(client, new Job(Milliseconds: 1000), count: 2);

        // Whatever else an extension has, some of these sizes fit only without the key, and the largest don't fit at all.
        var calls = Enumerable.Range(0, 50).Select(i => client.WithMetadata(new RpcMetadata { { "pad", new string('x', 8192 - (4 * i)) } }));
        var outcomes = await d.RunAsync(() => Task.WhenAll(calls.Select(static async call =>
            await Record.ExceptionAsync(async () => await call.RunAsync(new Job())))));

        Assert.NotNull(outcomes[0]);
        Assert.Null(outcomes[^1]);
        Assert.All(outcomes.OfType<Exception>(), static e => Assert.Contains("MetadataBytes", e.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task CallToAll_AtFullWorkers_RunsOnceAtEach()
    {
        await using var d = await Deployment.StartAsync(2, SlotTests.Limit(1));
        var channel = d.Channel(TargetKind.Cluster);
        await d.BeginAsync(channel.CreateClient<IJobs>(), new Job(Milliseconds: 1000), count: 5);

        await d.RunAsync(() => channel.CallAllAsync<IJobs, string>(
            static (jobs, token) => jobs.WriteAsync(new(Id: 1), [], token)).AsTask());

        Assert.Equal(d.Workers.Select(static w => w.Name), d.Runs.Where(static r => r.Job.Id == 1).Select(static r => r.Worker).Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public async Task CallerKey_FromTheArguments_SharesTheSlots(int bytes)
    {
        await using var d = await Deployment.StartAsync(2, static worker =>
        {
            SlotTests.Limit(1)(worker);
            worker.After += static builder => builder.Services.Configure<RpcNetOptions>(
                static o => o.Server.CallerKey = static call => $"{(((Job, byte[]))call.Request!).Item1.Id}");
        });
        var client = d.Client(TargetKind.Cluster);
        var greedy = await d.BeginAsync(client, new Job(Milliseconds: 1000), count: 12);

        await d.RunAsync(() => client.WriteAsync(new Job(Id: 1), new byte[bytes]).AsTask());

        Assert.Contains(d.Runs.Take(6), static r => r.Job.Id == 1);
        await d.FinishAsync(greedy);
    }

    [Theory]
    [InlineData(1, RpcStatusCode.ResourceExhausted)]
    [InlineData(1, RpcStatusCode.Unavailable)]
    [InlineData(2, RpcStatusCode.ResourceExhausted)]
    [InlineData(2, RpcStatusCode.Unavailable)]
    public async Task WaitingCall_ThatWorkersRefuseInItsSlot_FailsOnlyIfAllDo(int refusing, RpcStatusCode status)
    {
        await using var d = await Deployment.StartAsync(2, SlotTests.Limit(1));
        var client = d.Client(TargetKind.Cluster).WithTimeout(TimeSpan.FromMinutes(1));
        await d.BeginAsync(client, new Job(Milliseconds: 2000));
        await d.BeginAsync(client, new Job(Milliseconds: 6000));
        var workers = d.Runs.Select(static r => r.Worker).ToList();
        d.OnJob = (worker, _, _) => workers.IndexOf(worker.Name) < refusing
            ? throw new RpcFaultException(status, "Not now.") { MayHaveExecuted = false }
            : Task.CompletedTask;

        Assert.Equal([refusing == 1 ? workers[1] : $"{status}"], await d.RepeatAsync(1, _ => client.RunAsync(new Job())));
        Assert.InRange(d.Runs.Count, 4, 100);
    }

    [Theory]
    [InlineData(TargetKind.Address, false)]
    [InlineData(TargetKind.Cluster, false)]
    [InlineData(TargetKind.Cluster, true)]
    public async Task WaitingCalls_WhoseWorkerOrChannelEndsForGood_FailAsNotRun(TargetKind kind, bool isDisposed)
    {
        // In Development, PauseTimeout has no limit.
        await using var d = new Deployment();
        d.Front.Before = static builder => builder.Environment.EnvironmentName = "Development";
        var worker = d.Add(Deployment.Role);
        SlotTests.Limit(1)(worker);
        await d.StartAsync(d.Front);
        await d.StartAsync(worker);
        await d.AdvanceAsync(1);
        var client = d.Client(kind).WithTimeout(Timeout.InfiniteTimeSpan);
        await d.BeginAsync(client, new Job(Milliseconds: 2000));
        var waiting = await d.BeginAsync(client, new Job(), count: 2);

        await (isDisposed ? d.CloseChannelsAsync() : d.RemoveAsync(d.Workers[0]));

        var fault = await d.FaultAsync(() => waiting);
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
    }
}
