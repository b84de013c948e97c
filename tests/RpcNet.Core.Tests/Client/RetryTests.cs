using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Server;

namespace RpcNet.Core.Tests.Client;

/// <summary>Retries at a target that has one server.</summary>
public sealed class RetryTests
{
    private static readonly RpcUnaryMethod<int, string> Once = Method(idempotent: false);
    private static readonly RpcUnaryMethod<int, string> Idempotent = Method(idempotent: true);

    [Theory]
    [InlineData(RpcStatusCode.Unavailable, true, true, 3)]
    [InlineData(RpcStatusCode.ResourceExhausted, false, true, 3)]
    [InlineData(RpcStatusCode.Unavailable, false, true, 1)]
    [InlineData(RpcStatusCode.ResourceExhausted, true, true, 1)]
    [InlineData(RpcStatusCode.Internal, true, true, 1)]
    [InlineData(RpcStatusCode.Unimplemented, false, true, 1)]
    [InlineData(RpcStatusCode.Unavailable, true, false, 1)]
    [InlineData(RpcStatusCode.ResourceExhausted, false, false, 1)]
    public async Task Fault_OfAnIdempotentCall_IsRetriedWhereThatHelps(RpcStatusCode status, bool mayHaveExecuted, bool idempotent, int sent)
    {
        var attempts = 0;
        await using var fixture = await StartAsync(new RpcRetryOptions { MaxAttempts = 3 }, time: null, _ =>
        {
            Interlocked.Increment(ref attempts);
            throw new RpcFaultException(status, "no") { MayHaveExecuted = mayHaveExecuted };
        });

        Assert.Equal(status, (await Eventually.Fault(fixture.Channel.InvokeUnaryAsync(idempotent ? Idempotent : Once, default, null, default))).Status);
        Assert.Equal(sent, attempts);
    }

    [Fact]
    public async Task Budget_UsedUp_LeavesCallsWithOneAttempt()
    {
        var attempts = 0;
        await using var fixture = await StartAsync(new RpcRetryOptions { MaxAttempts = 2, Budget = 0 }, time: null, _ =>
        {
            Interlocked.Increment(ref attempts);
            throw new RpcFaultException(RpcStatusCode.Unavailable, "no");
        });

        await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => Eventually.Fault(fixture.Channel.InvokeUnaryAsync(Idempotent, default, null, default))));

        // Ten retries are free.
        Assert.Equal(40, attempts);
    }

    [Fact]
    public async Task Deadline_PassesInThePause_IsDeadlineExceeded()
    {
        var log = new LogRecorder();
        var (attempts, time) = (0, new PauseClock(log));
        await using var fixture = await StartAsync(
            new RpcRetryOptions(),
            time,
            _ =>
            {
                Interlocked.Increment(ref attempts);
                throw new RpcFaultException(RpcStatusCode.Unavailable, "gone");
            },
            log);

        var call = fixture.Channel.InvokeUnaryAsync(Idempotent, default, new RpcCallOptions { Timeout = TimeSpan.FromMilliseconds(30) }, default);
        await Eventually.Soon(time.Paused.Task);
        time.Advance(TimeSpan.FromMilliseconds(30));
        var fault = await Eventually.Fault(call);

        Assert.Equal((RpcStatusCode.DeadlineExceeded, 1), (fault.Status, attempts));
    }

    [Fact]
    public async Task Cancelled_DuringThePause_ThrowsWithTheCallersToken()
    {
        using var source = new CancellationTokenSource();
        var log = new LogRecorder();
        await using var fixture = await StartAsync(
            new RpcRetryOptions(), new FakeTimeProvider(), static _ => throw new RpcFaultException(RpcStatusCode.Unavailable, "gone"), log);
        var call = fixture.Channel.InvokeUnaryAsync(Idempotent, default, null, source.Token).AsTask();
        await WaitForRetryAsync(log);
        Assert.False(call.IsCompleted);

        source.Cancel();

        var thrown = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Eventually.Soon(call));
        Assert.Equal(source.Token, thrown.CancellationToken);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Server_LostForGoodWithAPauseTimeoutOfZero_TheCallFailsSoon()
    {
        await using var fixture = await RpcFixture.StartAsync(services: static map => map.AddService<IWhere>(new Here { Gate = new TaskCompletionSource<string>().Task }));
        await using var channel = fixture.CreateChannel(
            static options => new RpcChannelOptions { Target = options.Target, Tls = options.Tls, PauseTimeout = TimeSpan.Zero });
        await channel.ConnectAsync();
        var call = channel.CreateClient<IWhere>().AskAsync().AsTask();
        await Eventually.True(() => fixture.Server.CallsInFlight == 1);

        fixture.Network.Partition(fixture.ClientTransport, fixture.ServerTransport);

        var started = TimeProvider.System.GetTimestamp();
        Assert.True((await Eventually.Fault(new ValueTask<string>(call))).MayHaveExecuted);

        // Silence for 2.5 s ends the connection. A new one would take 5 s to fail, and the call doesn't wait for that.
        Assert.InRange(TimeProvider.System.GetElapsedTime(started), TimeSpan.Zero, TimeSpan.FromSeconds(6));
    }

    /// <summary>The server is at its limit, and has room when the call comes again.</summary>
    [Fact]
    public async Task Server_AtItsLimit_ServesTheCallWhenItComesAgain()
    {
        var log = new LogRecorder();
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { MaxConcurrentCalls = 1 }, services: static map => map.AddService<IWhere>(new Here()), loggers: log);
        var trailers = 0;
        var first = fixture.Client.WaitAsync(1);
        await Eventually.True(() => fixture.Service.Running == 1);

        var options = new RpcCallOptions { OnTrailers = _ => trailers++ };
        var second = fixture.Channel.CreateClient<IWhere>(options).AskAsync();
        await WaitForRetryAsync(log);
        fixture.Service.Gate.TrySetResult(0);

        Assert.Equal("here", await Eventually.Soon(second));
        Assert.Equal(1, await Eventually.Soon(first));
        Assert.InRange(trailers, 0, 1);
    }

    /// <summary>Tells when a retry's pause has its timers. A timer that is set while the clock jumps would miss the jump.</summary>
    private sealed class PauseClock(LogRecorder log) : FakeTimeProvider
    {
        public TaskCompletionSource Paused { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            if (dueTime != Timeout.InfiniteTimeSpan && HasRetry(log))
            {
                Paused.TrySetResult();
            }

            return timer;
        }
    }

    private sealed class Here : IWhere
    {
        public Task<string> Gate { get; init; } = Task.FromResult("here");

        public ValueTask<string> AskAsync(CancellationToken cancellationToken) => new(Gate);
    }

    private static RpcUnaryMethod<int, string> Method(bool idempotent) =>
        new("tests.v1.Retry", "Get", RpcMarshaller.Value<int>(), RpcMarshaller.Value<string>(), idempotent);

    private static bool HasRetry(LogRecorder log) => log.Entries.Any(static entry => entry.Text.Contains("continues"));

    private static Task WaitForRetryAsync(LogRecorder log) => Eventually.True(() => HasRetry(log));

    /// <summary>The server's filter answers all calls.</summary>
    private static Task<RpcFixture> StartAsync(
        RpcRetryOptions retries, TimeProvider? time, Func<RpcCallContext, ValueTask> answer, LogRecorder? log = null) =>
        RpcFixture.StartAsync(
            new RpcServerOptions { Filters = [new RpcInlineFilter((context, _) => answer(context))] },
            options => new RpcChannelOptions { Target = options.Target, Tls = options.Tls, Retries = retries },
            static map => map.MapUnary<int, string>("tests.v1.Retry/Get", static (_, _, _) => new("")),
            time: time,
            loggers: log);
}
