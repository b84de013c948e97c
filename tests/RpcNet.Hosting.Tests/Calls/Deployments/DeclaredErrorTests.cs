using RpcNet.Balancing;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A declared error is an answer, even with a status that would otherwise eject the worker or repeat the call.</summary>
[Tier(Tier.CI)]
public sealed class DeclaredErrorTests : TargetTests
{
    [Theory]
    [MemberData(nameof(Several))]
    public async Task Error_OfOneWorkerInMidStream_IsNeitherRetriedNorCounted(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(3);
        d.AfterJob = (worker, _, _) => worker == d.Workers[0] ? throw new ClosedException() : Task.CompletedTask;
        var channel = d.Channel(kind);
        var (client, kinds) = (channel.CreateClient<IJobs>(), Enum.GetValues<JobKind>());

        var outcomes = await d.RepeatAsync(70, async i =>
            (await Record.ExceptionAsync(() => client.RunAsync(new Job(kinds[i % kinds.Length]))))?.GetType().Name ?? "ok");

        Assert.Equal([nameof(ClosedException), "ok"], outcomes.Distinct().Order(StringComparer.Ordinal));
        Assert.Equal(70, d.Runs.Count);
        Assert.Equal(3, channel.Endpoints.Count(static e => e.State == RpcEndpointState.Ready));
        var all = await d.RunAsync(async () => await channel.CallAllAsync<IJobs, string>(static (jobs, token) => jobs.ReadAsync(new Job(), token)));
        Assert.Single(all, static o => o.Fault?.Error is ClosedException);
    }

    [Fact]
    public async Task Error_OfAHedge_EndsTheCall()
    {
        await using var d = await Deployment.StartAsync(2);
        var runs = 0;
        d.OnJob = (_, _, token) => Interlocked.Increment(ref runs) == 1 ? Task.Delay(Timeout.Infinite, token) : throw new ClosedException();
        var client = d.Client(TargetKind.Cluster, static o => o.Retries = new() { HedgingDelay = TimeSpan.FromMilliseconds(100) });

        await d.RunAsync(() => Assert.ThrowsAsync<ClosedException>(() => client.RunAsync(new Job(JobKind.Read))));

        Assert.Equal(2, runs);
    }
}

public sealed class ClosedException() : RpcFaultException(RpcStatusCode.Unavailable, "Closed today.");
