using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Operating;

/// <summary>What <c>top</c> and the dashboard say about calls that go on, or that their callers end.</summary>
[Tier(Tier.CI)]
public sealed class OpenCallTests : TargetTests
{
    [Theory]
    [MemberData(nameof(All))]
    public async Task Calls_ThatBeganBeforeAnybodyLooked_CountUntilTheyEnd(TargetKind target)
    {
        await using var d = await Deployment.StartAsync(workers: 1, SlotTests.Limit(2));
        var client = d.Client(target);
        using var user = new CancellationTokenSource(TimeSpan.FromSeconds(4), d.Cluster.Time);
        var calls = d.Cluster.RunAsync(() => Task.WhenAll(JobKinds.Select(kind => client.RunAsync(new Job(kind, 3000), user.Token))));
        await d.AdvanceAsync(1);

        var served = target == TargetKind.Agents ? "" : ", 2 running, 5 waiting";
        Assert.Equal($"Callers: 0 calls/s, 2 running, 5 waiting. Servers: 0 calls/s{served}", await HeadlineAsync(d));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => d.FinishAsync(calls));
        await d.AdvanceAsync(0.5);
        Assert.DoesNotMatch("running|waiting", await HeadlineAsync(d));
    }

    [Fact]
    public async Task Calls_ThatWaitForAnyWorker_CountAsWaiting()
    {
        await using var d = await Deployment.StartAsync(workers: 0);
        var client = d.Client(TargetKind.Cluster).WithCallOptions(new() { WaitForReady = true, Timeout = TimeSpan.FromSeconds(3) });
        var calls = await d.BeginAsync(client, new Job(), count: 3);

        Assert.Equal("Callers: 0 calls/s, 0 running, 3 waiting. Servers: 0 calls/s", await HeadlineAsync(d));

        await Assert.ThrowsAsync<RpcFaultException>(() => d.FinishAsync(calls));
        Assert.DoesNotMatch("running|waiting", await HeadlineAsync(d));
    }

    [Theory]
    [InlineData(false, false, "cancelled")]
    [InlineData(false, true, "cancelled")]
    [InlineData(true, false, "fail")]
    [InlineData(true, true, "fail")]
    public async Task Calls_EndedByTheirCaller_FailOnlyAtADeadline(bool isDeadline, bool handlerThrowsItsOwn, string expected)
    {
        await using var d = await Deployment.StartAsync(workers: 1);
        d.OnJob = async (_, _, token) =>
        {
            await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw handlerThrowsItsOwn ? new IOException("The converter was killed.") : new OperationCanceledException(token);
        };
        var patience = TimeSpan.FromSeconds(0.3);
        var client = d.Client(TargetKind.Cluster).WithTimeout(isDeadline ? patience : TimeSpan.FromMinutes(1));
        var calls = d.Cluster.RunAsync(async () =>
        {
            await Task.Delay(patience, d.Cluster.Time);
            using var user = new CancellationTokenSource(isDeadline ? Timeout.InfiniteTimeSpan : patience, d.Cluster.Time);
            await Task.WhenAll(JobKinds.Select(kind => client.RunAsync(new Job(kind), user.Token)));
        });

        await d.AdvanceAsync(0.7);

        Assert.Matches($@"^Callers: [\d.]+ calls/s, 100 % {expected}\. Servers: [\d.]+ calls/s, 100 % {expected}$", await HeadlineAsync(d));
        var traffic = (await d.LookAsync()).Traffic!;
        Assert.Equal((JobKinds.Length, JobKinds.Length), (new CallTotals(traffic.Callers).Count, new CallTotals(traffic.Methods).Count));
        await Assert.ThrowsAnyAsync<Exception>(() => calls);
    }

    [Fact]
    public async Task Calls_ThatOnlyTheirHandlerCancels_Fail()
    {
        await using var d = await Deployment.StartAsync(workers: 1);
        d.OnJob = static (_, _, _) => throw new RpcFaultException(RpcStatusCode.Cancelled, "Its own idea.");
        var client = d.Client(TargetKind.Cluster);
        await d.RunAsync(() => d.SendAsync(JobKinds.Length, 100, i => client.RunAsync(new Job(JobKinds[i]))));

        Assert.Matches(@"100 % fail\. Servers: .* 100 % fail$", await HeadlineAsync(d));
    }

    private static async Task<string?> HeadlineAsync(Deployment d) => new ClusterSummary(await d.LookAsync()).Calls;
}
