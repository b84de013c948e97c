using System.Threading.Channels;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Memory;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    private const int Budget = 2 << 20;

    private const long Everything = 1L << 40;

    /// <summary>What two idle connections count as, at most.</summary>
    private const int IdleMemory = 64 << 10;

    public static TheoryData<Transfer> Transfers { get; } = new(Enum.GetValues<Transfer>());

    private Depot Depot { get; } = new();

    [Theory(Timeout = Limit)]
    [Turn(66)]
    [MemberData(nameof(Transfers))]
    public async Task Memory_FullOfStalledCalls_LetsANewOneWaitUntilTheyFinish(Transfer kind)
    {
        var budget = CreateBudget(isHeapFull: false);
        var client = await StallHeavyCallerAsync(budget);
        var waiting = Depot.TransferAsync(client, kind);
        await Task.Delay(200);

        Assert.Equal((1, false), (Depot.Started, waiting.IsCompleted));
        Assert.Equal(1, await client.PingAsync());
        budget.Add(-2 * Budget);
        Depot.Resume();

        Assert.True(await waiting);
        Assert.Equal(2, Depot.Started);
        await Eventually.True(() => budget.Used <= IdleMemory && budget.Windows == 0);

        async Task<IDepot> StallHeavyCallerAsync(MemoryBudget full)
        {
            await ServeAsync(new RpcServerOptions { Memory = full });
            var heavy = Connect().CreateClient<IDepot>();
            Depot.MayStallItems = () => Depot.Stalled > 0 || full.Used > IdleMemory;
            _ = Depot.TransferAsync(heavy, kind);
            await Eventually.True(() => Depot.Stalled == 1 && full.Used > IdleMemory);
            full.Add(2 * Budget);
            return heavy;
        }
    }

    [Fact(Timeout = Limit)]
    [Turn(67)]
    public async Task Memory_Full_LetsAnUploadWithALargeRequestWait()
    {
        var budget = CreateBudget(isHeapFull: false);
        budget.Add(2 * Budget);
        await ServeAsync(new RpcServerOptions { Memory = budget });
        var call = Connect().CreateClient<IDepot>().CountAsync(Depot.Data[..200_000], new MemoryStream(new byte[7])).AsTask();
        await Task.Delay(200);

        Assert.False(call.IsCompleted);
        budget.Add(-2 * Budget);

        Assert.Equal(200_007, await call);
    }

    [Fact(Timeout = Limit)]
    [Turn(68)]
    public async Task Memory_FullOfHandlersThatCallTheirOwnServer_DoesNotHang()
    {
        var budget = CreateBudget(isHeapFull: false);
        await ServeAsync(new RpcServerOptions { Memory = budget });
        Depot.Self = Connect().CreateClient<IDepot>();
        var call = Connect().CreateClient<IDepot>().PassOnAsync(Depot.Data[..200_000]).AsTask();
        await Eventually.True(() => Depot.Stalled == 1);

        budget.Add(2 * Budget);
        Depot.Resume();

        Assert.Equal(RpcStatusCode.ResourceExhausted, await call);
    }

    [Fact(Timeout = Limit)]
    [Turn(69)]
    public async Task Memory_FullUntilTheDeadline_FailsAsNotRun()
    {
        var budget = CreateBudget(isHeapFull: false);
        budget.Add(2 * Budget);
        await ServeAsync(new RpcServerOptions { Memory = budget });
        var client = Connect().CreateClient<IDepot>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(3) });

        var fault = await FaultAsync(() => Depot.TransferAsync(client, Transfer.Request));

        Assert.Equal((RpcStatusCode.ResourceExhausted, false, 0), (fault.Status, fault.MayHaveExecuted, Depot.Started));
    }

    [Fact(Timeout = Limit)]
    [Turn(70)]
    public async Task Memory_AboutToRunOut_ServesACallerThatHoldsLittleInEachKindOfCall()
    {
        var budget = CreateBudget(isHeapFull: true);
        await ServeAsync(new RpcServerOptions { Memory = budget });
        var heavy = Connect().CreateClient<IDepot>();
        var stalled = Depot.TransferAsync(heavy, Transfer.Request);
        await Eventually.True(() => Depot.Stalled == 1);
        budget.Add(Everything);
        var light = Connect().CreateClient<IDepot>();
        var data = Depot.Data[..5000];

        Assert.Equal(data, await light.EchoAsync(data));
        Assert.Equal([data], await light.EchoItemsAsync(AsyncEnumerable.Repeat(data, 1)).ToListAsync());
        var sameMethod = light.PutAsync(data, CancellationToken.None);
        await Eventually.True(() => Depot.Stalled == 2);

        Depot.Resume();
        Assert.Equal((true, false), (await stalled, await sameMethod));
    }

    [Theory(Timeout = Limit)]
    [Turn(71)]
    [InlineData(12_000)]
    [InlineData(40_000)]
    [InlineData(200_000)]
    public async Task Memory_OfAQuietConnectionAndStream_IsGivenBack(int bytes)
    {
        var budget = MemoryBudget.Create(1L << 30);
        await ServeAsync(new RpcServerOptions { Memory = budget });
        var client = Connect(memory: budget).CreateClient<IDepot>();
        var data = Depot.Data[..bytes];
        var input = Channel.CreateUnbounded<byte[]>();
        input.Writer.TryWrite(data);

        await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => client.EchoAsync(data).AsTask()));
        await using var stream = client.EchoItemsAsync(input.Reader.ReadAllAsync()).GetAsyncEnumerator();
        Assert.True(await stream.MoveNextAsync());
        var next = stream.MoveNextAsync();

        await Eventually.True(() => budget.Used <= 32 << 10);
        input.Writer.Complete();
        Assert.False(await next);
    }

    [Theory(Timeout = Limit)]
    [Turn(72)]
    [MemberData(nameof(Transfers))]
    public async Task Memory_OfStalledCalls_ComesBackWhenTheirConnectionEnds(Transfer kind)
    {
        var ofServer = CreateBudget(isHeapFull: false);
        var ofClient = CreateBudget(isHeapFull: false);
        await ServeAsync(new RpcServerOptions { Memory = ofServer });
        var channel = Connect(memory: ofClient);
        Depot.MayStallItems = () => ofServer.Used > IdleMemory;
        var call = Depot.TransferAsync(channel.CreateClient<IDepot>(), kind);
        await Eventually.True(() => Depot.Stalled == 1 && ofServer.Used > IdleMemory);

        await Listener.DisposeAsync();

        await Eventually.True(() => (ofServer.Used, ofServer.Windows, ofClient.Used, ofClient.Windows) == (0, 0, 0, 0));
        Depot.Resume();
        await Assert.ThrowsAsync<RpcFaultException>(() => call);
    }

    [Theory(Timeout = Limit)]
    [Turn(73)]
    [InlineData(Transfer.InputItems, true)]
    [InlineData(Transfer.InputStream, true)]
    [InlineData(Transfer.OutputItems, false)]
    [InlineData(Transfer.OutputStream, false)]
    public async Task Memory_AboutToRunOut_EndsTheCallThatNeedsMoreAndKeepsTheConnection(Transfer kind, bool isAtServer)
    {
        var budget = CreateBudget(isHeapFull: true);
        budget.Add(Budget / 2);
        await ServeAsync(new RpcServerOptions { Memory = isAtServer ? budget : MemoryBudget.Process });
        var client = Connect(memory: isAtServer ? null : budget).CreateClient<IDepot>();
        var call = Depot.TransferAsync(client, kind);
        await Eventually.True(() => Depot.Stalled == 1);

        budget.Add(Everything);
        Depot.Resume();

        var fault = await FaultAsync(() => call);
        Assert.Equal((RpcStatusCode.ResourceExhausted, true), (fault.Status, fault.MayHaveExecuted));
        Assert.Equal(1, await client.PingAsync());
    }

    [Theory(Timeout = Limit)]
    [Turn(74)]
    [MemberData(nameof(Transfers))]
    public async Task Memory_OfTheClientFull_DoesNotStopItsOwnCalls(Transfer kind)
    {
        var budget = CreateBudget(isHeapFull: false);
        budget.Add(2 * Budget);
        await ServeAsync();
        var client = Connect(memory: budget).CreateClient<IDepot>();

        var calls = Enumerable.Range(0, 3).Select(_ => Depot.TransferAsync(client, kind)).ToList();

        await Eventually.True(() => Depot.Stalled == calls.Count);
        Depot.Resume();
        Assert.All(await Task.WhenAll(calls), Assert.True);
    }

    private static MemoryBudget CreateBudget(bool isHeapFull) => new(Budget, new HeapRoom(Everything, () => isHeapFull ? Everything / 4 * 3 : 0));
}
