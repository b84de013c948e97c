using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;

namespace RpcNet.Core.Tests.Client;

public sealed class ConnectionTests
{
    [Fact]
    public async Task NobodyListens_IsUnavailableAndNotExecuted()
    {
        await using var fixture = await RpcFixture.StartAsync();
        await fixture.Listener.DisposeAsync();
        var fault = await Eventually.Fault(fixture.Client.TouchAsync());
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
        fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.All(fixture.Client.RangeAsync(0, 1)));
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
    }

    [Fact]
    public async Task ConnectionLost_CallsInFlightAreUnavailableAndMayHaveExecuted()
    {
        await using var fixture = await RpcFixture.StartAsync();
        var calls = new Task[]
        {
            fixture.Client.WaitAsync(1).AsTask(), Eventually.All(fixture.Client.FloodAsync(1000)), fixture.Client.SumAsync(Never()).AsTask(),
        };
        await Eventually.True(() => fixture.Service.Running == 3);
        await fixture.Listener.DisposeAsync();
        foreach (var call in calls)
        {
            var fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));
            Assert.Equal((RpcStatusCode.Unavailable, true), (fault.Status, fault.MayHaveExecuted));
        }

        await Eventually.True(() => fixture.Service.Cancelled == 3 && fixture.Server.CallsInFlight == 0);
        Assert.Equal(0, fixture.Server.Connections);
        Assert.Equal(0, fixture.Channel.CallsInFlight);
    }

    [Fact]
    public async Task ServerBack_NextCallConnectsAgain()
    {
        await using var fixture = await RpcFixture.StartAsync();
        var states = new List<RpcChannelState>();
        fixture.Channel.StateChanged += (_, change) =>
        {
            lock (states)
            {
                states.Add(change.State);
            }
        };
        Assert.Equal(3, await Eventually.Soon(fixture.Client.AddAsync(1, 2)));
        var port = fixture.Listener.LocalEndPoint.Port;
        await fixture.Listener.DisposeAsync();
        await Eventually.True(() => !fixture.Channel.IsReady);
        await fixture.ListenAsync(port);
        Assert.Equal(3, await Eventually.Soon(fixture.Client.AddAsync(1, 2)));
        Assert.Equal([RpcChannelState.Connecting, RpcChannelState.Ready, RpcChannelState.Idle, RpcChannelState.Connecting, RpcChannelState.Ready], states);
    }

    /// <summary>A stream can learn of the loss before the connection does; its caller may try again at once.</summary>
    [Fact]
    public async Task ConnectionLost_CallRepeatedAtOnce_ConnectsAgain()
    {
        await using var fixture = await RpcFixture.StartAsync();
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var client = fixture.CreateChannel(
            static o => new RpcChannelOptions
            {
                Target = o.Target,
                Tls = o.Tls,
                IdleTimeout = TimeSpan.FromMilliseconds(500),
                KeepAliveInterval = TimeSpan.FromMilliseconds(100),
            },
            new TapTransport(fixture.ClientTransport) { LossGate = gate }).CreateClient<IProbe>();
        var call = client.SumAsync(Never()).AsTask();
        await Eventually.True(() => fixture.Service.Running == 1);
        fixture.Network.Partition(fixture.ClientTransport, fixture.ServerTransport);
        await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));
        fixture.Network.Heal(fixture.ClientTransport, fixture.ServerTransport);
        try
        {
            Assert.Equal(3, await Eventually.Soon(client.AddAsync(1, 2)));
        }
        finally
        {
            gate.SetResult();
        }
    }

    [Fact]
    public async Task BackOff_GrowsAndFailsCallsAtOnceMeanwhile()
    {
        var time = new FakeTimeProvider();
        await using var fixture = await RpcFixture.StartAsync(time: time);
        await fixture.Listener.DisposeAsync();
        var attempts = 0;
        fixture.Channel.StateChanged += (_, change) => attempts += change.State == RpcChannelState.Connecting ? 1 : 0;

        // 100 ms, then doubling, each within 20 %.
        double pause = 100;
        for (var attempt = 1; attempt <= 6; attempt++)
        {
            await Eventually.Fault(fixture.Client.TouchAsync());
            Assert.Equal(attempt, attempts);
            time.Advance(TimeSpan.FromMilliseconds(pause * 0.79));
            await Eventually.Fault(fixture.Client.TouchAsync());
            Assert.Equal(attempt, attempts);
            time.Advance(TimeSpan.FromMilliseconds(pause * 0.42));
            pause *= 2;
        }
    }

    [Fact]
    public async Task WaitForReady_WaitsUntilTheServerIsThere()
    {
        await using var fixture = await RpcFixture.StartAsync();
        var port = fixture.Listener.LocalEndPoint.Port;
        await fixture.Listener.DisposeAsync();
        var client = fixture.Client.WithCallOptions(new RpcCallOptions { WaitForReady = true });
        var calls = new[] { client.CountCallsAsync().AsTask(), FirstAsync(client.RangeAsync(5, 1)) };
        await Eventually.Fault(fixture.Client.TouchAsync());
        Assert.All(calls, c => Assert.False(c.IsCompleted));
        await fixture.ListenAsync(port);
        Assert.Equal(6, (await Eventually.Soon(Task.WhenAll(calls))).Sum());
    }

    [Fact]
    public async Task WaitForReady_DeadlineOrCancellation_EndsTheWait()
    {
        await using var fixture = await RpcFixture.StartAsync();
        await fixture.Listener.DisposeAsync();
        var client = fixture.Client.WithCallOptions(new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromMilliseconds(50) });
        var faults = new[]
        {
            await Eventually.Fault(client.TouchAsync()),
            await Eventually.Fault(client.SumAsync(Never())),
            await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.All(client.RangeAsync(0, 1))),
        };
        Assert.All(faults, f => Assert.Equal((RpcStatusCode.DeadlineExceeded, false), (f.Status, f.MayHaveExecuted)));

        using var source = new CancellationTokenSource();
        client = fixture.Client.WithCallOptions(new RpcCallOptions { WaitForReady = true });
        var call = client.TouchAsync(source.Token).AsTask();
        source.Cancel();
        var thrown = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Eventually.Soon(call));
        Assert.Equal(source.Token, thrown.CancellationToken);
    }

    [Fact]
    public async Task SeveralConnections_ShareTheCalls()
    {
        await using var fixture = await RpcFixture.StartAsync(
            client: o => new RpcChannelOptions { Target = o.Target, Tls = o.Tls, Connections = 3 });
        await fixture.Channel.ConnectAsync();
        Assert.Equal(3, fixture.Server.Connections);
        var ports = new HashSet<int>();
        fixture.Service.OnCall = context =>
        {
            lock (ports)
            {
                ports.Add(context.RemoteEndPoint!.Port);
            }

            return default;
        };
        for (var i = 0; i < 9; i++)
        {
            await Eventually.Soon(fixture.Client.EchoAsync(""));
        }

        Assert.Equal(3, ports.Count);
    }

    [Fact]
    public async Task SeveralConnections_AreOpenedByTheCallsThatWouldUseThem()
    {
        await using var fixture = await RpcFixture.StartAsync(
            client: o => new RpcChannelOptions { Target = o.Target, Tls = o.Tls, Connections = 3 });
        for (var i = 0; i < 3; i++)
        {
            await Eventually.Soon(fixture.Client.EchoAsync(""));
        }

        await Eventually.True(() => fixture.Server.Connections == 3);
    }

    [Fact]
    public async Task ManyFirstCalls_ShareOneConnection()
    {
        await using var fixture = await RpcFixture.StartAsync();
        await Eventually.Soon(Task.WhenAll(Enumerable.Range(0, 100).Select(i => Task.Run(() => fixture.Client.AddAsync(i, 1).AsTask()))));
        Assert.Equal(1, fixture.Server.Connections);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task CallsThatBeginWhileItIsMade_ShareOneConnection()
    {
        for (var round = 0; round < 200; round++)
        {
            await using var fixture = await RpcFixture.StartAsync();
            await Eventually.Soon(Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(async () =>
            {
                var calls = new List<Task>();
                while (!fixture.Channel.IsReady)
                {
                    calls.Add(fixture.Channel.ConnectAsync().AsTask());
                }

                await Task.WhenAll(calls);
            }))));

            // Another connection would be the one that the channel uses from then on.
            await Eventually.Soon(fixture.Client.AddAsync(1, 2));
            Assert.Equal(1, fixture.Server.Connections);
        }
    }

    [Fact]
    public async Task Dispose_CallsInFlightFailAndLaterOnesAreRefused()
    {
        await using var fixture = await RpcFixture.StartAsync();
        var call = fixture.Client.WaitAsync(1).AsTask();
        await Eventually.True(() => fixture.Service.Running == 1);
        await Eventually.Soon(fixture.Channel.DisposeAsync());
        await Eventually.Soon(fixture.Channel.DisposeAsync());
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));
        Assert.Equal((RpcStatusCode.Unavailable, true), (fault.Status, fault.MayHaveExecuted));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => Eventually.Soon(fixture.Client.TouchAsync()));
        await Eventually.True(() => fixture.Service.Cancelled == 1 && fixture.Server.Connections == 0);
    }

    [Fact]
    public async Task Abort_CallsInFlightAndLaterOnesFailWithTheReason()
    {
        await using var fixture = await RpcFixture.StartAsync();
        var call = fixture.Client.WaitAsync(1).AsTask();
        var stream = fixture.Client.FloodAsync(1).GetAsyncEnumerator(TestContext.Current.CancellationToken);
        Assert.True(await Eventually.Soon(stream.MoveNextAsync()));
        await Eventually.True(() => fixture.Service.Running == 2);

        await Eventually.Soon(fixture.Channel.AbortAsync("worker-a failed"));
        await Eventually.Soon(fixture.Channel.DisposeAsync());

        var message = $"The connection to {fixture.EndPoint} was closed: worker-a failed.";
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));
        Assert.Equal((RpcStatusCode.Unavailable, true, message), (fault.Status, fault.MayHaveExecuted, fault.Message));
        fault = await Assert.ThrowsAsync<RpcFaultException>(async () =>
        {
            while (await Eventually.Soon(stream.MoveNextAsync()))
            {
            }
        });
        Assert.Equal((RpcStatusCode.Unavailable, true, message), (fault.Status, fault.MayHaveExecuted, fault.Message));
        fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(fixture.Client.TouchAsync()));
        Assert.Equal((RpcStatusCode.Unavailable, false, message), (fault.Status, fault.MayHaveExecuted, fault.Message));
    }

    [Fact]
    public async Task ConnectionLossUnderLoad_EveryCallEndsAndUnexecutedOnesSaySo()
    {
        await using var fixture = await RpcFixture.StartAsync();
        for (var round = 0; round < 5; round++)
        {
            Assert.Equal(3, await Eventually.Soon(AddOnceConnectedAsync(fixture)));
            var before = CountedCalls(fixture);
            var notExecuted = 0;
            var succeeded = 0;
            var workers = Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
            {
                for (var i = 0; i < 250; i++)
                {
                    try
                    {
                        await fixture.Client.TouchAsync();
                        Interlocked.Increment(ref succeeded);
                    }
                    catch (RpcFaultException e)
                    {
                        Assert.Equal(RpcStatusCode.Unavailable, e.Status);
                        if (!e.MayHaveExecuted)
                        {
                            Interlocked.Increment(ref notExecuted);
                        }
                    }
                }
            })).ToArray();
            var port = fixture.Listener.LocalEndPoint.Port;
            await Eventually.True(() => CountedCalls(fixture) > before + 50);
            await fixture.Listener.DisposeAsync();
            await fixture.ListenAsync(port);
            await Eventually.Soon(Task.WhenAll(workers));

            // Only calls that are not known to have stayed behind can have run.
            var executed = CountedCalls(fixture) - before;
            Assert.InRange(executed, succeeded, 2000 - notExecuted);
        }

        await Eventually.True(() => fixture.Server.CallsInFlight == 0);
    }

    // That the last connection is lost may be learned only now.
    private static async Task<int> AddOnceConnectedAsync(RpcFixture fixture)
    {
        while (true)
        {
            try
            {
                return await fixture.Client.WithCallOptions(new() { WaitForReady = true }).AddAsync(1, 2);
            }
            catch (RpcFaultException e) when (e is { Status: RpcStatusCode.Unavailable, MayHaveExecuted: true })
            {
            }
        }
    }

    private static int CountedCalls(RpcFixture fixture) => fixture.Service.TouchCount;

    private static async Task<int> FirstAsync(IAsyncEnumerable<int> items)
    {
        await foreach (var item in items)
        {
            return item;
        }

        return -1;
    }

    private static async IAsyncEnumerable<int> Never(
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await Task.Delay(Timeout.Infinite, cancellationToken);
        yield return 0;
    }
}
