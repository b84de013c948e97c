using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Memory;

namespace RpcNet.Core.Tests.Memory;

public sealed class MemoryGateTests
{
    private const int MiB = 1 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly MethodMemory _method = new();
    private readonly MemoryBudget _budget;
    private readonly MemoryAccount _caller;
    private readonly MemoryGate _gate;
    private long _heap;

    public MemoryGateTests()
    {
        _budget = new MemoryBudget(48 * MiB, heapLimit: 192 * MiB, () => _heap);
        _caller = new MemoryAccount(_budget);
        _gate = new MemoryGate(_time, NullLogger.Instance);
    }

    [Fact]
    public void Call_AtTheBudget_IsRefusedOnlyIfItsCallerAndItsMethodAreHeavy()
    {
        Open(47 * MiB);
        Assert.Null(_gate.FindRefusal(Open()));

        Open(2 * MiB);

        Assert.False(_gate.FindRefusal(Open())!.MayHaveExecuted);
        Assert.Null(_gate.FindRefusal(Open(method: new())));
        Assert.Null(_gate.FindRefusal(Open(4 * MiB, caller: new(_budget))));
    }

    [Fact]
    public void Calls_OfManyLightCallers_StopAtTheReserve()
    {
        var admitted = Enumerable.Range(0, 1000).TakeWhile(_ => _gate.FindRefusal(Open(MiB, caller: new(_budget))) is null).Count();

        Assert.Equal(60, admitted);
        Assert.Null(_gate.FindRefusal(Open(method: new())));
    }

    [Fact]
    public void Call_LargerThanTheBudget_RunsAlone()
    {
        _heap = 150 * MiB;
        var call = Open(100 * MiB);

        Assert.Null(_gate.FindRefusal(call));
        call.ThrowIfExhausted();
    }

    [Theory]
    [InlineData(71, 190, false)]
    [InlineData(500, 71, false)]
    [InlineData(73, 72, true)]
    public void RunningCall_FailsOnlyIfTheCountAndTheHeapAgree(int counted, int heap, bool fails)
    {
        Open(counted * MiB);
        _heap = heap * MiB;

        Assert.Equal(fails, Record.Exception(Open().ThrowIfExhausted) is MemoryExhaustedException);
        Open(method: new()).ThrowIfExhausted();
    }

    [Fact]
    public async Task Streams_ThatStayQuiet_StartInGroupsAndAreNeverRefused()
    {
        var entries = Enumerable.Range(0, 2000).Select(_ => EnterAsync(Open(), isStream: true)).ToList();
        Assert.InRange(entries.Count(static e => e.IsCompleted), 150, 260);

        _time.Advance(TimeSpan.FromSeconds(3));

        Assert.All(await Eventually.Soon(Task.WhenAll(entries)), Assert.Null);
    }

    [Fact]
    public void Streams_WithSmallItems_DoNotWait()
    {
        for (var i = 0; i < 2000; i++)
        {
            var call = Open();
            Assert.True(EnterAsync(call, isStream: true).IsCompleted);
            call.OnItem("token");
        }
    }

    [Theory]
    [InlineData(true, 23)]
    [InlineData(false, 100)]
    public async Task UnaryCalls_AfterALargeResponse_StartInGroupsAndAreRefusedOnlyAfterAnother(bool isNextLarge, int admitted)
    {
        using (var first = Open())
        {
            await EnterAsync(first, isStream: false);
            first.Add(4 * MiB);
        }

        var calls = Enumerable.Range(0, 100).Select(_ => Open()).ToList();
        var entries = calls.ConvertAll(c => EnterAsync(c, isStream: false));
        Assert.Equal(12, entries.Count(static e => e.IsCompleted));
        calls[1].Add(isNextLarge ? 4 * MiB : 0);
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(admitted, (await Eventually.Soon(Task.WhenAll(entries))).Count(static refusal => refusal is null));

        calls[0].Dispose();

        Assert.All(Enumerable.Range(0, 1000), _ => Assert.True(EnterAsync(Open(), isStream: false).IsCompleted));
    }

    [Fact]
    public void Counters_ClosedWhileOthersChangeThem_GiveEverythingBack()
    {
        var calls = Enumerable.Range(0, 200).Select(_ => Open()).ToList();

        Parallel.For(0, 4, seed =>
        {
            var random = new Random(seed);
            foreach (var call in calls)
            {
                call.Add(random.Next(MiB));
                call.Dispose();
                call.Add(-random.Next(MiB));
            }
        });

        Assert.Equal((0, 0, 0), (_budget.Used, _caller.Bytes, _method.Bytes));
    }

    private Task<RpcFaultException?> EnterAsync(CallMemory call, bool isStream) =>
        _gate.EnterAsync(call, isStream, CancellationToken.None).AsTask();

    private CallMemory Open(long bytes = CallMemory.LaneCallBytes, MemoryAccount? caller = null, MethodMemory? method = null)
    {
        var call = new CallMemory().Open(caller ?? _caller);
        call.Add(bytes);
        call.SetMethod(method ?? _method);
        return call;
    }
}
