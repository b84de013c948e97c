using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Framing;
using RpcNet.Server;
using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.Calls;

[CollectionDefinition("alone", DisableParallelization = true)]
public sealed class Alone;

/// <summary>
/// Memory that calls allocate and keep, measured for the whole process, so no other tests run at the same time. Only valid for optimized
/// code, since async methods allocate more without optimization.
/// </summary>
[Collection("alone")]
[Tier(Tier.CI)]
public sealed class AllocationTests(ITestOutputHelper output)
{
    private const int Batch = 200;
    private const int Batches = 250;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task UnaryCall_OnTheServer_AllocatesLittle_MeasuredOrNot(bool isMeasured)
    {
        await using var fixture = await RpcFixture.StartAsync(new RpcServerOptions { CreateScope = static () => new Scope() });
        fixture.Server.Dispatcher.Monitor = isMeasured ? new CallMonitor(fixture.Server.Dispatcher.Time) : null;
        await using var client = await RawClient.StartAsync(fixture);
        var lane = await client.OpenLaneAsync("tests.v1.Probe/Add");
        var reader = await client.AcceptAsync(StreamType.Lane);
        await reader.ReadVarIntAsync(default);
        var requests = new byte[Batch * (FrameHeader.Size + 3)];
        for (var i = 0; i < Batch; i++)
        {
            RawClient.Frame(FrameType.Request, [0x92, 2, 3], (uint)i, 1).CopyTo(requests, i * (FrameHeader.Size + 3));
        }

        var perCall = await MeasureAsync(async () =>
        {
            await lane.WriteAsync(requests, endStream: false);
            for (var i = 0; i < Batch; i++)
            {
                while (!reader.TryRead(out _))
                {
                    Assert.True(await reader.FillAsync(default));
                }
            }
        });
        output.WriteLine($"{perCall:0} bytes per call");
        AssertOptimised(perCall, 700);
    }

    [Theory]
    [InlineData(false, 600)]
    [InlineData(true, 1200)]
    public async Task UnaryCall_OnBothSides_AllocatesLittle(bool filters, int most)
    {
        IRpcFilter[] through = filters ? [new RpcInlineFilter((context, next) => next(context))] : [];
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { CreateScope = static () => new Scope(), Filters = through },
            o => new RpcChannelOptions { Target = o.Target, Tls = o.Tls, Filters = through, DefaultTimeout = TimeSpan.FromSeconds(30) });
        var calls = new ValueTask<int>[Batch];
        var perCall = await MeasureAsync(async () =>
        {
            for (var i = 0; i < Batch; i++)
            {
                calls[i] = fixture.Client.AddAsync(i, 1);
            }

            for (var i = 0; i < Batch; i++)
            {
                // Assert.Equal would allocate about as much as the call.
                Assert.True(await calls[i] == i + 1);
            }
        });
        output.WriteLine($"{perCall:0} bytes per call");
        AssertOptimised(perCall, most);
    }

    [Fact]
    public async Task CallsPerConnection_ManyWaitersCancelled_NoneIsKept()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Limits = new RpcLimits { CallsPerConnection = 1 } });
        var running = fixture.Client.WaitAsync(1).AsTask();
        await Eventually.True(() => fixture.Service.Running == 1);
        await GiveUpAsync(100);
        var before = GC.GetTotalMemory(forceFullCollection: true);

        await GiveUpAsync(100_000);

        // Remembered, they would take at least 10 MB.
        await Eventually.True(() => GC.GetTotalMemory(forceFullCollection: true) - before < 5_000_000);
        Assert.False(running.IsCompleted);
        fixture.Service.Gate.SetResult(0);
        await Eventually.Soon(running);

        async Task GiveUpAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                using var source = new CancellationTokenSource();
                var waiting = fixture.Client.AddAsync(1, 2, source.Token);
                await source.CancelAsync();
                await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await waiting);
            }
        }
    }

    private static async Task<double> MeasureAsync(Func<Task> batch)
    {
        for (var i = 0; i < Batches; i++)
        {
            await batch();
        }

        var before = GC.GetTotalAllocatedBytes(precise: true);
        for (var i = 0; i < Batches; i++)
        {
            await batch();
        }

        return (GC.GetTotalAllocatedBytes(precise: true) - before) / (double)(Batch * Batches);
    }

    private static void AssertOptimised(double perCall, int most)
    {
#if DEBUG
        most *= 3;
#endif
        Assert.InRange(perCall, 0, most);
    }

    private sealed class Scope : IRpcServiceScope, IServiceProvider
    {
        public IServiceProvider Services => this;

        public object? GetService(Type serviceType) => null;

        public ValueTask DisposeAsync() => default;
    }
}
