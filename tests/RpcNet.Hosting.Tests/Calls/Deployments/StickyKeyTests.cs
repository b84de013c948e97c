using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A key has one worker while the members stay the same.</summary>
[Tier(Tier.CI)]
public sealed class StickyKeyTests : TargetTests
{
    [Theory]
    [MemberData(nameof(Several))]
    public async Task Calls_OfEveryKind_WaitForTheOwnersSlots(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(3, SlotTests.Limit(2));
        var client = Client(d, kind, static o => o.Retries.HedgingDelay = TimeSpan.FromMilliseconds(10));

        await d.RunAsync(() => Task.WhenAll(
            from key in Enumerable.Range(0, 16)
            from job in JobKinds
            select WithKey(client, key).RunAsync(new Job(job, 50, key))));

        Assert.Equal(16 * JobKinds.Length, d.Runs.Count);
        Assert.Equal(16, d.Runs.DistinctBy(static run => (run.Job.Id, run.Worker)).Count());
        Assert.Equal(3, d.Runs.DistinctBy(static run => run.Worker).Count());
    }

    [Theory]
    [InlineData(RpcStatusCode.Internal, true)]
    [InlineData(RpcStatusCode.Unavailable, true)]
    [InlineData(RpcStatusCode.ResourceExhausted, false)]
    public async Task Key_OfAWorkerThatFailsAndIsEjected_Stays(RpcStatusCode status, bool hasRun)
    {
        await using var d = await Deployment.StartAsync(3);
        var client = WithKey(Client(d, TargetKind.Cluster), 1);
        var owner = await d.RunAsync(() => client.RunAsync(new Job()));
        var registry = d.Front.Get<WorkerRegistry>();
        registry.ReportFailure(registry.Workers.Single(w => w.Name == owner), "it fails");
        d.OnJob = (_, _, _) => throw new RpcFaultException(status, "Not now.") { MayHaveExecuted = hasRun };

        Assert.Equal([$"{status}"], (await d.RepeatAsync(21, i => client.RunAsync(new Job(JobKinds[i % JobKinds.Length])))).Distinct());
        Assert.Equal([owner], d.Runs.Select(static run => run.Worker).Distinct());
    }

    [Theory]
    [InlineData("queue")]
    [InlineData("limit")]
    [InlineData("line")]
    public async Task FullOwner_KeepsItsKey_AndHoldsUpNoOtherWorkersKey(string full)
    {
        await using var d = await Deployment.StartAsync(3, full == "queue" ? SlotTests.Limit(1, waiting: 0) : null);
        var client = Client(d, TargetKind.Cluster, o =>
        {
            o.Balancing!.MaxCallsPerServer = full == "queue" ? 1024 : 1;
            o.Balancing.WaitWhenFull = full == "line";
        });
        var owners = await FindOwnersAsync(d, client);
        var busy = await d.BeginAsync(WithKey(client, 0), new Job(Milliseconds: 5000));
        var next = await d.BeginAsync(WithKey(client, 0), new Job());
        await d.RunAsync(() => WithKey(client, owners.FindIndex(o => o != owners[0])).RunAsync(new Job()));

        Assert.False(busy.IsCompleted);
        Assert.Equal([full == "line" ? owners[0] : "ResourceExhausted"], await d.RepeatAsync(1, async _ => (await next)[0]));
        await d.FinishAsync(busy);
    }

    [Fact]
    public async Task Key_OfAWorkerThatStallsBriefly_Stays()
    {
        await using var d = await Deployment.StartAsync(3);
        var client = Client(d, TargetKind.Cluster);
        var owner = (await FindOwnersAsync(d, client))[0];
        await d.Cluster.PauseAsync(owner);
        var connected = await d.BeginAsync(WithKey(client, 0), new Job(JobKind.Read));
        var connecting = await d.BeginAsync(WithKey(Client(d, TargetKind.Director), 0), new Job(JobKind.Read));
        await d.Cluster.ResumeAsync(owner);

        Assert.Equal([owner, owner], [.. await d.FinishAsync(connected), .. await d.FinishAsync(connecting)]);
    }

    [Fact]
    public async Task Owners_AreTheSameForAllCallers_WhateverWorkersReport()
    {
        await using var d = await Deployment.StartAsync(3);
        var owners = await FindOwnersAsync(d, Client(d, TargetKind.Cluster));
        d.Workers[0].Get<WorkerLoadReporter>().Capacity = 100;
        await d.AdvanceAsync(3);

        Assert.Equal(owners, await FindOwnersAsync(d, Client(d, TargetKind.Cluster)));
        Assert.Equal(owners, await FindOwnersAsync(d, Client(d, TargetKind.Director)));
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task Keys_OfAWorkerThatGoes_MoveOnceAndWithoutAFailure(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(4);
        var client = Client(d, kind);
        foreach (var end in (Func<string, Task>[])[d.Cluster.StopAsync, d.Cluster.KillAsync])
        {
            var before = await FindOwnersAsync(d, client);
            await end(before[0]);
            var after = await FindOwnersAsync(d, client);

            Assert.All(after, static owner => Assert.StartsWith("jobs-", owner));
            Assert.All(before.Zip(after), pair => Assert.Equal(pair.First == before[0], pair.First != pair.Second));
            await d.AdvanceAsync(15);
            Assert.Equal(after, await FindOwnersAsync(d, client));
        }
    }

    private static IJobs WithKey(IJobs client, int key) => client.WithCallOptions(new() { AffinityKey = $"tenant-{key}" });

    private static Task<List<string>> FindOwnersAsync(Deployment d, IJobs client) =>
        d.RepeatAsync(16, key => WithKey(client, key).RunAsync(new Job(JobKind.Read)));

    private static IJobs Client(Deployment d, TargetKind kind, Action<RpcClientOptions>? configure = null) => d.Client(kind, o =>
    {
        o.Balancing = new() { Strategy = LoadBalancingStrategy.StickyKeys };
        configure?.Invoke(o);
    });
}
