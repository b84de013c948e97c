using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Server;

namespace RpcNet.Core.Tests.Calls;

public sealed class LimitTests
{
    [Fact]
    public async Task Request_LargerThanTheServerTakes_IsNotExecutedAndNamesTheSetting()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Limits = new RpcLimits { MessageBytes = 100_000 } });
        var fault = await Eventually.Fault(fixture.Client.ResizeAsync(new Payload(new byte[100_001]), 0));
        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (fault.Status, fault.MayHaveExecuted));
        Assert.Contains("server accepts at most 100000", fault.Message);
        Assert.Contains("RpcNet:Server:MaxMessageBytes", fault.Message);
        await Eventually.Soon(fixture.Client.ResizeAsync(new Payload(new byte[99_000]), 0));
    }

    [Fact]
    public async Task Response_LargerThanTheClientTakes_NamesTheSetting()
    {
        await using var fixture = await RpcFixture.StartAsync(client: o => With(o, new RpcLimits { MessageBytes = 100_000 }));
        var faults = new[]
        {
            await Eventually.Fault(fixture.Client.ResizeAsync(new Payload([]), 100_001)),
            await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.All(fixture.Client.FloodAsync(100_001))),
        };
        Assert.All(faults, fault =>
        {
            Assert.Equal(RpcStatusCode.ResourceExhausted, fault.Status);
            Assert.Contains("client accepts at most 100000", fault.Message);
            Assert.Contains("RpcNet:Clients:<name>:MaxResponseBytes", fault.Message);
        });
        await Eventually.True(() => fixture.Service.Running == 0);
    }

    [Fact]
    public async Task MessageLimit_OfOneSide_BoundsOnlyWhatItReceives()
    {
        var small = new RpcLimits { MessageBytes = 100_000 };
        await using var server = await RpcFixture.StartAsync(new RpcServerOptions { Limits = small });
        Assert.Equal(300_000, (await Eventually.Soon(server.Client.ResizeAsync(new Payload([]), 300_000))).Data.Length);
        await using var client = await RpcFixture.StartAsync(client: o => With(o, small));
        Assert.Equal("300000", (await Eventually.Soon(client.Client.ResizeAsync(new Payload(new byte[300_000]), 1))).Note);
    }

    [Fact]
    public async Task InlineLimit_DiffersBetweenSides_TheSmallerCounts()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Limits = new RpcLimits { InlinePayloadBytes = 500 } },
            o => With(o, new RpcLimits { InlinePayloadBytes = 50_000 }));
        for (var size = 400; size < 1000; size += 10)
        {
            Assert.Equal(size, (await Eventually.Soon(fixture.Client.ResizeAsync(new Payload(new byte[size]), size))).Data.Length);
        }
    }

    [Fact]
    public async Task InlineLimitZero_EverythingTakesAStream()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Limits = new RpcLimits { InlinePayloadBytes = 0 } });
        Assert.Equal(3, await Eventually.Soon(fixture.Client.AddAsync(1, 2)));
        Assert.Equal(1, await Eventually.Soon(fixture.Client.CountCallsAsync()));
    }

    [Fact]
    public async Task CallsPerConnection_AtTheLimit_FurtherCallsWaitForASlot()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Limits = new RpcLimits { CallsPerConnection = 4 } });
        var calls = Enumerable.Range(0, 200).Select(i => fixture.Client.AddAsync(i, i).AsTask());
        Assert.Equal(Enumerable.Range(0, 200).Select(i => 2 * i), await Eventually.Soon(Task.WhenAll(calls)));
    }

    [Fact]
    public async Task CallsPerConnection_SaturatedForLong_NeverRefused()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Limits = new RpcLimits { CallsPerConnection = 3 } });
        await Eventually.Soon(Task.WhenAll(Enumerable.Range(0, 16).Select(worker => Task.Run(async () =>
        {
            for (var i = 0; i < 1500; i++)
            {
                Assert.Equal(worker + i, await fixture.Client.AddAsync(worker, i));
            }
        }))));
        Assert.Equal(0, fixture.Channel.CallsInFlight);
    }

    [Fact]
    public async Task CallsPerConnection_WaiterCancelled_PassesItsTurnOn()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Limits = new RpcLimits { CallsPerConnection = 1 } });
        await Eventually.Soon(Task.WhenAll(Enumerable.Range(0, 8).Select(worker => Task.Run(async () =>
        {
            var random = new Random(worker);
            for (var i = 0; i < 500; i++)
            {
                using var source = new CancellationTokenSource();
                var call = fixture.Client.AddAsync(worker, i, source.Token);
                if (random.Next(2) == 0)
                {
                    Thread.SpinWait(random.Next(3000));
                    source.Cancel();
                }

                try
                {
                    await call;
                }
                catch (OperationCanceledException) when (source.IsCancellationRequested)
                {
                    // Both outcomes are possible.
                }
            }
        }))));
        Assert.Equal(3, await Eventually.Soon(fixture.Client.AddAsync(1, 2)));
    }

    [Fact]
    public async Task ConcurrentCalls_OverTheServersLimit_AreRefusedUndispatched()
    {
        await using var fixture = await RpcFixture.StartAsync(new RpcServerOptions { MaxConcurrentCalls = 2 });
        var running = new[] { fixture.Client.WaitAsync(1).AsTask(), fixture.Client.WaitAsync(2).AsTask() };
        await Eventually.True(() => fixture.Service.Running == 2);
        var faults = new[]
        {
            await Eventually.Fault(fixture.Client.WaitAsync(3)),
            await Eventually.Fault(fixture.Client.SumAsync(new[] { 1 }.ToAsyncEnumerable())),
            await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.All(fixture.Client.FloodAsync(1))),
        };
        Assert.All(faults, f => Assert.Equal((RpcStatusCode.ResourceExhausted, false), (f.Status, f.MayHaveExecuted)));
        Assert.Equal(2, fixture.Service.Started);
        fixture.Service.Gate.SetResult(0);
        Assert.Equal(3, (await Eventually.Soon(Task.WhenAll(running))).Sum());
        Assert.Equal(3, await Eventually.Soon(fixture.Client.AddAsync(1, 2)));
    }

    [Fact]
    public async Task StreamCalls_OverTheConnectionsLimit_WaitForTheirPlace()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { MaxConnections = 1, Limits = new RpcLimits { CallsPerConnection = 1 } });
        var running = fixture.Client.FloodAsync(1).GetAsyncEnumerator();
        Assert.True(await Eventually.Soon(running.MoveNextAsync()));
        var waiting = Eventually.All(fixture.Client.RangeAsync(0, 3));
        using var given = new CancellationTokenSource();
        var givenUp = Eventually.All(fixture.Client.RangeAsync(0, 3, given.Token));

        // Small calls have a separate limit.
        Assert.Equal(3, await Eventually.Soon(fixture.Client.AddAsync(1, 2)));
        await given.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => givenUp);
        Assert.False(waiting.IsCompleted);

        await running.DisposeAsync();
        Assert.Equal([0, 1, 2], await waiting);
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal([i], await Eventually.All(fixture.Client.RangeAsync(i, 1)));
        }
    }

    [Fact]
    public async Task StreamCalls_GivenUpByTheirClient_KeepTheirPlacesUntilTheHandlersEnd()
    {
        const int Limit = 4;
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { MaxConnections = 1, Limits = new RpcLimits { CallsPerConnection = Limit } });
        var most = 0;
        using var release = new SemaphoreSlim(0);
        fixture.Service.OnCall = async _ =>
        {
            lock (release)
            {
                most = Math.Max(most, fixture.Server.CallsInFlight);
            }

            await release.WaitAsync();
        };
        for (var i = 0; i < 50; i++)
        {
            using var source = new CancellationTokenSource();
            var call = Eventually.All(fixture.Client.RangeAsync(0, 3, source.Token));
            if (i < Limit)
            {
                await Eventually.True(() => Volatile.Read(ref most) == i + 1);
            }

            await source.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        }

        var last = Eventually.All(fixture.Client.RangeAsync(0, 3));

        // Includes calls that the client has cancelled, but the server doesn't know yet.
        release.Release(100);
        Assert.Equal([0, 1, 2], await last);
        Assert.Equal(Limit, most);
    }

    [Fact]
    public async Task StreamCalls_WaitingWhenTheServerDrains_AreRefusedUndispatched()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { MaxConnections = 1, Limits = new RpcLimits { CallsPerConnection = 1 } });
        var running = fixture.Client.FloodAsync(1).GetAsyncEnumerator();
        Assert.True(await Eventually.Soon(running.MoveNextAsync()));
        var waiting = Eventually.All(fixture.Client.RangeAsync(0, 3));
        Assert.Equal(3, await Eventually.Soon(fixture.Client.AddAsync(1, 2)));

        var draining = fixture.Server.DrainAsync("maintenance", Eventually.Limit);

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => waiting);
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
        await running.DisposeAsync();
        await Eventually.Soon(draining);
    }

    [Fact]
    public async Task ServerStreaming_SlowReader_SlowsTheProducer()
    {
        await using var fixture = await RpcFixture.StartAsync();
        var items = fixture.Client.FloodAsync(10_000).GetAsyncEnumerator();
        Assert.True(await Eventually.Soon(items.MoveNextAsync()));
        var stalledAt = await StalledAsync(() => Volatile.Read(ref fixture.Service.Yielded));

        // A stream's receive window (1 MiB), the batches of both sides, and the reader's buffer: far below 3 MiB.
        Assert.InRange(stalledAt, 11, 300);
        for (var i = 0; i < 1000; i++)
        {
            Assert.True(await Eventually.Soon(items.MoveNextAsync()));
        }

        await items.DisposeAsync();
        await Eventually.True(() => fixture.Service.Running == 0);
    }

    [Fact]
    public async Task ClientStreaming_SlowHandler_SlowsTheSource()
    {
        await using var fixture = await RpcFixture.StartAsync();
        using var source = new CancellationTokenSource();
        var produced = 0;

        // The server returns each message, and the client doesn't read them. So the server stops reading, and the source stops.
        var mirrored = fixture.Client.MirrorAsync(Texts(), source.Token).GetAsyncEnumerator();
        Assert.True(await Eventually.Soon(mirrored.MoveNextAsync()));
        var stalledAt = await StalledAsync(() => Volatile.Read(ref produced));

        // The windows of both directions (1 MiB each), batches and buffers.
        Assert.InRange(stalledAt, 11, 600);
        await mirrored.DisposeAsync();
        await Eventually.True(() => fixture.Server.CallsInFlight == 0);

        async IAsyncEnumerable<string> Texts()
        {
            var text = new string('x', 10_000);
            while (true)
            {
                Interlocked.Increment(ref produced);
                yield return text;
                await Task.Yield();
            }
        }
    }

    /// <summary>
    /// Waits until a count stops increasing, which never happens if nothing slows the source. On a busy machine, the count can be too low, which
    /// is why callers only assert an upper limit.
    /// </summary>
    private static async Task<int> StalledAsync(Func<int> count)
    {
        var (last, same) = (0, 0);
        await Eventually.True(() =>
        {
            var now = count();
            (last, same) = (now, now == last ? same + 1 : 0);
            return last > 10 && same >= 100;
        });
        return last;
    }

    [Fact]
    public void Limits_OutOfRange_AreRefusedByName()
    {
        var thrown = Assert.Throws<ArgumentOutOfRangeException>(
            () => new RpcServer(new RpcServiceMap(), new RpcServerOptions { Limits = new RpcLimits { MetadataBytes = 70_000 } }));
        Assert.Contains("MetadataBytes", thrown.Message);
    }

    private static RpcChannelOptions With(RpcChannelOptions options, RpcLimits limits) =>
        new() { Target = options.Target, Tls = options.Tls, Limits = limits };
}
