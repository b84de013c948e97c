using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A server whose health check fails gets no new calls while a healthy server can take them.</summary>
public sealed class FollowedHealthTests : TargetTests
{
    private const string First = "jobs-1";
    private const string Second = "jobs-2";

    private readonly ConcurrentDictionary<string, bool> _isBroken = new();

    [Theory]
    [MemberData(nameof(Several))]
    public async Task Server_FailsAndRecovers_LosesItsCallsAndGetsThemBack(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2, Follow);
        var client = d.Client(kind);
        Assert.Equal([First, Second], await CallAsync(d, client));
        var running = await d.BeginAsync(client, new Job(JobKind.Download, 10_000), count: 8);

        await BreakAsync(d, First);

        Assert.Equal([Second], await CallAsync(d, client));
        Assert.Equal([Second], await CallAsync(d, d.Client(kind)));
        Assert.Equal([Second], await CallAsync(d, d.Client(kind, static o => o.Connections = 2)));
        Assert.Contains(First, await d.FinishAsync(running));

        await BreakAsync(d);

        Assert.Equal([First, Second], await CallAsync(d, client));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Servers_AllUnhealthy_AllGetCalls(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2, Follow);

        await BreakAsync(d, First, Second);

        string[] expected = kind == TargetKind.Address ? [First] : [First, Second];
        Assert.Equal(expected, await CallAsync(d, d.Client(kind, static o => o.Retries.MaxAttempts = 1)));
    }

    [Theory]
    [InlineData(TargetKind.Cluster, true)]
    [InlineData(TargetKind.Cluster, false)]
    [InlineData(TargetKind.Director, true)]
    public async Task NewServer_AmongUnhealthyOnes_GetsAllCallsOnlyOnceItHasRunItsChecks(TargetKind kind, bool failsToo)
    {
        await using var d = await Deployment.StartAsync(1, Follow);
        var client = d.Client(kind);
        await CallAsync(d, client);
        await BreakAsync(d, First);
        await d.AdvanceAsync(10);
        var added = d.Add(Deployment.Role);
        Follow(added);
        added.After += static builder => builder.Services.Configure<HealthCheckPublisherOptions>(static o => o.Delay = TimeSpan.FromSeconds(5));
        _isBroken[failsToo ? Second : First] = true;
        await d.StartAsync(added);
        await d.AdvanceAsync(2);

        Assert.Equal([First, Second], await CallAsync(d, client));

        await d.AdvanceAsync(12);
        string[] expected = failsToo ? [First, Second] : [Second];
        Assert.Equal(expected, await CallAsync(d, client));
    }

    [Theory]
    [MemberData(nameof(Several))]
    [Tier(Tier.CI)]
    public async Task Server_Unhealthy_GetsNoKeysHedgesOrWaitingJobs_UntilItsTheLast(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2, worker =>
        {
            SlotTests.Limit(2)(worker);
            Follow(worker);
        });
        var sticky = d.Client(kind, static o => o.Balancing = new() { Strategy = LoadBalancingStrategy.StickyKeys });
        var hedging = d.Client(kind, static o => o.Retries.HedgingDelay = TimeSpan.FromMilliseconds(5));
        await BreakAsync(d, First);

        Assert.Equal([Second], await CallAsync(d, sticky));
        Assert.Equal([Second], await CallAsync(d, hedging));
        await d.RepeatAsync(3, _ => hedging.RunAsync(new Job(JobKind.Read, 100)));
        Assert.DoesNotContain(d.Runs, static run => run.Worker == First);

        await d.Cluster.StopAsync(Second);

        Assert.Equal([First], await CallAsync(d, sticky));
        Assert.Equal([First], await CallAsync(d, hedging));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier(Tier.CI)]
    public async Task Server_RecoversWithoutAConnection_GetsCallsAgain(bool restarts)
    {
        await using var d = await Deployment.StartAsync(2, Follow);
        var client = d.Client(TargetKind.Name);
        await BreakAsync(d, First);
        Assert.Equal([Second], await CallAsync(d, client));

        if (restarts)
        {
            await d.RestartAsync(d.Workers[0]);
        }
        else
        {
            // The idle connection is closed.
            await d.AdvanceAsync(200);
            await CallAsync(d, client);
            await d.AdvanceAsync(250);
        }

        await BreakAsync(d);

        Assert.Equal([First, Second], await CallAsync(d, client));
    }

    [Theory]
    [InlineData(0, First, First)]
    [InlineData(50, First, Second)]
    [InlineData(50, Second, First)]
    public async Task Canary_OneSideUnhealthy_TheOtherTakesOverUnlessItsRolledBack(int percent, string broken, string expected)
    {
        await using var d = new Deployment();
        d.Front.Before = builder =>
        {
            builder.Configuration["RpcNet:Canary:Tags"] = $"version={Second}";
            builder.Configuration["RpcNet:Canary:Percent"] = $"{percent}";
        };
        await d.StartAsync(d.Front);
        foreach (var worker in new[] { d.Add(Deployment.Role), d.Add(Deployment.Role) })
        {
            worker.Before = builder => builder.Configuration["RpcNet:Cluster:Tags:version"] = worker.Name;
            Follow(worker);
            await d.StartAsync(worker);
        }

        await BreakAsync(d, broken);

        Assert.Equal([expected], await CallAsync(d, d.Client(TargetKind.Cluster)));
    }

    [Fact]
    public async Task Registry_WorkerUnhealthy_SelectsTheOther_EvenIfTheWorkerCopiesItsTags()
    {
        await using var d = await Deployment.StartAsync(2, Follow);
        var member = d.Workers[0].Get<IClusterMembership>();
        await BreakAsync(d, First);

        await d.Cluster.AdvanceUntilAsync(member.UpdateTagsAsync(member.Local.Tags).AsTask(), TimeSpan.FromSeconds(1));
        Assert.Equal([Second], Select());

        await BreakAsync(d);
        Assert.Equal([First, Second], Select());

        string[] Select()
        {
            var leases = Enumerable.Range(0, 100).Select(_ => d.Front.Get<WorkerRegistry>().Select()).ToList();
            string[] names = [.. leases.Select(static lease => lease.Worker.Name).Distinct().Order()];
            leases.ForEach(static lease => lease.Dispose());
            return names;
        }
    }

    /// <summary>Makes calls of every kind, and returns the workers and statuses that they end with.</summary>
    private static async Task<string[]> CallAsync(Deployment d, IJobs client)
    {
        var outcomes = await d.OfferAsync(
            56,
            milliseconds: 2,
            i => client.WithCallOptions(new() { AffinityKey = $"{i}" }).RunAsync(new Job(JobKinds[i % JobKinds.Length], 50)));
        return [.. outcomes.Distinct().Order()];
    }

    private void Follow(Replica worker) => worker.After += builder =>
    {
        builder.Services.Configure<HealthCheckPublisherOptions>(static o => o.Delay = o.Period = TimeSpan.FromSeconds(1));
        builder.Services.AddHealthChecks().AddRpcNet().AddCheck(
            "redis", () => _isBroken.ContainsKey(worker.Name) ? HealthCheckResult.Unhealthy() : HealthCheckResult.Healthy());
    };

    private Task BreakAsync(Deployment d, params string[] workers)
    {
        _isBroken.Clear();
        Array.ForEach(workers, worker => _isBroken[worker] = true);
        return d.AdvanceAsync(4);
    }
}
