using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    [Fact(Timeout = Limit)]
    [Turn(57)]
    public Task Unary_ManyLargeMessagesAtOnce_AllArrive() => SendLargeMessagesAtOnceAsync(60);

    [Fact(Timeout = Limit)]
    [Turn(58)]
    public async Task Unary_ThousandsAtOnceOnOneChannel_AllAreAnswered()
    {
        await ServeAsync();
        var channel = Connect();
        var client = channel.CreateClient<IExchange>();
        var answers = await Task.WhenAll(Enumerable.Range(0, 5000).Select(i => client.AskAsync(new Message([], $"{i}")).AsTask()));
        Assert.Equal(Enumerable.Range(0, 5000).Select(static i => $"{i}"), answers.Select(static a => a.Text));
        await NothingInFlightAsync(channel);
        Assert.Equal(1, Server.Connections);
    }

    /// <summary>Calls beyond what the server allows at once wait for their turn.</summary>
    [Theory(Timeout = Limit)]
    [Turn(59)]
    [MemberData(nameof(Kinds))]
    public async Task Calls_MoreThanTheServerAllowsAtOnce_Wait(RpcMethodKind kind)
    {
        Exchange.OnCall = static async (_, _) => await Task.Yield();
        var client = await StartAsync(new RpcServerOptions { Limits = new RpcLimits { CallsPerConnection = 10 } });
        var answers = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => client.CallAsync(kind, new Message([]))));
        Assert.All(answers, static a => Assert.Single(a));
    }

    /// <summary>The channel opens another connection, as grpc-dotnet does with EnableMultipleHttp2Connections.</summary>
    [Fact(Timeout = Limit)]
    [Turn(111)]
    public async Task Streams_MoreThanAConnectionTakes_DontBlockOtherCalls()
    {
        const int Subscriptions = 1030;
        var client = await StartAsync();
        var end = new TaskCompletionSource();
        Exchange.OnCall = (_, token) => new(end.Task.WaitAsync(token));
        var subscriptions = Task.WhenAll(Enumerable.Range(0, Subscriptions).Select(_ => client.CallAsync(RpcMethodKind.ServerStreaming, new([]))));
        await Eventually.True(() => Exchange.Running == Subscriptions);
        Exchange.OnCall = null;

        var large = OfSize(100_000);
        Exchange.Ask = (_, _) => new(large);
        foreach (var kind in Enum.GetValues<RpcMethodKind>())
        {
            Assert.Single(await client.CallAsync(kind, new Message([])));
            Assert.Single(await client.CallAsync(kind, large));
        }

        end.SetResult();
        await subscriptions;
        await NothingInFlightAsync();
    }

    /// <summary>Each caller reads a stream of 4 MB and makes a call for each item, which ordinary code does: nothing may wait for itself.</summary>
    [Fact(Timeout = Limit)]
    [Turn(60)]
    public async Task Streams_ReadWhileOtherCallsAreMade_DontBlockThem()
    {
        var item = OfSize(100_000);
        Exchange.Download = (_, _) => Enumerable.Repeat(item, 40).ToAsyncEnumerable();
        var client = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async _ =>
        {
            await foreach (var received in client.DownloadAsync(new Message([])))
            {
                await client.AskAsync(new Message([]));
            }
        }));
        await NothingInFlightAsync();
    }

    [Fact(Timeout = Limit)]
    [Turn(61)]
    public async Task Streams_ManyAtOnceOnOneChannel_DontDisturbEachOther()
    {
        var client = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async stream =>
        {
            var sent = Enumerable.Range(0, 50).Select(i => new Message([], $"{stream} {i}")).ToList();
            var answers = await client.ConverseAsync(sent.ToAsyncEnumerable()).ToListAsync();
            Assert.Equal(sent.Select(static m => m.Text), answers.Select(static m => m.Text));
        }));
        await NothingInFlightAsync();
    }

    /// <summary>Code that isn't async at all holds up its own call alone.</summary>
    [Theory(Timeout = Limit)]
    [Turn(62)]
    [MemberData(nameof(Kinds))]
    public async Task Handler_BlocksItsThread_OtherCallsGoOn(RpcMethodKind kind)
    {
        using var gate = new ManualResetEventSlim();
        var first = 1;
        Exchange.OnCall = (_, _) =>
        {
            if (Interlocked.Exchange(ref first, 0) == 1)
            {
                gate.Wait();
            }

            return default;
        };
        var client = await StartAsync();
        var blocked = client.CallAsync(kind, new Message([]));
        try
        {
            await Eventually.True(() => Volatile.Read(ref first) == 0);
            foreach (var other in Enum.GetValues<RpcMethodKind>())
            {
                Assert.Single(await client.CallAsync(other, new Message([])));
            }
        }
        finally
        {
            gate.Set();
        }

        Assert.Single(await blocked);
    }

    [Fact(Timeout = Limit)]
    [Turn(63)]
    public Task Soak_OneChannel_EveryCallIsAnswered() => CallOnOneChannelAsync(20);

    [Fact(Timeout = Limit)]
    [Turn(64)]
    public Task Soak_AChannelForEachCall_LeavesNothingOpen() => CallOnNewChannelsAsync(10);

    [Theory(Timeout = 30 * Limit)]
    [Turn(65)]
    [NightlyIn(
        typeof(Matrix.InMemoryByAddress),
        typeof(Matrix.Ngtcp2ByAddress),
        typeof(Matrix.TcpByAddress),
        typeof(Matrix.SystemNetQuicByAddress),
        typeof(WebSocketCalls.Http1))]
    [InlineData("at once")]
    [InlineData("one channel")]
    [InlineData("new channels")]
    public Task Soak_AtFullLength_EveryCallIsAnswered(string calls) => calls switch
    {
        "at once" => SendLargeMessagesAtOnceAsync(1000),
        "one channel" => CallOnOneChannelAsync(20_000),
        _ => CallOnNewChannelsAsync(3000),
    };

    private async Task SendLargeMessagesAtOnceAsync(int calls)
    {
        var client = await StartAsync();
        var request = OfSize(271_828);
        var answers = await Task.WhenAll(Enumerable.Range(0, calls).Select(_ => client.AskAsync(request).AsTask()));
        Assert.All(answers, a => Assert.Equal(request.Body, a.Body));
    }

    /// <summary>gRPC's rpc_soak: one channel, one large call after the other.</summary>
    private async Task CallOnOneChannelAsync(int calls)
    {
        var client = await StartAsync();
        var request = OfSize(271_828);
        for (var i = 0; i < calls; i++)
        {
            Assert.Equal(271_828, (await client.AskAsync(request)).Body.Length);
        }

        Assert.Equal(1, Server.Connections);
    }

    /// <summary>gRPC's channel_soak: a new channel for each call.</summary>
    private async Task CallOnNewChannelsAsync(int calls)
    {
        await ServeAsync();
        for (var i = 0; i < calls; i++)
        {
            await using var channel = Connect();
            Assert.Equal(1000, (await channel.CreateClient<IExchange>().AskAsync(OfSize(1000))).Body.Length);
        }

        await Eventually.True(() => Server.Connections == 0);
    }
}
