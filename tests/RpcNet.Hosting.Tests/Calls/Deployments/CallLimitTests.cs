using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>MaxCallsPerServer holds a call back only while the servers that it can use are full.</summary>
[Tier(Tier.CI)]
public sealed class CallLimitTests : TargetTests
{
    public static MatrixTheoryData<TargetKind, int, int> Loads { get; } = new([TargetKind.Cluster, TargetKind.Director], [1, 3], [7, 130]);

    [Theory]
    [MemberData(nameof(Loads))]
    public async Task OwnCalls_ThatALateReportIncludes_CountOnce(TargetKind kind, int limit, int milliseconds)
    {
        await using var d = await Deployment.StartAsync(3);
        var client = d.Client(
            kind,
            o => o.Balancing = new() { MaxCallsPerServer = limit, WaitWhenFull = false, Strategy = LoadBalancingStrategy.StickyKeys });

        var outcomes = await d.RepeatAsync(90, async i =>
        {
            var keyed = client.WithCallOptions(new() { AffinityKey = $"tenant-{i}" });
            return (await Task.WhenAll(Enumerable.Range(0, limit).Select(_ => keyed.RunAsync(new Job(Milliseconds: milliseconds)))))[0];
        });

        Assert.Equal(0, outcomes.Count(static outcome => !outcome.StartsWith("jobs-", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(TargetKind.Cluster)]
    [InlineData(TargetKind.Director)]
    public async Task CallOfAnother_RightAfterAnOwnCall_CountsUntilItIsOver(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind, static o => o.Balancing = new() { MaxCallsPerServer = 1, WaitWhenFull = false });
        await d.RunAsync(() => client.RunAsync(new Job()));
        var others = await d.BeginAsync(d.Client(TargetKind.Address), new Job(Milliseconds: 10_000));
        await d.AdvanceAsync(8);
        Assert.Equal(["ResourceExhausted"], await d.RepeatAsync(1, _ => client.RunAsync(new Job())));

        await d.FinishAsync(others);
        await d.AdvanceAsync(8);
        Assert.Equal(["jobs-1"], await d.RepeatAsync(1, _ => client.RunAsync(new Job())));
    }

    [Fact]
    public async Task CallForAUser_WhileOnlyAWorkerWithoutUsersIsFree_Waits()
    {
        await using var d = await Deployment.StartAsync(2, static w => w.After = w.Name != "jobs-1" ? null : static builder =>
        {
            builder.Configuration["RpcNet:Authorization:AllowAnonymous"] = "true";
            builder.Services.AddRpcNet().AcceptForwardedUsers();
        });
        var client = d.Client(
            TargetKind.Cluster, static o => o.ForwardUser().Balancing = new() { MaxCallsPerServer = 1, WaitWhenFull = true });

        Assert.Equal(["jobs-1"], (await d.FinishAsync(await d.BeginAsync(client, new Job(Milliseconds: 500), 5))).Distinct());
    }

    [Fact]
    public async Task Retry_WhileAnEjectedWorkerIsFull_HoldsUpNoOtherCall()
    {
        await using var d = await Deployment.StartAsync(2);
        var client = d.Client(TargetKind.Cluster, static o => o.Balancing = new() { MaxCallsPerServer = 1, WaitWhenFull = true });
        var busy = await d.BeginAsync(client, new Job(Milliseconds: 8000));
        var registry = d.Front.Get<WorkerRegistry>();
        registry.ReportFailure(registry.Workers.Single(w => w.Name == d.Runs.Single().Worker), "it fails");
        d.OnJob = (_, _, _) => d.Runs.Count == 2 ? throw new RpcFaultException(RpcStatusCode.Unavailable, "Not now.") : Task.CompletedTask;
        var retried = await d.BeginAsync(client, new Job(JobKind.Read));

        await d.RunAsync(() => client.RunAsync(new Job()));

        Assert.False(busy.IsCompleted);
        await d.FinishAsync(Task.WhenAll(busy, retried));
    }
}
