using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Server;

namespace RpcNet.Core.Tests.Client;

/// <summary>Retries at a target that has one server.</summary>
public sealed class RetryTests
{
    private static readonly RpcUnaryMethod<RpcEmpty, string> Once = Method(idempotent: false);
    private static readonly RpcUnaryMethod<RpcEmpty, string> Idempotent = Method(idempotent: true);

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
        await using var fixture = await RpcFixture.StartAsync();
        var channel = await ConnectAsync(fixture, new RpcRetryOptions { MaxAttempts = 3 }, _ =>
        {
            Interlocked.Increment(ref attempts);
            throw new RpcFaultException(status, "no") { MayHaveExecuted = mayHaveExecuted };
        });

        Assert.Equal(status, (await Eventually.Fault(channel.InvokeUnaryAsync(idempotent ? Idempotent : Once, default, null, default))).Status);
        Assert.Equal(sent, attempts);
    }

    [Fact]
    public async Task Budget_UsedUp_LeavesCallsWithOneAttempt()
    {
        var attempts = 0;
        await using var fixture = await RpcFixture.StartAsync();
        var channel = await ConnectAsync(fixture, new RpcRetryOptions { MaxAttempts = 2, Budget = 0 }, _ =>
        {
            Interlocked.Increment(ref attempts);
            throw new RpcFaultException(RpcStatusCode.Unavailable, "no");
        });

        await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => Eventually.Fault(channel.InvokeUnaryAsync(Idempotent, default, null, default))));

        // Ten retries are free.
        Assert.Equal(40, attempts);
    }

    [Fact]
    public async Task Deadline_PassesInThePause_IsDeadlineExceeded()
    {
        var (attempts, time) = (0, new FakeTimeProvider());
        await using var fixture = await RpcFixture.StartAsync(time: time);
        var channel = await ConnectAsync(
            fixture,
            new RpcRetryOptions(),
            _ =>
            {
                Interlocked.Increment(ref attempts);
                throw new RpcFaultException(RpcStatusCode.Unavailable, "gone");
            });

        var call = channel.InvokeUnaryAsync(Idempotent, default, new RpcCallOptions { Timeout = TimeSpan.FromMilliseconds(30) }, default);
        time.Advance(TimeSpan.FromMilliseconds(30));
        var fault = await Eventually.Fault(call);

        Assert.Equal((RpcStatusCode.DeadlineExceeded, 1), (fault.Status, attempts));
    }

    [Fact]
    public async Task Cancelled_DuringThePause_ThrowsWithTheCallersToken()
    {
        using var source = new CancellationTokenSource();
        await using var fixture = await RpcFixture.StartAsync(time: new FakeTimeProvider());
        var channel = await ConnectAsync(
            fixture,
            new RpcRetryOptions(), static _ => throw new RpcFaultException(RpcStatusCode.Unavailable, "gone"));
        var call = channel.InvokeUnaryAsync(Idempotent, default, null, source.Token).AsTask();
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
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { MaxConcurrentCalls = 1 }, services: static map => map.AddService<IWhere>(new Here()));
        var trailers = 0;
        await using var channel = fixture.CreateChannel(options => new RpcChannelOptions
        {
            Target = options.Target,
            Tls = options.Tls,
            Filters =
            [
                new RpcInlineFilter(async (context, next) =>
                {
                    try
                    {
                        await next(context);
                    }
                    catch (RpcFaultException e) when (e is { Status: RpcStatusCode.ResourceExhausted, MayHaveExecuted: false })
                    {
                        fixture.Service.Gate.TrySetResult(0);
                        throw;
                    }
                }),
            ],
        });
        var first = fixture.Client.WaitAsync(1);
        await Eventually.True(() => fixture.Service.Running == 1);

        var options = new RpcCallOptions { OnTrailers = _ => trailers++ };
        Assert.Equal("here", await Eventually.Soon(channel.CreateClient<IWhere>(options).AskAsync()));

        Assert.Equal(1, await Eventually.Soon(first));
        Assert.InRange(trailers, 0, 1);
    }

    private sealed class Here : IWhere
    {
        public Task<string> Gate { get; init; } = Task.FromResult("here");

        public ValueTask<string> AskAsync(CancellationToken cancellationToken) => new(Gate);
    }

    private static RpcUnaryMethod<RpcEmpty, string> Method(bool idempotent) =>
        new("tests.v1.Retry", "Get", RpcMarshaller.Empty, RpcMarshaller.Value<string>(), idempotent);

    /// <summary>A connected channel whose calls reach no server: the filter answers.</summary>
    private static async Task<RpcChannel> ConnectAsync(RpcFixture fixture, RpcRetryOptions retries, Func<RpcCallContext, ValueTask> answer)
    {
        var channel = fixture.CreateChannel(options => new RpcChannelOptions
        {
            Target = options.Target,
            Tls = options.Tls,
            Retries = retries,
            Filters = [new RpcInlineFilter((context, _) => answer(context))],
        });
        await channel.ConnectAsync();
        return channel;
    }
}
