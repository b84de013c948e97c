using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using Message = RpcNet.Hosting.Tests.Calls.Support.Message;

namespace RpcNet.Hosting.Tests.Calls.Stalls;

/// <summary>A call whose caller gave up during the server's pause doesn't start. A call whose caller still waits is answered.</summary>
public sealed class PausedServerTests : IAsyncDisposable
{
    /// <summary>The jitter makes a cancellation arrive after its request, although both have waited for the server.</summary>
    private static readonly LinkConditions SlowLinks = new() { Latency = Ms(2), Jitter = Ms(10) };
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<string> _started = [];
    private RpcTestCluster _cluster = null!;
    private IExchange _client = null!;

    private enum Caller
    {
        Waits,
        WaitsWithoutDeadline,
        Cancels,
        CancelsWithoutDeadline,
        TimesOut,
    }

    public static MatrixTheoryData<int, bool, bool> Seeds => new(TestRun.Seeds(fast: 4, slow: 200), [true, false], [true, false]);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Calls_SentDuringAPause_StartOnlyIfTheirCallersWait(int seed, bool sendsTimestamps, bool hasLatency)
    {
        await StartAsync(hasLatency ? SlowLinks : LinkConditions.Perfect, sendsTimestamps, seed);
        var random = new Random(seed);
        for (var round = 0; round < 3; round++)
        {
            // From 0.5 s to 30 s, with as many short pauses as long ones.
            var pause = Ms(500) * Math.Pow(60, random.NextDouble());
            await FinishAsync(() => _client.PingAsync().AsTask());
            _started.Clear();
            await _cluster.PauseAsync("server");
            List<Task> calls = [];
            List<string> awaited = [];
            foreach (var kind in Enum.GetValues<RpcMethodKind>())
            {
                foreach (var caller in Enum.GetValues<Caller>())
                {
                    var sendsAfter = pause * random.NextDouble() / 2;
                    var patience = Ms(1) + (pause * random.NextDouble() * 0.49);
                    calls.Add(_cluster.RunAsync(() => CallAsync(kind, caller, sendsAfter, patience, pause)));
                    if (caller is Caller.Waits or Caller.WaitsWithoutDeadline)
                    {
                        awaited.Add($"{kind} {caller}");
                    }
                }
            }

            await _cluster.AdvanceAsync(pause);
            await _cluster.ResumeAsync("server");
            await _cluster.AdvanceUntilAsync(Task.WhenAll(calls), Ms(400));
            await _cluster.AdvanceAsync(Ms(500));

            Assert.Equal(awaited.Order(), _started.Order());
        }
    }

    [Fact]
    public async Task Call_WithLittleTimeLeftAfterAPause_IsAnswered()
    {
        await StartAsync(SlowLinks);
        await _cluster.PauseAsync("server");
        var call = _cluster.RunAsync(() => _client.WithTimeout(Ms(2100)).PingAsync().AsTask());
        await _cluster.AdvanceAsync(Ms(2000));
        await _cluster.ResumeAsync("server");

        await _cluster.AdvanceUntilAsync(call, Minute);
    }

    [Fact]
    public async Task Calls_OfAClientWhoseClockStoodStill_WaitOnlyOnce()
    {
        await StartAsync(SlowLinks);
        await _cluster.SuspendAsync("client");
        await _cluster.AdvanceAsync(Ms(5000));
        await _cluster.ResumeAsync("client");

        Assert.InRange(await FinishAsync(() => _client.PingAsync().AsTask()), Ms(250), Ms(280));
        Assert.InRange(await FinishAsync(() => _client.PingAsync().AsTask()), Ms(4), Ms(26));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Call_OnLinksWithoutDelay_IsAnsweredWhileTheClockStandsStill(bool sendsTimestamps)
    {
        await StartAsync(LinkConditions.Perfect, sendsTimestamps);
        await _cluster.PauseAsync("server");
        var call = _cluster.RunAsync(() => _client.PingAsync().AsTask());
        await _cluster.AdvanceAsync(Ms(1000));
        await _cluster.ResumeAsync("server");

        Assert.True(call.IsCompletedSuccessfully);
        await _client.PingAsync().AsTask().WaitAsync(Minute);
    }

    [Theory]
    [InlineData("server", 100, 0)]
    [InlineData("server", 1000, 100)]
    [InlineData("server", 10_000, 250)]
    [InlineData("client", 1000, 0)]
    public async Task Doors_AfterAPause_WaitOnlyAtThePausedNode(string paused, int pause, int wait)
    {
        await StartAsync(SlowLinks);
        await PassDoorsAsync("client");
        await PassDoorsAsync("server");
        await _cluster.PauseAsync(paused);
        await _cluster.AdvanceAsync(Ms(pause));
        await _cluster.ResumeAsync(paused);

        Assert.Equal(Ms(wait), await PassDoorsAsync("server"));
    }

    [Theory]
    [InlineData(9, 100)]
    [InlineData(11, 0)]
    public async Task Doors_WithoutRequests_StopProbingAfterTenMinutes(int idleMinutes, int wait)
    {
        await StartAsync(SlowLinks);
        await _cluster.StopAsync("client");
        await PassDoorsAsync("server");
        await _cluster.AdvanceAsync(idleMinutes * Minute);
        await _cluster.PauseAsync("server");
        await _cluster.AdvanceAsync(Ms(1000));
        await _cluster.ResumeAsync("server");

        Assert.Equal(Ms(wait), await PassDoorsAsync("server"));
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private Task<TimeSpan> FinishAsync(Func<Task> code) => _cluster.AdvanceUntilAsync(_cluster.RunAsync(code), Minute);

    private Task<TimeSpan> PassDoorsAsync(string node) =>
        FinishAsync(() => _cluster[node].Services.GetRequiredService<OutsideDoors>().CatchUpAsync(default).AsTask());

    private async Task StartAsync(LinkConditions links, bool sendsTimestamps = true, int seed = 1)
    {
        _cluster = new RpcTestCluster(new RpcTestClusterOptions { Seed = seed, Links = links });
        var exchange = new Exchange
        {
            OnCall = (call, _) =>
            {
                _started.Enqueue(call.RequestMetadata["name"] ?? "");
                return default;
            },
        };
        _cluster.Add("server", builder => builder.Services.AddSingleton(exchange).AddRpcNet().AddService<IExchange, Exchange>());
        _cluster.Add("client", static builder => builder.Services.AddRpcClient<IExchange>("server:61000"), new RpcTestNodeOptions
        {
            ConfigureServices = sendsTimestamps ? null : services => services.AddSingleton<TimeProvider>(new OwnClock(_cluster.Time)),
        });
        await _cluster.StartAsync();
        _client = _cluster["client"].Services.GetRequiredService<IExchange>();
        await FinishAsync(() => _client.PingAsync().AsTask());
    }

    private async Task CallAsync(RpcMethodKind kind, Caller caller, TimeSpan sendsAfter, TimeSpan patience, TimeSpan pause)
    {
        await Task.Delay(sendsAfter, _cluster.Time);

        // A server holds a call for half of its timeout at most, and that must cover the jitter. If the client has dialed
        // again, a cancellation that was still on the old socket comes a round trip later.
        var mayDialAgain = pause > Ms(2000);
        var roundTrip = 2 * (SlowLinks.Latency + SlowLinks.Jitter);
        var lateness = SlowLinks.Jitter + (mayDialAgain ? roundTrip : TimeSpan.Zero);
        var timeout = new[] { patience, 2.5 * lateness }.Max();
        var client = _client.WithMetadata(new RpcMetadata { { "name", $"{kind} {caller}" } }).WithTimeout(caller switch
        {
            Caller.TimesOut => timeout,
            Caller.Waits or Caller.Cancels => Minute,
            _ => Timeout.InfiniteTimeSpan,
        });
        var cancels = caller is Caller.Cancels or Caller.CancelsWithoutDeadline;
        using var cancellation = new CancellationTokenSource(cancels ? patience : Timeout.InfiniteTimeSpan, _cluster.Time);
        var call = client.CallAsync(kind, new Message([]), cancellation.Token);
        if (cancels)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        }
        else if (caller == Caller.TimesOut)
        {
            Assert.Equal(RpcStatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcFaultException>(() => call)).Status);
        }
        else
        {
            Assert.Single(await call);
        }
    }

    /// <summary>A client with a clock of its own sends no timestamps, like many clients in other languages.</summary>
    private sealed class OwnClock(TimeProvider time) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(callback, state, dueTime, period);
    }
}
