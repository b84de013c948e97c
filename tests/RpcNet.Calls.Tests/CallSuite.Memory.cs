using RpcNet.Calls.Tests.Support;
using RpcNet.Memory;
using RpcNet.Server;

namespace RpcNet.Calls.Tests;

public abstract partial class CallSuite
{
    private const int Budget = 2 << 20;

    /// <summary>What two idle connections count as, at most.</summary>
    private const int IdleMemory = 64 << 10;

    public static TheoryData<Transfer> Transfers { get; } = new(Enum.GetValues<Transfer>());

    private Depot Depot { get; } = new();

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Transfers))]
    public async Task Memory_FullOfStalledCalls_RefusesNewOnesAndLetsTheOthersFinish(Transfer kind)
    {
        var budget = CreateBudget(isHeapFull: false);
        await ServeAsync(new RpcServerOptions { Memory = budget });
        var client = Connect().CreateClient<IDepot>();

        var (running, refusal) = await FillAsync(client, kind, CancellationToken.None);

        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (refusal.Status, refusal.MayHaveExecuted));
        Assert.Equal(running.Count, Depot.Started);
        Assert.Equal(1, await client.PingAsync());
        Depot.Resume();
        Assert.All(await Task.WhenAll(running), Assert.True);
        await Eventually.True(() => budget.Used <= IdleMemory && budget.Windows == 0);
        Assert.True(await Depot.TransferAsync(client, kind));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Transfers))]
    public async Task Memory_OfStalledCalls_ComesBackWhenTheirConnectionEnds(Transfer kind)
    {
        var ofServer = CreateBudget(isHeapFull: false);
        var ofClient = CreateBudget(isHeapFull: false);
        await ServeAsync(new RpcServerOptions { Memory = ofServer });
        var channel = Connect(memory: ofClient);
        var call = Depot.TransferAsync(channel.CreateClient<IDepot>(), kind);
        await Eventually.True(() => Depot.Stalled == 1 && ofServer.Used > IdleMemory);

        await Listener.DisposeAsync();

        await Eventually.True(() => (ofServer.Used, ofServer.Windows, ofClient.Used, ofClient.Windows) == (0, 0, 0, 0));
        Depot.Resume();
        await Assert.ThrowsAsync<RpcFaultException>(() => call);
    }

    [Theory(Timeout = Limit)]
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

        budget.Add(2 * Budget);
        Depot.Resume();

        var fault = await FaultAsync(() => call);
        Assert.Equal((RpcStatusCode.ResourceExhausted, true), (fault.Status, fault.MayHaveExecuted));
        Assert.Equal(1, await client.PingAsync());
    }

    [Theory(Timeout = Limit)]
    [InlineData(Transfer.Request)]
    [InlineData(Transfer.OutputItems)]
    public async Task Memory_OfTheClientFull_RefusesLargeCallsUntilOthersAreCancelled(Transfer kind)
    {
        var budget = CreateBudget(isHeapFull: false);
        await ServeAsync();
        var client = Connect(memory: budget).CreateClient<IDepot>();
        using var cancellation = new CancellationTokenSource();

        var (running, refusal) = await FillAsync(client, kind, cancellation.Token);

        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (refusal.Status, refusal.MayHaveExecuted));
        Assert.Contains("client's memory budget", refusal.Message);
        Assert.Equal(1, await client.PingAsync());
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(running));
        await Eventually.True(() => budget.Used <= IdleMemory);
    }

    private static MemoryBudget CreateBudget(bool isHeapFull) => new(Budget, heapLimit: 1L << 40, () => isHeapFull ? 1L << 40 : 0);

    /// <summary>Starts one transfer after the other, until one fails. Each holds at least 64 KiB.</summary>
    private async Task<(List<Task<bool>> Running, RpcFaultException Refusal)> FillAsync(
        IDepot client, Transfer kind, CancellationToken token)
    {
        List<Task<bool>> running = [];
        while (true)
        {
            Assert.InRange(running.Count, 0, Budget / (64 << 10));
            var call = Depot.TransferAsync(client, kind, token);
            await Eventually.True(() => call.IsCompleted || Depot.Stalled > running.Count);
            if (call.IsCompleted)
            {
                Assert.NotEmpty(running);
                return (running, await FaultAsync(() => call));
            }

            running.Add(call);
        }
    }
}
