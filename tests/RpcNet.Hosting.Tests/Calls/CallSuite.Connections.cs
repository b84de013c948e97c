using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    [Theory(Timeout = Limit)]
    [Turn(23)]
    [MemberData(nameof(Kinds))]
    public async Task WaitForReady_ServerStartsLater_CallSucceeds(RpcMethodKind kind)
    {
        await ServeAsync();
        await Listener.DisposeAsync();
        var channel = Connect(connectTimeout: TimeSpan.FromSeconds(1));
        var tried = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        channel.StateChanged += (_, change) =>
        {
            if (change.State == RpcChannelState.TransientFailure)
            {
                tried.TrySetResult();
            }
        };
        var call = channel.CreateClient<IExchange>(new RpcCallOptions { WaitForReady = true }).CallAsync(kind, new Message([]));

        // An agent that is away isn't listed, so the channel has nothing to try.
        await (target == TargetKind.Agents ? channel.ResolveAsync(default) : tried.Task);
        await ServeAsync(port: EndPoint.Port);
        Assert.Single(await call);
    }

    [Theory(Timeout = Limit)]
    [Turn(24)]
    [MemberData(nameof(Kinds))]
    public async Task WaitForReady_NoServer_EndsWithTheDeadline(RpcMethodKind kind)
    {
        await ServeAsync();
        await Listener.DisposeAsync();
        var client = Connect(connectTimeout: TimeSpan.FromMilliseconds(200))
            .CreateClient<IExchange>(new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromMilliseconds(500) });
        var fault = await FaultAsync(() => client.CallAsync(kind, new Message([])));
        Assert.Equal((RpcStatusCode.DeadlineExceeded, false), (fault.Status, fault.MayHaveExecuted));
    }

    [Theory(Timeout = Limit)]
    [Turn(25)]
    [MemberData(nameof(Kinds))]
    public async Task NoServer_WithoutWaiting_IsUnavailable(RpcMethodKind kind)
    {
        await ServeAsync();
        await Listener.DisposeAsync();
        var client = Connect(connectTimeout: TimeSpan.FromMilliseconds(500)).CreateClient<IExchange>();
        var fault = await FaultAsync(() => client.CallAsync(kind, new Message([])));
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
    }

    [Fact(Timeout = Limit)]
    [Turn(26)]
    public async Task Server_RestartsBetweenCalls_ChannelConnectsAgain()
    {
        await ServeAsync();
        var client = Connect().CreateClient<IExchange>(new RpcCallOptions { WaitForReady = true });
        for (var i = 0; i < 5; i++)
        {
            Assert.Equal($"{i}", (await client.AskAsync(new Message([], $"{i}"))).Text);
            Assert.Equal(1, Server.Connections);
            await Server.DrainAsync("restart", TimeSpan.FromSeconds(10));
            await Listener.DisposeAsync();
            await ServeAsync(port: EndPoint.Port);
        }
    }

    [Theory(Timeout = Limit)]
    [Turn(27)]
    [MemberData(nameof(Kinds))]
    public async Task Server_StopsDuringACall_CallEndsFirst(RpcMethodKind kind)
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.OnCall = (_, token) => new ValueTask(gate.Task.WaitAsync(token));
        var client = await StartAsync();
        var call = client.CallAsync(kind, new Message([]));
        await Eventually.True(() => Exchange.Running == 1);
        var draining = Server.DrainAsync("restart", TimeSpan.FromSeconds(30));
        gate.SetResult();
        Assert.Single(await call);
        Assert.True(await draining);
    }

    /// <summary>Handlers that react to their cancellation don't hide the reason from the callers, since another server can take these calls.</summary>
    [Theory(Timeout = Limit)]
    [Turn(28)]
    [MemberData(nameof(Kinds))]
    public async Task Server_DrainRunsOutOfTime_CallersLearnThatItShutsDown(RpcMethodKind kind)
    {
        using var answered = new ManualResetEventSlim();
        var started = 0;
        Exchange.OnCall = (_, token) =>
        {
            // The cancellation of one handler takes so long that the others have already ended.
            if (Interlocked.Increment(ref started) == 2)
            {
                token.Register(() => answered.Wait(TimeSpan.FromSeconds(5), CancellationToken.None));
            }

            return new ValueTask(Task.Delay(Timeout.Infinite, token));
        };
        var client = await StartAsync();
        var calls = new List<Task<RpcFaultException>>();
        for (var i = 1; i <= 3; i++)
        {
            calls.Add(FaultAsync(() => client.CallAsync(kind, new Message([]))));
            await Eventually.True(() => Exchange.Running == i);
        }

        var draining = Server.DrainAsync("restart", TimeSpan.FromMilliseconds(50));
        var faults = await Task.WhenAll(calls);
        answered.Set();
        Assert.All(faults, static fault =>
        {
            Assert.Equal((RpcStatusCode.Unavailable, true), (fault.Status, fault.MayHaveExecuted));
            Assert.Contains("shutting down", fault.Message, StringComparison.Ordinal);
        });
        Assert.False(await draining);
    }

    /// <summary>
    /// The path drops everything: nobody says that the server has gone. Callers that try again at once don't get the lost connection.
    /// </summary>
    [Theory(Timeout = Limit)]
    [Turn(29)]
    [MemberData(nameof(Kinds))]
    public async Task Server_FallsSilentDuringCalls_TheyAreUnavailableAndTheNextOnesConnectAgain(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, token) => new ValueTask(Task.Delay(Timeout.Infinite, token));
        await ServeAsync();
        var path = Own(CreatePath(EndPoint));
        var client = Connect(
                endPoint: path.EndPoint, idleTimeout: TimeSpan.FromSeconds(1), connectTimeout: TimeSpan.FromSeconds(5), pauseTimeout: TimeSpan.FromSeconds(1.2))
            .CreateClient<IExchange>(new RpcCallOptions { WaitForReady = true });
        var calls = Enumerable.Range(0, 50).Select(async _ =>
        {
            var fault = await FaultAsync(() => client.CallAsync(kind, new Message([])));
            Assert.Equal((RpcStatusCode.Unavailable, true), (fault.Status, fault.MayHaveExecuted));
            Exchange.OnCall = null;
            path.Restore();
            Assert.Single(await client.CallAsync(kind, new Message([])));
        }).ToList();
        await Eventually.True(() => Exchange.Running == 50);
        path.Cut();
        await Task.WhenAll(calls);
    }

    [Fact(Timeout = Limit)]
    [Turn(30)]
    public async Task Path_CutUntilTheServerIsSilent_FailsNoCall()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.OnCall = (_, token) => new ValueTask(release.Task.WaitAsync(token));
        await ServeAsync();
        var path = Own(CreatePath(EndPoint));
        var channel = Connect(endPoint: path.EndPoint, idleTimeout: TimeSpan.FromSeconds(1));
        var client = channel.CreateClient<IExchange>();
        var calls = Enum.GetValues<RpcMethodKind>().Select(async kind => await client.CallAsync(kind, new Message([]))).ToList();
        await Eventually.True(() => Exchange.Running == calls.Count);

        path.Cut();
        await Eventually.True(() => !channel.IsReady);
        release.SetResult();
        path.Restore();

        Assert.All(await Task.WhenAll(calls), static answers => Assert.Single(answers));
    }

    /// <summary>Keep-alives hold a connection on which nothing happens for several idle timeouts: time itself is the subject.</summary>
    [Fact(Timeout = Limit)]
    [Turn(31)]
    public async Task Connection_SilentForLongerThanItsIdleTimeout_StaysOpen()
    {
        Exchange.Ask = static async (request, token) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(2.5), token);
            return request;
        };
        await ServeAsync();
        var channel = Connect(idleTimeout: TimeSpan.FromSeconds(1));
        var lost = 0;
        channel.StateChanged += (_, change) => lost += change.State == RpcChannelState.Idle ? 1 : 0;
        await channel.ConnectAsync();
        lost = 0;
        await channel.CreateClient<IExchange>().AskAsync(new Message([]));
        Assert.Equal(0, lost);
    }

    [Fact(Timeout = Limit)]
    [Turn(32)]
    public async Task Cancel_WhileConnecting_LeavesTheChannelUsable()
    {
        await ServeAsync();
        var path = Own(CreatePath(EndPoint));
        path.Cut();
        var client = Connect(endPoint: path.EndPoint, connectTimeout: TimeSpan.FromSeconds(2)).CreateClient<IExchange>();
        using var source = new CancellationTokenSource();
        var call = client.AskAsync(new Message([]), source.Token).AsTask();
        await source.CancelAsync();
        await CancelledAsync(() => call, source);
        path.Restore();
        await client.WithCallOptions(new RpcCallOptions { WaitForReady = true }).PingAsync();
    }

    [Fact(Timeout = Limit)]
    [Turn(33)]
    public async Task Channel_SharedByClientsAndThreads_UsesOneConnection()
    {
        await ServeAsync();
        var channel = Connect();
        await Task.WhenAll(Enumerable.Range(0, 50).Select(i => Task.Run(async () =>
        {
            var client = channel.CreateClient<IExchange>();
            await client.CallAsync((RpcMethodKind)(i % 4), OfSize(100));
        })));
        Assert.Equal(1, Server.Connections);
    }
}
