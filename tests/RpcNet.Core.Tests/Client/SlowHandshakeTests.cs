using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Core.Tests.Client;

/// <summary>A caller waits for ConnectTimeout. A handshake that the server's machine has answered goes on without it.</summary>
public sealed class SlowHandshakeTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private RpcFixture _fixture = null!;
    private HeldHandshakes _network = null!;
    private RpcChannel _channel = null!;

    private Handshake[] Handshakes => [.. _network.All];

    public async ValueTask InitializeAsync()
    {
        _fixture = await RpcFixture.StartAsync();
        _network = new HeldHandshakes(_fixture.ClientTransport);
        _channel = _fixture.CreateChannel(transport: _network, time: _time);
    }

    public ValueTask DisposeAsync() => _fixture.DisposeAsync();

    [Fact]
    public async Task Answered_EndsAfterItsCallerHasLeft_IsUsed()
    {
        await TimeOutAsync();

        Handshakes[0].Ended.SetResult();

        await Eventually.True(() => _channel.IsReady);
        Assert.Equal(3, await Eventually.Soon(_channel.CreateClient<IProbe>().AddAsync(1, 2)));
        Assert.Single(Handshakes);
    }

    [Fact]
    public async Task Unanswered_EndsWithItsCaller()
    {
        _network.Answers = false;

        await TimeOutAsync();

        Assert.True(Handshakes[0].Token.IsCancellationRequested);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task NextCall_GetsTheFirstOfTheOldAndTheNewHandshake_AndTheOtherEnds(int winner)
    {
        await TimeOutAsync();
        var call = _channel.CreateClient<IProbe>().AddAsync(1, 2).AsTask();
        await Eventually.True(() => Handshakes.Length == 2);

        Handshakes[winner].Ended.SetResult();

        Assert.Equal(3, await Eventually.Soon(call));
        await Eventually.True(() => Handshakes[1 - winner].Token.IsCancellationRequested);
    }

    [Fact]
    public async Task OldHandshake_Fails_CallWaitsForTheNewOne()
    {
        await TimeOutAsync();
        var call = _channel.CreateClient<IProbe>().AddAsync(1, 2).AsTask();
        await Eventually.True(() => Handshakes.Length == 2);

        Handshakes[0].Ended.SetException(new TransportException(TransportError.ConnectionRefused, "closed"));
        Handshakes[1].Ended.SetResult();

        Assert.Equal(3, await Eventually.Soon(call));
    }

    [Fact]
    public async Task OldHandshake_TakesTheServersLastPlace_CallWaitsForIt()
    {
        await TimeOutAsync();
        var call = _channel.CreateClient<IProbe>().AddAsync(1, 2).AsTask();
        await Eventually.True(() => Handshakes.Length == 2);

        Handshakes[1].Ended.SetException(new TransportException(TransportError.ConnectionAborted, "full", RpcErrorCode.LimitExceeded));
        await Assert.ThrowsAsync<TimeoutException>(() => call.WaitAsync(TimeSpan.FromMilliseconds(200)));
        Handshakes[0].Ended.SetResult();

        Assert.Equal(3, await Eventually.Soon(call));
    }

    [Fact]
    public async Task OldHandshake_IsStuckWhileNewOnesAreRefused_EachAttemptDials()
    {
        await TimeOutAsync();
        for (var dials = 2; dials <= 4; dials++)
        {
            var call = _channel.CreateClient<IProbe>().AddAsync(1, 2).AsTask();
            await Eventually.True(() => Handshakes.Length == dials);
            Handshakes[^1].Ended.SetException(new TransportException(TransportError.ConnectionRefused, "nobody listens"));

            Assert.Contains("nobody listens", (await Assert.ThrowsAsync<RpcFaultException>(() => call)).Message, StringComparison.Ordinal);
            _time.Advance(TimeSpan.FromSeconds(2));
        }
    }

    [Fact]
    public async Task Handshakes_NeverEnd_AreFewAndEndWithTheChannel()
    {
        var call = _channel.CreateClient<IProbe>(new RpcCallOptions { WaitForReady = true }).AddAsync(1, 2).AsTask();
        var start = _time.GetUtcNow();
        await Eventually.True(() => Handshakes.Length == 1);
        await Eventually.True(() =>
        {
            // A dial that was given up is cancelled on the thread pool.
            // The clock waits for that, so a third dial that stays fails the test.
            if (Handshakes.Count(static h => !h.Token.IsCancellationRequested) > 2)
            {
                return false;
            }

            _time.Advance(TimeSpan.FromSeconds(2.5));
            return Handshakes is [{ Token.IsCancellationRequested: true }, ..];
        });

        Assert.True(_time.GetUtcNow() - start >= TimeSpan.FromSeconds(60));
        Assert.InRange(Handshakes.Length, 1, 8);
        await Eventually.Soon(_channel.DisposeAsync().AsTask());
        await Eventually.True(() => call.Exception is not null);
        Assert.All(Handshakes, static h => Assert.True(h.Token.IsCancellationRequested));
    }

    /// <summary>Lets a call wait for ConnectTimeout, and then the backoff pass.</summary>
    private async Task TimeOutAsync()
    {
        var call = _channel.CreateClient<IProbe>().AddAsync(1, 2).AsTask();
        await Eventually.True(() => Handshakes.Length == 1);
        _time.Advance(TimeSpan.FromSeconds(5));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));
        Assert.Contains("no answer within 5 s", fault.Message, StringComparison.Ordinal);
        _time.Advance(TimeSpan.FromSeconds(1));
    }

    private sealed record Handshake(CancellationToken Token)
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class HeldHandshakes(ITransport inner) : ITransport
    {
        public string Name => inner.Name;

        public bool Answers { get; set; } = true;

        public ConcurrentQueue<Handshake> All { get; } = [];

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default)
        {
            if (Answers)
            {
                options.OnAnswered!();
            }

            var handshake = new Handshake(cancellationToken);
            All.Enqueue(handshake);
            await handshake.Ended.Task.WaitAsync(cancellationToken);
            return await inner.ConnectAsync(options, cancellationToken);
        }
    }
}
