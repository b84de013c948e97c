using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A server that a call has only passed over, because connecting was slow, is one that it hasn't tried.</summary>
[Tier(Tier.CI)]
public sealed class SlowConnectionTests : TargetTests
{
    /// <summary>The retry budget lets each of them move once.</summary>
    private const int Calls = 8;

    [Theory]
    [MemberData(nameof(Several))]
    public async Task Calls_OneServerIsBusyAndTheOtherSlowToConnect_GoToTheSlowOne(TargetKind kind)
    {
        JobKind[] jobs = [JobKind.Write, JobKind.Read, JobKind.Download, JobKind.Resumable];
        foreach (var (job, waitsForReady) in jobs.SelectMany(static job => new[] { (job, false), (job, true) }))
        {
            await using var d = await Deployment.StartAsync(2);
            var slow = d.Workers[1];
            d.OnJob = (worker, _, _) => worker == slow ? Task.CompletedTask : throw Busy();
            await d.Cluster.PauseAsync(slow.Name);
            var client = d.Client(kind).WithCallOptions(new RpcCallOptions { WaitForReady = waitsForReady });

            var calls = await d.BeginAsync(client, new Job(job), Calls);
            await d.AdvanceAsync(0.5);
            await d.Cluster.ResumeAsync(slow.Name);

            Assert.All(await d.FinishAsync(calls), worker => Assert.Equal(slow.Name, worker));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public async Task Call_TheOtherServerNeverConnects_ReturnsToTheBusyOneInTime(int timeoutSeconds)
    {
        await using var d = await Deployment.StartAsync(2);
        d.OnJob = (_, _, _) => d.Runs.Count > 1 ? Task.CompletedTask : throw Busy();
        await d.Cluster.PauseAsync(d.Workers[1].Name);
        var client = d.Client(TargetKind.Name).WithCallOptions(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(timeoutSeconds) });

        var call = await d.BeginAsync(client, new Job(JobKind.Read));
        await d.AdvanceAsync(2);

        Assert.True(call.IsCompletedSuccessfully, call.Exception?.Message);
    }

    [Fact]
    public async Task Hedge_TheOtherServerIsSlowToConnect_GoesThereWhenItIsConnected()
    {
        await using var d = await Deployment.StartAsync(2);
        var slow = d.Workers[1];
        d.OnJob = (worker, _, token) => worker == slow ? Task.CompletedTask : Task.Delay(Timeout.Infinite, token);
        await d.Cluster.PauseAsync(slow.Name);
        var client = d.Client(TargetKind.Name, static o => o.Retries.HedgingDelay = TimeSpan.FromMilliseconds(100));

        var calls = await d.BeginAsync(client, new Job(JobKind.Read), Calls);
        await d.Cluster.ResumeAsync(slow.Name);

        Assert.All(await d.FinishAsync(calls), worker => Assert.Equal(slow.Name, worker));
    }

    private static RpcFaultException Busy() => new(RpcStatusCode.ResourceExhausted, "busy") { MayHaveExecuted = false };
}
