using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>To a client's filters, the wait for a slot is part of the call.</summary>
[Tier(Tier.CI)]
public sealed class SlotFilterTests : TargetTests
{
    private readonly ConcurrentQueue<string> _seen = [];

    [Theory]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.Cluster)]
    [TierData(Tier.Nightly, TargetKind.Agents)]
    public async Task Filter_AroundCallsThatWait_RunsOnceAndSeesTheAnswer(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(3, SlotTests.Limit(1));
        var client = d.Client(kind, Observe);
        await d.BeginAsync(d.Client(kind), new Job(Milliseconds: 1000), count: 3);
        var trailers = 0;
        d.OnJob = static (_, _, _) =>
        {
            Context.Trailers.Add("done", "yes");
            return Task.CompletedTask;
        };
        client = client.WithCallOptions(new() { OnTrailers = _ => Interlocked.Increment(ref trailers) });

        await d.RunAsync(() => Task.WhenAll(
            [.. JobKinds.Select(k => client.RunAsync(new Job(k, 200))), client.WriteAsync(new Job(), new byte[100_000]).AsTask()]));

        Assert.Equal(Enumerable.Repeat("answer", JobKinds.Length + 1), _seen);
        Assert.Equal(JobKinds.Length + 1, trailers);
    }

    [Fact]
    public async Task Filter_WhenAWaitingCallEnds_SeesWhy()
    {
        await using var d = await Deployment.StartAsync(1, SlotTests.Limit(1));
        var client = d.Client(TargetKind.Cluster, Observe);
        await d.BeginAsync(d.Client(TargetKind.Cluster), new Job(Milliseconds: 5000));
        foreach (var kind in JobKinds)
        {
            _seen.Clear();
            var fault = await d.FaultAsync(() => client.WithTimeout(TimeSpan.FromMilliseconds(100)).RunAsync(new Job(kind)));
            using var left = new CancellationTokenSource(TimeSpan.FromMilliseconds(100), d.Cluster.Time);
            await d.RunAsync(() => Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.RunAsync(new Job(kind), left.Token)));

            Assert.False(fault.MayHaveExecuted);
            Assert.Equal(["DeadlineExceeded", nameof(OperationCanceledException)], _seen);
        }
    }

    [Fact]
    public async Task Filter_ThatCancelsItsNext_EndsTheWait()
    {
        await using var d = await Deployment.StartAsync(1, SlotTests.Limit(1));
        var client = d.Client(TargetKind.Cluster, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
        {
            await GiveUpAsync(d, call, next);
            call.Response = "fallback";
        })));
        var busy = await d.BeginAsync(d.Client(TargetKind.Cluster), new Job(Milliseconds: 2000));

        Assert.Equal("fallback", await d.RunAsync(() => client.RunAsync(new Job())));
        Assert.False(busy.IsCompleted);
        await d.AdvanceAsync(3);
        Assert.Single(d.Runs);
    }

    [Fact]
    public async Task Filter_ThatRetriesAfterItsOwnTimeout_RunsTheCallOnce()
    {
        await using var d = await Deployment.StartAsync(1, SlotTests.Limit(1));
        var client = d.Client(TargetKind.Cluster, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
        {
            await GiveUpAsync(d, call, next);
            await next(call);
        })));
        await d.BeginAsync(d.Client(TargetKind.Cluster), new Job(Milliseconds: 2000));

        await d.RunAsync(() => client.RunAsync(new Job()));

        await d.AdvanceAsync(1);
        Assert.Equal(2, d.Runs.Count);
    }

    [Theory]
    [InlineData(JobKind.Write)]
    [InlineData(JobKind.Upload)]
    public async Task Filter_ThatHoldsACallUntilItsServerRestartsWithoutTheLimit_GetsTheAnswer(JobKind kind)
    {
        await using var d = await Deployment.StartAsync(1, SlotTests.Limit(1));
        var held = Task.CompletedTask;
        var client = d.Client(TargetKind.Address, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
        {
            await held;
            await next(call);
        })));
        var earlier = await d.BeginAsync(client, new Job(Milliseconds: 1000), count: 2);

        // Behind a waiting call, this one only asks for a ticket.
        var release = new TaskCompletionSource();
        held = release.Task;
        var late = await d.BeginAsync(client, new Job(kind));
        held = Task.CompletedTask;
        await d.FinishAsync(earlier);
        d.Workers[0].After = null;
        await d.RestartAsync(d.Workers[0]);
        await d.RunAsync(() => client.RunAsync(new Job()));

        release.SetResult();

        Assert.Single(await d.FinishAsync(late));
    }

    [Fact]
    public async Task Fallback_OfAHedgeThatFindsNoSlot_DoesNotBeatTheAnswer()
    {
        await using var d = await Deployment.StartAsync(2, SlotTests.Limit(1));
        var client = d.Client(TargetKind.Cluster, static o => o.AddFilter(new RpcInlineFilter(static async (call, next) =>
        {
            await next(call).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            call.Response ??= "fallback";
        })).Retries.HedgingDelay = TimeSpan.FromMilliseconds(100));
        await d.BeginAsync(client, new Job(Milliseconds: 3000));

        Assert.StartsWith("jobs-", await d.RunAsync(() => client.RunAsync(new Job(JobKind.Read, 1000))));
    }

    [Theory]
    [InlineData(RpcStatusCode.Unavailable)]
    [InlineData(RpcStatusCode.NotFound)]
    [InlineData(RpcStatusCode.PermissionDenied)]
    public async Task WaitingCalls_WhenAWorkerJoinsThatRefusesAll_AreAnswered(RpcStatusCode status)
    {
        await using var d = await Deployment.StartAsync(1, SlotTests.Limit(1));
        var calls = await d.BeginAsync(d.Client(TargetKind.Cluster, Observe), new Job(Milliseconds: 1000), count: 5);
        var asked = 0;
        var broken = d.Add(Deployment.Role);
        SlotTests.Limit(1)(broken);
        broken.After += builder => builder.Services.Configure<RpcNetOptions>(
            o => o.Server.CallerKey = _ => throw new RpcFaultException(status, $"Refusal {++asked}."));

        await d.StartAsync(broken);

        await d.FinishAsync(calls);
        Assert.InRange(asked, 1, 10);
        Assert.DoesNotContain("Unavailable", _seen);
    }

    [Fact]
    public async Task Token_ThatExpiresDuringTheWait_IsRenewed()
    {
        var valid = "first";
        var refusals = 0;
        await using var d = await Deployment.StartAsync(1, worker =>
        {
            SlotTests.Limit(1)(worker);
            worker.After += builder => builder.Services.Configure<RpcNetOptions>(o => o.Server.CallerKey = Authenticate);
        });
        var client = d.Client(TargetKind.Cluster, o => o.AddBearerToken((_, _) => new(valid)));
        await d.BeginAsync(client, new Job(Milliseconds: 2000));
        var waiting = d.Cluster.RunAsync(() => Task.WhenAll(JobKinds.Select(k => client.RunAsync(new Job(k, 200)))));
        await d.AdvanceAsync(0.5);

        valid = "second";

        await d.FinishAsync(waiting);
        Assert.Equal(JobKinds.Length, refusals);

        string? Authenticate(RpcCallContext call)
        {
            if (call.RequestMetadata["authorization"] == $"Bearer {valid}")
            {
                return null;
            }

            Interlocked.Increment(ref refusals);
            throw new RpcFaultException(RpcStatusCode.Unauthenticated, "The token has expired.");
        }
    }

    private static async Task GiveUpAsync(Deployment d, RpcCallContext call, RpcFilterDelegate next)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(100), d.Cluster.Time);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await next(call.WithCancellation(timeout.Token)));
    }

    private void Observe(RpcClientOptions options) => options.AddFilter(new RpcInlineFilter(async (call, next) =>
    {
        try
        {
            await next(call);
            if (call.Response is IAsyncEnumerable<string> items)
            {
                call.Response = (await items.ToListAsync()).ToAsyncEnumerable();
            }

            _seen.Enqueue("answer");
        }
        catch (Exception e)
        {
            _seen.Enqueue(e is RpcFaultException fault ? $"{fault.Status}" : e.GetType().Name);
            throw;
        }
    }));
}
