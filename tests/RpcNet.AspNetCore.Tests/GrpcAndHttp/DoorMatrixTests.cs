using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Hosting;
using RpcNet.Server;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>What the dispatcher decides holds through every door, for every kind of call that the door carries.</summary>
public sealed class DoorMatrixTests
{
    private const int Limit = 90_000;

    public static TheoryData<Door> All => [.. Enum.GetValues<Door>()];

    internal static IEnumerable<Call> CallsOf(Door door) => Enum.GetValues<RpcMethodKind>().Where(kind => door.Carries(kind)).Select(static kind => new Call(kind));

    [Theory(Timeout = Limit)]
    [MemberData(nameof(All))]
    public async Task Call_HasItsScopeFiltersMetadataAndSpan(Door door)
    {
        var (steps, spans) = (new ConcurrentQueue<string>(), new List<Activity>());
        using var listener = new ActivityListener { ShouldListenTo = static s => s.Name == "RpcNet", Sample = static (ref _) => ActivitySamplingResult.AllData };
        ActivitySource.AddActivityListener(listener);
        await using var deployment = await new Deployment
        {
            ConfigureWorker = builder => builder.Services.AddScoped(_ => new Scoped(steps)).AddRpcNet().AddFilter(async (call, next) =>
            {
                call.Services!.GetRequiredService<Scoped>();
                steps.Enqueue($"filter for {call.RequestMetadata["tenant"]}");
                await next(call);
            }),
        }.StartAsync();
        deployment.Script.OnCall = (call, _) =>
        {
            steps.Enqueue("handler");
            spans.Add(Activity.Current!);
            call.ResponseMetadata.Add("served-by", "a");
            call.Trailers.Add("cost", "7");
            return Task.CompletedTask;
        };

        foreach (var call in CallsOf(door))
        {
            steps.Clear();
            var outcome = await deployment.CallAsync(door, call with { Text = "grüß \"😀\"\n", Headers = new() { ["tenant"] = "acme" } });

            Assert.Equal((RpcStatusCode.Ok, "grüß \"😀\"\n", "a"), (outcome.Status, outcome.Text, outcome.Headers["served-by"]));
            Assert.Equal(door.IsHttp() && call.Kind == RpcMethodKind.ServerStreaming ? null : "7", outcome.Headers.GetValueOrDefault("cost"));

            // A local HTTP call has the scope of its request, which the web server disposes after the response.
            await Eventually.True(() => door != Door.HttpLocal || steps.Contains("disposed"));
            Assert.Equal(["filter for acme", "handler", "disposed"], steps);
            Assert.Equal((ActivityKind.Server, "OK"), (spans[^1].Kind, spans[^1].GetTagItem("rpc.response.status_code")));
        }
    }

    // Kestrel refuses a connection that has more than 200 requests whose bodies it still drains.
    [Theory(Timeout = Limit)]
    [MemberData(nameof(All))]
    public async Task Call_ThatEndsBeforeItsInput_LeavesOtherCallsAlone(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        deployment.Script.OnCall = static (_, _) => throw new RpcFaultException(RpcStatusCode.NotFound, "gone");
        var calls = Enumerable.Repeat(CallsOf(door), 45).SelectMany(static calls => calls);

        await Parallel.ForEachAsync(calls, new ParallelOptions { MaxDegreeOfParallelism = 3 }, async (call, _) =>
            Assert.Equal(RpcStatusCode.NotFound, (await deployment.CallAsync(door, call)).Status));
        Assert.DoesNotContain(deployment.Front.Log.Exceptions, static e => e.Contains("Kestrel"));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(All))]
    public async Task Fault_KeepsItsStatusAndTrailers_AndAnExceptionItsSecret(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        foreach (var call in CallsOf(door))
        {
            foreach (var status in Enum.GetValues<RpcStatusCode>().Where(static s => s != RpcStatusCode.Ok))
            {
                deployment.Script.OnCall = (_, _) => throw new RpcFaultException(status, "out of paper") { Trailers = { { "tray", "2" } } };
                var outcome = await deployment.CallAsync(door, call);

                Assert.Equal((status, "2"), (outcome.Status, outcome.Headers["tray"]));
                Assert.True(outcome.Text == "out of paper" || (door.IsHttp() && outcome.Text is null && status != RpcStatusCode.NotFound), $"{status}: {outcome.Text}");
            }

            deployment.Script.OnCall = static (_, _) => throw new InvalidOperationException("swordfish");
            var failed = await deployment.CallAsync(door, call);

            Assert.Equal(door == Door.Contract || door.IsHttp() ? RpcStatusCode.Internal : RpcStatusCode.Unknown, failed.Status);
            Assert.DoesNotContain("swordfish", failed.Text ?? "");
            Assert.Equal(door is Door.Contract, failed.Text?.Contains("(RpcNet server: ") == true);
        }

        Assert.Contains(deployment.Worker.Log.Exceptions, static e => e.Contains("swordfish"));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(All))]
    public async Task Caller_ThatGoesAway_CancelsTheHandler(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        deployment.Script.OnCall = static (_, token) => Task.Delay(Timeout.Infinite, token);
        foreach (var call in CallsOf(door))
        {
            using var leaving = new CancellationTokenSource();
            var running = deployment.CallAsync(door, call with { Token = leaving.Token });
            await Eventually.True(() => deployment.Script.Running == 1);
            await leaving.CancelAsync();

            Assert.Equal(RpcStatusCode.Cancelled, (await running).Status);
            await Eventually.True(() => deployment.Script.Running == 0 && ServerOf(deployment.Worker).CallsInFlight == 0);
        }

        Assert.DoesNotContain(deployment.Worker.Log.Entries.Concat(deployment.Front.Log.Entries), static e => e.Level >= Microsoft.Extensions.Logging.LogLevel.Error);
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.Contract)]
    [InlineData(Door.Grpc)]
    [InlineData(Door.Gateway)]
    [InlineData(Door.GrpcWeb)]
    public async Task Deadline_ReachesTheHandlerAndEndsTheCall(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        foreach (var call in CallsOf(door))
        {
            TimeSpan? left = null;
            deployment.Script.OnCall = (context, _) => Task.FromResult(left = context.RemainingTime);
            await deployment.CallAsync(door, call with { Timeout = TimeSpan.FromMinutes(10) });
            Assert.InRange(left!.Value, TimeSpan.FromMinutes(9), TimeSpan.FromMinutes(10.1));

            deployment.Script.OnCall = static (_, token) => Task.Delay(Timeout.Infinite, token);
            Assert.Equal(RpcStatusCode.DeadlineExceeded, (await deployment.CallAsync(door, call with { Timeout = TimeSpan.FromMilliseconds(100) })).Status);
            await Eventually.True(() => deployment.Script.Running == 0);
        }
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(All))]
    public async Task Call_CountsAgainstTheServersLimit_AndADrainWaitsForIt(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        var (server, release) = (ServerOf(deployment.Worker), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        deployment.Script.OnCall = (_, _) => release.Task;
        var running = deployment.CallAsync(door, new Call(RpcMethodKind.Unary));
        await Eventually.True(() => deployment.Script.Running == 1);
        Assert.Equal(1, server.CallsInFlight);

        server.UpdateLimits(new RpcLimits(), maxConcurrentCalls: 1);
        foreach (var call in CallsOf(door))
        {
            Assert.Equal(RpcStatusCode.ResourceExhausted, (await deployment.CallAsync(door, call)).Status);
        }

        var draining = server.DrainAsync("a test", TimeSpan.FromMinutes(1));
        Assert.Equal(RpcStatusCode.Unavailable, (await deployment.CallAsync(Door.HttpLocal, new Call(RpcMethodKind.Unary))).Status);
        Assert.False(draining.IsCompleted);
        release.SetResult();

        Assert.Equal((RpcStatusCode.Ok, true, 1), ((await running).Status, await draining, deployment.Script.Started));
    }

    [Fact(Timeout = Limit)]
    public async Task Drain_OutOfTime_CancelsALocalCall()
    {
        await using var deployment = await new Deployment().StartAsync();
        deployment.Script.OnCall = static (_, token) => Task.Delay(Timeout.Infinite, token);
        var running = deployment.CallAsync(Door.HttpLocal, new Call(RpcMethodKind.Unary));
        await Eventually.True(() => deployment.Script.Running == 1);

        Assert.False(await ServerOf(deployment.Worker).DrainAsync("a test", TimeSpan.FromMilliseconds(20)));
        Assert.Equal(RpcStatusCode.Cancelled, (await running).Status);
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.Gateway)]
    [InlineData(Door.HttpLocal)]
    [InlineData(Door.HttpForwarded)]
    public async Task Stream_OfAnOutsider_EndsWhenTheWebServerHasDrained(Door door)
    {
        await using var deployment = await new Deployment { ConfigureWorker = DrainBriefly, ConfigureFront = DrainBriefly }.StartAsync();
        deployment.Script.OnCall = static (_, token) => Task.Delay(Timeout.Infinite, token);
        var running = deployment.CallAsync(door, new Call(RpcMethodKind.ServerStreaming));
        await Eventually.True(() => deployment.Script.Running == 1);

        await (door == Door.HttpLocal ? deployment.Worker : deployment.Front).Services.GetRequiredService<IHost>().StopAsync();

        Assert.Equal(RpcStatusCode.Unavailable, (await running).Status);
        await Eventually.True(() => deployment.Script.Running == 0);

        static void DrainBriefly(WebApplicationBuilder builder) => builder.Configuration["RpcNet:Server:DrainTimeout"] = "50ms";
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.Gateway, false)]
    [InlineData(Door.Gateway, true)]
    [InlineData(Door.HttpLocal, true)]
    [InlineData(Door.HttpForwarded, false)]
    public async Task Stop_WithAnOpenStream_NamesOnlyItsMethod(Door door, bool stopsWorker)
    {
        const int DrainWaiting = 1141;
        await using var deployment = await new Deployment().StartAsync();
        await deployment.CallAsync(door, new Call(RpcMethodKind.Unary));
        var (method, end) = (new TaskCompletionSource<string>(), new TaskCompletionSource());
        deployment.Script.OnCall = (call, token) =>
        {
            method.SetResult(call.Method.FullName);
            return end.Task.WaitAsync(token);
        };
        var running = deployment.CallAsync(door, new Call(RpcMethodKind.ServerStreaming));
        await Eventually.True(() => method.Task.IsCompleted);
        var site = stopsWorker ? deployment.Worker : deployment.Front;

        var stopping = site.Services.GetRequiredService<IHost>().StopAsync();
        await Eventually.True(() => site.Log.Has(DrainWaiting));
        end.SetResult();
        await Task.WhenAll(running, stopping);

        Assert.Contains($"calls of {await method.Task} (1). ", site.Log.Entries.First(static e => e.Id.Id == DrainWaiting).Text);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(All))]
    public async Task Request_LargerThanTheLimit_NamesIt(Door door)
    {
        await using var deployment = await new Deployment { ConfigureWorker = static b => b.Configuration["RpcNet:Server:MaxMessageBytes"] = "20000" }.StartAsync();

        var outcome = await deployment.CallAsync(door, new Call(RpcMethodKind.Unary, new string('x', 30_000)));

        Assert.Equal((RpcStatusCode.ResourceExhausted, 0), (outcome.Status, deployment.Script.Started));
        Assert.Contains("20000", outcome.Text);
    }

    [Fact(Timeout = Limit)]
    [Tier(Tier.CI)]
    public async Task Worker_KilledUnderEveryDoor_NoIdempotentCallFails()
    {
        await using var deployment = await new Deployment().StartAsync();
        var doomed = deployment.Worker.Services.GetRequiredService<IHostEnvironment>();
        deployment.Script.OnCall = (call, token) => call.Services!.GetRequiredService<IHostEnvironment>() == doomed ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask;
        var doors = Enum.GetValues<Door>().Where(static d => d != Door.HttpLocal).ToList();
        var safe = doors.ConvertAll(door => deployment.CallAsync(door, new Call(RpcMethodKind.Unary) { IsIdempotent = true }));
        var unsafeCalls = doors.ConvertAll(door => deployment.CallAsync(door, new Call(RpcMethodKind.Unary)));
        await Eventually.True(() => deployment.Script.Running == 2 * doors.Count);
        await deployment.AddWorkerAsync();

        deployment.Kill(deployment.Worker);

        Assert.All(await Task.WhenAll(safe), static outcome => Assert.Equal((RpcStatusCode.Ok, "hello"), (outcome.Status, outcome.Text)));
        foreach (var (door, outcome) in doors.Zip(await Task.WhenAll(unsafeCalls)))
        {
            Assert.Equal((door, RpcStatusCode.Unavailable), (door, outcome.Status));

            // Outsiders don't learn where the workers are, and neither does a gRPC status's detail, which servers pass on.
            Assert.Equal(door == Door.Contract, outcome.Text?.Contains(":61000") == true);
        }
    }

    private static RpcServer ServerOf(Site site) => site.Services.GetRequiredService<RpcServer>();

    private sealed class Scoped(ConcurrentQueue<string> steps) : IDisposable
    {
        public void Dispose() => steps.Enqueue("disposed");
    }
}
