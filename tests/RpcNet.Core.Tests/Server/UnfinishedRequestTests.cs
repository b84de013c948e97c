using Microsoft.Extensions.Time.Testing;
using RpcNet.Core.Tests.Support;
using RpcNet.Framing;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Core.Tests.Server;

/// <summary>Clients that begin requests and don't end them, and honest ones beside them.</summary>
public sealed class UnfinishedRequestTests
{
    private const int Message = 1 << 20;

    /// <summary>Between two steps of the clock, a test waits for an idle thread pool, which takes long while other tests use it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly RpcServerOptions Options = new()
    {
        Limits = new RpcLimits { MessageBytes = Message }, MaxArrivingBytes = 32 * Message,
    };

    [Fact]
    public async Task Requests_NeverEnded_TakeAnEighthOfTheMemoryForAConnection()
    {
        var log = new LogRecorder();
        await using var fixture = await RpcFixture.StartAsync(Options, loggers: log);
        await using var client = await RawClient.StartAsync(fixture);
        using var stop = new CancellationTokenSource();
        long taken = 0;
        var sending = Enumerable.Range(0, 250).Select(_ => SendWithoutEndAsync()).ToList();
        await Eventually.True(() => Interlocked.Read(ref taken) >= 4 * Message);
        await fixture.Network.WaitForIdleAsync();

        // Beside it, the streams have what the in-memory network buffers for each.
        Assert.InRange(fixture.Server.Arriving.ReservedBytes, 1, 4 * Message);
        await stop.CancelAsync();
        await Task.WhenAll(sending);

        // The end of the connection ends what arrives and what waits.
        await client.DisposeAsync();
        await Eventually.True(() => fixture.Server.Connections == 0 && fixture.Server.Arriving.ReservedBytes == 0);
        Assert.DoesNotContain(log.Entries, static e => e.EventId == 1107);

        async Task SendWithoutEndAsync()
        {
            var stream = await client.OpenAsync([2, .. RawClient.Frame(FrameType.Request, new byte[Message])[..16]], TransportStreamDirection.Bidirectional);
            try
            {
                for (var sent = 0; sent < Message - 16_384; sent += 16_384)
                {
                    await stream.WriteAsync(new byte[16_384], endStream: false, stop.Token);
                    Interlocked.Add(ref taken, 16_384);
                }
            }
            catch (OperationCanceledException)
            {
                // The server no longer reads.
            }
        }
    }

    /// <summary>Honest uploads that need twice the connection's memory wait for each other.</summary>
    [Fact]
    public async Task Requests_ManyLargeOnesAtOnce_AllGetThrough()
    {
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Limits = Options.Limits, MaxArrivingBytes = 32 * Message }, o => new() { Target = o.Target, Tls = o.Tls, Limits = Options.Limits });
        var calls = Enumerable.Range(0, 64).Select(_ => fixture.Client.ResizeAsync(new Payload(new byte[Message - 100]), 10).AsTask()).ToList();
        Assert.All(await Eventually.Soon(Task.WhenAll(calls)), static answer => Assert.Equal(10, answer.Data.Length));
        Assert.Equal(0, fixture.Server.Arriving.ReservedBytes);
    }

    /// <summary>A request that has begun and goes silent, and an item of a stream.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Message_ThatStopsArriving_IsRefusedAndLeavesNothing(bool isItem)
    {
        var time = new FakeTimeProvider();
        var log = new LogRecorder();
        await using var fixture = await RpcFixture.StartAsync(Options, time: time, loggers: log);
        await using var client = await RawClient.StartAsync(fixture);
        byte[] begun = isItem ? [.. Request("Sum"), .. RawClient.Frame(FrameType.Item, new byte[Message])] : RawClient.Frame(FrameType.Request, new byte[Message]);
        var stream = await client.OpenAsync([2, .. begun[..5000]], TransportStreamDirection.Bidirectional);

        var answer = new FrameReader(stream, 60_000, 1 << 20).ReadAsync(default).AsTask();
        await AdvanceAsync(fixture, time, () => answer.IsCompleted);

        var fault = (await answer)!.Value;
        Assert.Equal((FrameType.Fault, (uint)RpcStatusCode.ResourceExhausted), (fault.Header.Type, fault.Header.Argument));
        Assert.Equal(isItem ? FrameFlags.None : FrameFlags.NotExecuted, fault.Header.Flags);
        await Eventually.True(() => fixture.Server.Arriving.ReservedBytes == 0);
        Assert.Contains(log.Entries, static e => e.EventId == 1112);
    }

    [Fact]
    public async Task Request_ThatArrivesSlowly_IsServed()
    {
        var time = new FakeTimeProvider();
        await using var fixture = await RpcFixture.StartAsync(Options, time: time);
        await using var client = await RawClient.StartAsync(fixture);
        byte[] request = [.. Request("Echo", [0xDA, 0x4E, 0x20, .. new byte[20_000]])];
        var stream = await client.OpenAsync([2, .. request[..1000]], TransportStreamDirection.Bidirectional);

        // 50 bytes a second.
        for (var sent = 1000; sent < request.Length; sent += 50)
        {
            await stream.WriteAsync(request.AsMemory(sent, Math.Min(50, request.Length - sent)), endStream: false);
            await fixture.Network.WaitForIdleAsync();
            time.Advance(TimeSpan.FromSeconds(1));
        }

        var answer = await Eventually.Soon(new FrameReader(stream, 60_000, 1 << 20).ReadAsync(default));
        Assert.Equal(FrameType.Response, answer!.Value.Header.Type);
    }

    /// <summary>When other connections have their network's half, a request waits for 10 s and is then refused, so that its client can try elsewhere.</summary>
    [Fact]
    public async Task Request_OthersHaveTheMemory_IsRefusedInTime()
    {
        var time = new FakeTimeProvider();
        await using var fixture = await RpcFixture.StartAsync(new RpcServerOptions { Limits = Options.Limits, MaxArrivingBytes = 2 * Message }, time: time);
        await using var other = await RawClient.StartAsync(fixture);
        await using var client = await RawClient.StartAsync(fixture);
        var busy = await other.OpenAsync([2, .. RawClient.Frame(FrameType.Request, new byte[Message])[..5000]], TransportStreamDirection.Bidirectional);
        await Eventually.True(() => fixture.Server.Arriving.ReservedBytes > 0);
        var stream = await client.OpenAsync([2, .. RawClient.Frame(FrameType.Request, new byte[Message])[..5000]], TransportStreamDirection.Bidirectional);
        var answer = new FrameReader(stream, 60_000, 1 << 20).ReadAsync(default).AsTask();
        using var limit = new CancellationTokenSource(Patience);
        while (!answer.IsCompleted)
        {
            await busy.WriteAsync(new byte[1000], endStream: false, limit.Token);
            await fixture.Network.WaitForIdleAsync(limit.Token);
            time.Advance(TimeSpan.FromSeconds(1));
        }

        var fault = (await answer)!.Value;
        Assert.Equal((FrameFlags.NotExecuted | FrameFlags.SendLater, (uint)RpcStatusCode.ResourceExhausted), (fault.Header.Flags, fault.Header.Argument));
        Assert.True(fixture.Server.Arriving.ReservedBytes > 0);
    }

    [Fact]
    public async Task Connections_MoreThanHalfOfTheLimitFromOneAddress_AreRefused()
    {
        var log = new LogRecorder();
        await using var fixture = await RpcFixture.StartAsync(new RpcServerOptions { MaxConnections = 6 }, loggers: log);
        var clients = new List<RawClient>();
        for (var i = 0; i < 3; i++)
        {
            clients.Add(await RawClient.StartAsync(fixture));
        }

        await Eventually.True(() => fixture.Server.Connections == 3);
        await using (var refused = await RawClient.ConnectAsync(fixture))
        {
            Assert.Equal(RpcErrorCode.LimitExceeded, await refused.ClosedAsync());
        }

        Assert.Contains("half of the limit", Assert.Single(log.Entries, static e => e.EventId == 1113).Text, StringComparison.Ordinal);
        await clients[0].DisposeAsync();
        await Eventually.True(() => fixture.Server.Connections == 2);
        Assert.Equal(3, await Eventually.Soon(fixture.Client.AddAsync(1, 2)));
        foreach (var client in clients)
        {
            await client.DisposeAsync();
        }
    }

    private static byte[] Request(string method, byte[]? payload = null) => RawClient.Frame(
        FrameType.Request, payload, extension: RawClient.Extension(new FrameExtension { Method = $"tests.v1.Probe/{method}" }));

    private static async Task AdvanceAsync(RpcFixture fixture, FakeTimeProvider time, Func<bool> until)
    {
        using var limit = new CancellationTokenSource(Patience);
        while (!until())
        {
            await fixture.Network.WaitForIdleAsync(limit.Token);
            time.Advance(TimeSpan.FromSeconds(1));
        }
    }
}
