using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>After the only server has crashed, calls that may be sent again wait a few seconds for it.</summary>
[Tier(Tier.CI)]
public sealed class QuickRestartTests : TargetTests
{
    [Theory]
    [MemberData(nameof(All))]
    public async Task IdempotentCalls_RunningOrNew_SurviveARestart(TargetKind target)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(target);
        var worker = d.Workers[0].Name;
        var read = await d.BeginAsync(client, new Job(JobKind.Read, 3000));
        var stream = await d.BeginAsync(client, new Job(JobKind.Resumable, 3000));
        var write = await d.BeginAsync(client, new Job(JobKind.Write, 3000));

        await d.Cluster.KillAsync(worker);
        await d.AdvanceAsync(0.5);
        var late = await d.BeginAsync(client, new Job(JobKind.Read));
        await d.AdvanceAsync(0.5);
        Assert.True(write.IsFaulted);
        await d.Cluster.StartAsync(worker);

        Assert.Equal([[worker], [worker], [worker]], await d.FinishAsync(Task.WhenAll(read, stream, late)));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task ResumableStream_SurvivesASlowerRestart(TargetKind target)
    {
        await using var d = await Deployment.StartAsync(1);
        var worker = d.Workers[0].Name;
        var stream = await d.BeginAsync(d.Client(target), new Job(JobKind.Resumable, 3000));

        await d.Cluster.KillAsync(worker);
        await d.AdvanceAsync(3);
        await d.Cluster.StartAsync(worker);

        Assert.Equal([worker], await d.FinishAsync(stream));
    }

    [Theory]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.Name)]
    [InlineData(TargetKind.Cluster)]
    public async Task Calls_WithoutARestart_FailAfterSeconds_AndThenAtOnce(TargetKind target)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(target);
        var running = await d.BeginAsync(client, new Job(JobKind.Read, 3000));
        var hurried = await d.BeginAsync(client.WithTimeout(TimeSpan.FromSeconds(3)), new Job(JobKind.Read, 2000));

        await d.Cluster.KillAsync(d.Workers[0].Name);
        await d.AdvanceAsync(6);
        var late = await d.BeginAsync(client, new Job(JobKind.Read));

        Assert.All([running, hurried, late], static call =>
            Assert.Equal(RpcStatusCode.Unavailable, Assert.IsType<RpcFaultException>(call.Exception?.InnerException).Status));
    }
}
