using System.Collections.Concurrent;
using RpcNet.Core.Tests.Support;
using RpcNet.Framing;
using RpcNet.Queues;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Core.Tests.Queues;

/// <summary>Waits for slots on real threads, and with clients that write the frames themselves.</summary>
public sealed class SlotProtocolTests
{
    private static readonly RpcUnaryMethod<int, int> Run = new("tests", "Run", RpcMarshaller.Value<int>(), RpcMarshaller.Value<int>());

    private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<int> _runs = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_OfWhichSomeAreCancelled_RunAtMostOnceAndLeaveNothing(bool hasFilter)
    {
        await using var rpc = await StartAsync();
        IRpcFilter[] filters = hasFilter ? [new RpcInlineFilter(static (call, next) => next(call))] : [];
        var channel = rpc.CreateChannel(o => new() { Target = o.Target, Tls = o.Tls, Connections = 2, Filters = filters });
        using var left = new CancellationTokenSource();
        var calls = Enumerable.Range(0, 300)
            .Select(i => channel.InvokeUnaryAsync(Run, i, null, i % 3 == 0 ? left.Token : default).AsTask()).ToList();
        await Eventually.True(() => Waiting(rpc) == calls.Count - 1);

        _open.SetResult();
        await left.CancelAsync();

        var kept = Enumerable.Range(0, calls.Count).Where(static i => i % 3 != 0).ToList();
        Assert.Equal(kept, await Eventually.Soon(Task.WhenAll(kept.Select(i => calls[i]))));
        await Eventually.True(() => rpc.Server.Services.Methods.All(static m => m.Load is { InFlight: 0, Waiting: 0 }));
        Assert.Distinct(_runs);
    }

    [Fact]
    public async Task Calls_ThatWaitAtTheServer_LeaveMaxConcurrentCallsToOtherMethods()
    {
        await using var rpc = await StartAsync(new RpcServerOptions { MaxConcurrentCalls = 2 });
        await using var client = await RawClient.StartAsync(rpc);
        for (var waiting = 0; waiting < 4; waiting++)
        {
            await SendAsync(client, slot: null);
            await Eventually.True(() => _runs.Count == 1 && Waiting(rpc) == waiting);
        }

        await rpc.Client.CountCallsAsync();

        _open.SetResult();
        await Eventually.True(() => _runs.Count == 4);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(1L << 32)]
    public async Task Ask_AtAFreeSlot_GetsAnOfferThatExpires(long mode)
    {
        await using var rpc = await StartAsync();
        await using var client = await RawClient.StartAsync(rpc);
        _open.SetResult();

        Assert.True((await AskAsync(client, mode)).Offer < 0);

        await Eventually.Soon(rpc.Channel.InvokeUnaryAsync(Run, 7, null, default));
        Assert.Equal([7], _runs);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("c1", RpcStatusCode.InvalidArgument)]
    [InlineData("ddffffffff", RpcStatusCode.InvalidArgument)]
    [InlineData("9263ff", null)]
    public async Task Watch_WithExtremeOrMalformedItems_LeavesNothingBehind(string item, RpcStatusCode? status)
    {
        await using var rpc = await StartAsync();
        await using var client = await RawClient.StartAsync(rpc);
        _open.SetResult();
        var ticket = await AskAsync(client, mode: 1);
        var watch = new RpcStreamingMethod<long, ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(
            "rpcnet.Slots", "Watch", RpcMethodKind.Bidirectional, RpcMarshaller.Value<long>(), RpcMarshaller.Raw, RpcMarshaller.Raw);
        string[] items = [$"980101d3{ticket.Id:x16}{string.Concat(Enumerable.Repeat($"d3{long.MaxValue:x16}", 5))}", item];
        var input = items.Where(static i => i != "").Select(static i => (ReadOnlyMemory<byte>)Convert.FromHexString(i));

        var error = await Record.ExceptionAsync(
            () => rpc.Channel.InvokeStreaming(watch, ticket.Id, input.ToAsyncEnumerable(), null, default).ToListAsync().AsTask());

        Assert.Equal((status, 0), (((RpcFaultException?)error)?.Status, Waiting(rpc)));
        Assert.Equal(7, await Eventually.Soon(rpc.Channel.InvokeUnaryAsync(Run, 7, null, default)));
    }

    private static int Waiting(RpcFixture rpc) => rpc.Server.Services.Methods.Sum(static m => m.Load.Waiting);

    private static Task<ITransportStream> SendAsync(RawClient client, long[]? slot)
    {
        var extension = RawClient.Extension(new() { Method = Run.FullName, Slot = slot });
        var request = RawClient.Frame(FrameType.Request, [1], extension: extension, flags: FrameFlags.EndOfInput);
        return client.OpenAsync([(byte)StreamType.Call, .. request], TransportStreamDirection.Bidirectional);
    }

    private static async Task<SlotTicket> AskAsync(RawClient client, long mode)
    {
        using var reader = new FrameReader(await SendAsync(client, [mode, long.MaxValue]), 1000, 1000);
        var frame = (await Eventually.Soon(reader.ReadAsync(default)))!.Value;
        var answer = FrameExtension.Read(frame.Extension);
        return SlotTicket.Read(answer.Ticket, answer.Slot);
    }

    private Task<RpcFixture> StartAsync(RpcServerOptions? options = null) => RpcFixture.StartAsync(
        options,
        services: map => map.MapUnary<int, int>(Run.FullName, [RpcConcurrencyLimit(1)] async (id, _, _) =>
        {
            _runs.Enqueue(id);
            await _open.Task;
            return id;
        }));
}
