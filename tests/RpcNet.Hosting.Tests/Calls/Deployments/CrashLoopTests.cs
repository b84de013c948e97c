using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A stream that keeps crashing its workers stops. Nothing else that happens to its workers adds up.</summary>
public sealed class CrashLoopTests : TargetTests
{
    private readonly Desk _desk = new();

    [Theory]
    [MemberData(nameof(Several))]
    public async Task Job_CrashesEachWorkerAfterAnItem_EndsFourOfThem(TargetKind kind)
    {
        await using var d = await _desk.StartAsync(6);
        var call = Watch(d, kind, isQuiet: false);

        Assert.Equal(4, await DisturbAsync(d, call, times: 6, seconds: 6, worker => d.Cluster.KillAsync(worker.Name)));

        var fault = await d.FaultAsync(() => call);
        Assert.Equal((RpcStatusCode.Unavailable, true), (fault.Status, fault.MayHaveExecuted));
        Assert.Contains("lost 4 servers in a row, and may be what crashes them", fault.Message);
        Assert.Equal("-1", fault.Trailers["grpc-retry-pushback-ms"]);
        Assert.Equal(4, _desk.Starts.Count);
    }

    [Theory]
    [InlineData(TargetKind.Address, 1)]
    [TierData(Tier.CI, TargetKind.Cluster, 230)]
    public async Task Download_CrashesAWorkerThatRestarts_StopsAtMaxAttempts(TargetKind kind, int seconds)
    {
        await using var d = await _desk.StartAsync(1);
        var client = d.Channel(kind, static o => o.Retries.MaxAttempts = 3).CreateClient<IPapers>();
        var call = d.Cluster.RunAsync(async () => await (await client.FollowAsync()).CopyToAsync(Stream.Null));

        var crashes = await DisturbAsync(d, call, times: 6, seconds, worker => CrashAndRestartAsync(d, worker));

        var fault = await d.FaultAsync(() => call);
        Assert.True(crashes == 3 && fault.Message.Contains("lost 3 servers", StringComparison.Ordinal), $"{crashes} crashes: {fault}");
    }

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Several))]
    public async Task Stream_WorkersStopInOrder_GoesOn(TargetKind kind)
    {
        await using var d = await _desk.StartAsync(2);
        foreach (var isQuiet in (bool[])[false, true])
        {
            var call = Watch(d, kind, isQuiet);
            Assert.Equal(6, await DisturbAsync(d, call, times: 6, seconds: 6, d.RestartAsync));
            Assert.False(call.IsCompleted, $"{call.Exception}");
            await d.CloseChannelsAsync();
        }
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Stream_HubsStopInOrder_GoesOn()
    {
        await using var d = new Deployment { AgentRoles = [Deployment.Role] };
        await d.StartAsync(d.Front);
        for (var i = 0; i < 6; i++)
        {
            var worker = d.Add(Deployment.Role);
            worker.After = _desk.Serve;
            await d.StartAsync(worker);
        }

        await d.AdvanceAsync(1);
        var call = Watch(d, TargetKind.Agents, isQuiet: false);
        await DisturbAsync(d, call, times: 8, seconds: 6, async _ =>
        {
            foreach (var hub in d.Of(Deployment.Hub))
            {
                await d.RestartAsync(hub);
                await d.AdvanceAsync(5);
            }
        });

        Assert.False(call.IsCompleted, $"{call.Exception}");
        Assert.InRange(_desk.Starts.Count, 8, 20);
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(false, 241, true)]
    [InlineData(true, 601, false)]
    [InlineData(true, 3601, true)]
    public async Task Subscription_WorkerCrashesOccasionally_GoesOn(bool isQuiet, int seconds, bool lives)
    {
        await using var d = await _desk.StartAsync(1);
        var client = d.Channel(TargetKind.Address, static o => o.Retries.MaxAttempts = 2).CreateClient<IPapers>();
        var call = d.Cluster.RunAsync(async () => await client.WatchAsync(isQuiet).CountAsync());

        Assert.Equal(lives ? 3 : 2, await DisturbAsync(d, call, times: 3, seconds, worker => CrashAndRestartAsync(d, worker)));
        Assert.NotEqual(lives, call.IsCompleted);
    }

    [Fact]
    public async Task Stream_OnlyItsConnectionBreaks_GoesOn()
    {
        await using var d = await _desk.StartAsync(1);
        var call = Watch(d, TargetKind.Name, isQuiet: false);

        await DisturbAsync(d, call, times: 8, seconds: 2, _ => Task.FromResult(d.Cluster.RunAsync(CloseAsync)));

        Assert.False(call.IsCompleted, $"{call.Exception}");
        Assert.Equal(9, _desk.Starts.Count);

        Task CloseAsync() =>
            Task.WhenAll(d.Front.Transport.Connections.Select(static c => c.CloseAsync(0, CancellationToken.None).AsTask()));
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Stream_WorkersAreOnlyPaused_GoesOn()
    {
        await using var d = await _desk.StartAsync(6);
        var call = Watch(d, TargetKind.Names, isQuiet: false);

        await DisturbAsync(d, call, times: 12, seconds: 40, async worker =>
        {
            await d.Cluster.PauseAsync(worker.Name);
            await d.AdvanceAsync(4);
            await d.Cluster.ResumeAsync(worker.Name);
        });

        Assert.False(call.IsCompleted, $"{call.Exception}");
        Assert.InRange(_desk.Starts.Distinct().Count(), 4, 6);
    }

    private static Task<int> Watch(Deployment d, TargetKind kind, bool isQuiet)
    {
        var client = d.Channel(kind).CreateClient<IPapers>();
        return d.Cluster.RunAsync(async () => await client.WatchAsync(isQuiet).CountAsync());
    }

    private static async Task CrashAndRestartAsync(Deployment d, Replica worker)
    {
        await d.Cluster.KillAsync(worker.Name);
        await d.StartAsync(worker);
    }

    /// <summary>Disturbs the worker that has the call, until the call ends. Returns how often that was.</summary>
    private async Task<int> DisturbAsync(Deployment d, Task call, int times, int seconds, Func<Replica, Task> disturb)
    {
        var count = 0;
        await d.AdvanceAsync(seconds);
        for (; count < times && !call.IsCompleted; count++)
        {
            await disturb(_desk.Starts.Last());
            await d.AdvanceAsync(seconds + 1);
        }

        return count;
    }
}
