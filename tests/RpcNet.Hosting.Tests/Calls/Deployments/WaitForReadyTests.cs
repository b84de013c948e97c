using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

[Tier(Tier.CI)]
public sealed class WaitForReadyTests : TargetTests
{
    [Theory]
    [MemberData(nameof(All))]
    public async Task Calls_TheServerStartsAgain_ReachItWithinASecond(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = Patient(d, kind, seconds: 120);
        await d.RunAsync(() => client.RunAsync(new Job()));
        foreach (var downSeconds in new[] { 3, 7, 19 })
        {
            await d.Cluster.StopAsync(d.Workers[0].Name);
            var calls = d.Cluster.RunAsync(() => Task.WhenAll(JobKinds.Select(job => client.RunAsync(new Job(job)))));
            await d.AdvanceAsync(downSeconds);
            Assert.False(calls.IsCompleted, calls.Exception?.Message);

            await d.StartAsync(d.Workers[0]);
            await d.AdvanceAsync(1);

            Assert.True(calls.IsCompletedSuccessfully, $"After {downSeconds} s without a server: {calls.Exception?.Message}");
        }
    }

    [Theory]
    [InlineData(TargetKind.Name)]
    [InlineData(TargetKind.Agents)]
    [InlineData(TargetKind.Cluster)]
    [InlineData(TargetKind.Director)]
    public async Task Call_TheTargetGetsItsFirstServer_ReachesItWithinASecond(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(0);
        var call = await d.BeginAsync(Patient(d, kind, seconds: 120), new Job());
        await d.AdvanceAsync(8);

        await d.StartAsync(d.Add(Deployment.Role));
        await d.AdvanceAsync(1);

        Assert.True(call.IsCompletedSuccessfully, call.Exception?.Message);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Calls_NoServerComes_SayWhyTheyWaited(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        await d.Cluster.StopAsync(d.Workers[0].Name);
        await d.AdvanceAsync(1);
        var client = Patient(d, kind, seconds: 2);

        var faults = await d.RunAsync(
            () => Task.WhenAll(JobKinds.Select(job => Assert.ThrowsAsync<RpcFaultException>(() => client.RunAsync(new Job(job))))));

        Assert.All(faults, static fault =>
        {
            Assert.Equal((RpcStatusCode.DeadlineExceeded, false), (fault.Status, fault.MayHaveExecuted));
            Assert.Matches(@"passed while (waiting for a server|connecting to .*)\. (Cannot connect to|No server)", fault.Message);
        });
    }

    private static IJobs Patient(Deployment d, TargetKind kind, int seconds) =>
        d.Client(kind).WithCallOptions(new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromSeconds(seconds) });
}
