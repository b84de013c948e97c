using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Only a handler's work needs a slot: neither a slow reader nor an invalid call does.</summary>
public sealed class SlotUseTests : TargetTests
{
    private readonly Desk _desk = new();

    [Theory]
    [MemberData(nameof(All))]
    public async Task StreamResults_ThatNobodyReads_HoldNoSlot(TargetKind kind)
    {
        await using var d = await _desk.StartAsync(1);
        var client = d.Channel(kind).CreateClient<IPapers>();

        var calls = d.Cluster.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 6).Select(_ => client.PrintAsync(new Order(1)))));
        await d.AdvanceAsync(7);

        Assert.True(calls.IsCompletedSuccessfully, $"{calls.Exception}");
        await d.RunAsync(() => Task.WhenAll(calls.Result.Select(async result =>
        {
            await result.ReadExactlyAsync(new byte[100_000]);
            await result.DisposeAsync();
            return true;
        })));

        // No slot was freed twice.
        await d.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 3).Select(_ => client.PrintAsync(new Order(1)))));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task InvalidCall_WhileAllSlotsAreInUse_FailsAtOnce(TargetKind kind)
    {
        var seen = new ConcurrentQueue<Order>();
        await using var d = await _desk.StartAsync(1, rpc => rpc.AddValidation().AddFilter((context, next) =>
        {
            seen.Enqueue((Order)context.Request!);
            return next(context);
        }));
        var client = d.Channel(kind).CreateClient<IPapers>();
        var large = new byte[100_000];
        List<Task> valid = [];

        // The first invalid calls find no line at their client, and the later ones do.
        foreach (var order in (Order[])[new(20), new(1), new(1, Logo: large)])
        {
            valid.Add(d.Cluster.RunAsync(() => client.StampAsync(order)));
            await d.AdvanceAsync(0.5);
            Order[] invalid = [new(0), new(1, Copies: 3), new(0, Logo: large), new(1, Font: null!)];
            var calls = invalid.Select(o => d.Cluster.RunAsync(() => client.StampAsync(o))).ToList();
            await d.AdvanceAsync(0.5);
            Assert.All(calls, static call => Assert.True(
                call.Exception?.InnerException is RpcFaultException { Status: RpcStatusCode.InvalidArgument, MayHaveExecuted: false }));
        }

        await d.AdvanceAsync(21);
        Assert.All(valid, static call => Assert.True(call.IsCompletedSuccessfully));
        Assert.Equal(3, _desk.Starts.Count);
        Assert.Equal(3 + 9, seen.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rule_ThatNeedsAService_RunsEarlyOnlyWithoutFilters(bool hasFilter)
    {
        await using var d = await _desk.StartAsync(
            1, rpc => _ = hasFilter ? rpc.AddValidation().AddFilter(static (call, next) => next(call)) : rpc.AddValidation());
        var client = d.Channel(TargetKind.Cluster).CreateClient<IPapers>();
        _ = d.Cluster.RunAsync(() => client.StampAsync(new Order(20)));
        await d.AdvanceAsync(0.5);

        var call = d.Cluster.RunAsync(() => client.StampAsync(new Order(1, "gothic")));
        await d.AdvanceAsync(0.5);

        Assert.NotEqual(hasFilter, call.IsCompleted);
        Assert.Equal(RpcStatusCode.InvalidArgument, (await d.FaultAsync(() => call)).Status);
    }

    [Fact]
    public async Task StreamResults_WhileMemoryIsTight_KeepTheirSlot()
    {
        await using var d = await _desk.StartAsync(
            1, static rpc => rpc.Services.Configure<RpcNetOptions>(static o => o.MemoryBudgetBytes = 100 << 20));
        var budget = d.Workers[0].Get<RpcNet.Server.RpcServer>().Options.Memory;
        var client = d.Channel(TargetKind.Address).CreateClient<IPapers>();
        budget.Add(60 << 20);
        var first = await d.RunAsync(() => client.PrintAsync(new Order(1)));

        var second = d.Cluster.RunAsync(() => client.PrintAsync(new Order(1)));
        await d.AdvanceAsync(5);
        Assert.False(second.IsCompleted);

        first.Dispose();
        (await d.FinishAsync(second)).Dispose();
        budget.Add(-(60 << 20));
    }

    [Fact]
    public async Task UnreadableCall_BehindALine_FailsAtOnce()
    {
        await using var d = await _desk.StartAsync(1);
        var client = d.Channel(TargetKind.Cluster).CreateClient<IPapers>();
        _ = d.Cluster.RunAsync(() => Task.WhenAll(client.StampAsync(new Order(20)), client.StampAsync(new Order(20))));
        await d.AdvanceAsync(0.5);

        var call = d.Cluster.RunAsync(() => client.StampAsync(new Order(1, Font: null!)));
        await d.AdvanceAsync(0.5);

        Assert.True(call.Exception?.InnerException is RpcFaultException { Status: RpcStatusCode.InvalidArgument });
    }

    [Fact]
    public async Task InvalidCall_ThatAFilterRepairs_WaitsForItsSlot()
    {
        var filtered = 0;
        await using var d = await _desk.StartAsync(1, rpc => rpc.AddValidation().AddFilter((context, next) =>
        {
            Interlocked.Increment(ref filtered);
            context.Request = (Order)context.Request! with { Seconds = 2 };
            return next(context);
        }));
        var client = d.Channel(TargetKind.Cluster).CreateClient<IPapers>();

        var calls = d.Cluster.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 5).Select(_ => client.StampAsync(new Order(0)))));
        await d.AdvanceAsync(0.5);
        var late = d.Cluster.RunAsync(() => client.WithTimeout(TimeSpan.FromSeconds(1)).StampAsync(new Order(0)));
        await d.AdvanceAsync(11);

        Assert.True(calls.IsCompletedSuccessfully, $"{calls.Exception}");
        Assert.Equal(RpcStatusCode.DeadlineExceeded, (await d.FaultAsync(() => late)).Status);
        Assert.Equal((6, 5), (filtered, _desk.Starts.Count));
    }
}
