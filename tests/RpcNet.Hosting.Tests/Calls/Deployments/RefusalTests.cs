using RpcNet.Batching;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>MayHaveExecuted is false exactly if the call did nothing, and only then does any call move on.</summary>
public sealed class RefusalTests : TargetTests
{
    [Theory]
    [MemberData(nameof(All))]
    public async Task BatchQueue_Full_TheHandlerHasRunOnce(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        await using var batcher = FullBatcher(d);
        d.OnJob = (_, _, token) => batcher.InvokeAsync(1, token);
        var fault = await d.FaultAsync(() => d.Client(kind).RunAsync(new Job()));
        Assert.Equal((RpcStatusCode.ResourceExhausted, true), (fault.Status, fault.MayHaveExecuted));
        Assert.Single(d.Runs);
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task BatchQueue_FullOnOneWorker_OnlyAnIdempotentCallMovesOn(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        await using var batcher = FullBatcher(d);
        d.OnJob = (_, _, token) => d.Runs.Count % 2 == 1 ? batcher.InvokeAsync(1, token) : Task.CompletedTask;
        var client = d.Client(kind);
        var worker = await d.RunAsync(() => client.RunAsync(new Job(JobKind.Read)));
        Assert.NotEqual(d.Runs.First().Worker, worker);
        Assert.True((await d.FaultAsync(() => client.RunAsync(new Job()))).MayHaveExecuted);
        Assert.Equal(3, d.Runs.Count);
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task Refusal_ThatTheHandlerWrites_MovesTheCallOn(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        d.OnJob = (_, _, _) => d.Runs.Count == 1
            ? throw new RpcFaultException(RpcStatusCode.ResourceExhausted, "busy") { MayHaveExecuted = false }
            : Task.CompletedTask;
        var worker = await d.RunAsync(() => d.Client(kind).RunAsync(new Job()));
        Assert.NotEqual(d.Runs.First().Worker, worker);
    }

    [Fact]
    public async Task NestedCall_OfABatchHandler_IsNeitherARefusalNorShownToTheCaller()
    {
        await using var d = await Deployment.StartAsync(2);
        var inner = d.Client(TargetKind.Cluster).WithMetadata(new RpcMetadata { { "private-key", new string('x', 20_000) } });
        await using var batcher = new RpcBatcher<Job, string>(async (jobs, token) => [await inner.RunAsync(jobs[0], token)]);
        d.OnJob = (_, job, token) => batcher.InvokeAsync(job, token);
        var fault = await d.FaultAsync(() => d.Client(TargetKind.Cluster).RunAsync(new Job()));
        Assert.Equal((RpcStatusCode.ResourceExhausted, true), (fault.Status, fault.MayHaveExecuted));
        Assert.DoesNotContain("private-key", fault.Message, StringComparison.Ordinal);
        Assert.Single(d.Runs);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task NestedCall_NotSent_TheOuterOneHasRun(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        var inner = d.Client(kind).WithMetadata(new RpcMetadata { { "large", new string('x', 20_000) } });
        d.OnJob = (_, job, token) => inner.RunAsync(job, token);
        var client = d.Client(kind);
        foreach (var job in JobKinds)
        {
            var fault = await d.FaultAsync(() => client.RunAsync(new Job(job)));
            Assert.Equal((RpcStatusCode.ResourceExhausted, true), (fault.Status, fault.MayHaveExecuted));
        }

        Assert.Equal(JobKinds.Length, d.Runs.Count);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Call_RefusedEverywhereWhileOthersSucceed_Fails(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        d.OnJob = static (_, job, _) => job.Id == 0 ? Task.CompletedTask : throw new RpcFaultException(RpcStatusCode.Unavailable, "no") { MayHaveExecuted = false };
        var client = d.Client(kind);
        await d.RunAsync(() => client.RunAsync(new Job()));
        var refused = d.Cluster.RunAsync(() => client.RunAsync(new Job(Id: 1)));
        await d.RepeatAsync(30, _ => client.RunAsync(new Job(Milliseconds: 100)));
        Assert.IsType<RpcFaultException>(refused.Exception?.InnerException);
    }

    private static RpcBatcher<int, int> FullBatcher(Deployment d)
    {
        var batcher = new RpcBatcher<int, int>(static (all, _) => new(all), new RpcBatchOptions { MaxQueue = 1, MaxWait = TimeSpan.FromSeconds(10) }, d.Cluster.Time);
        _ = batcher.InvokeAsync(0);
        return batcher;
    }
}
