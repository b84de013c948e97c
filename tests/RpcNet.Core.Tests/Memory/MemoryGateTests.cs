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
        _budget = new MemoryBudget(48 * MiB, new HeapRoom(192 * MiB, () => _heap));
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
        Assert.Null(_gate.FindRefusal(Open(MiB / 2, caller: new(_budget))));
    }

    [Fact]
    public void LargeCalls_OfManyCallers_StopBeforeTheLastLevel()
    {
        var admitted = Enumerable.Range(0, 1000).TakeWhile(_ => _gate.FindRefusal(Open(MiB, caller: new(_budget))) is null).Count();

        Assert.Equal(52, admitted);
    }

    [Theory]
    [InlineData(49)]
    [InlineData(61)]
    [InlineData(500)]
    public void Caller_ThatHoldsLittle_IsServedAtEveryLevel(int counted)
    {
        _heap = 190 * MiB;
        Open(counted * MiB);
        var call = Open(caller: new(_budget));

        Assert.Null(_gate.FindRefusal(call, arrivingBytes: 50_000));
        call.ThrowIfExhausted(neededBytes: 50_000);
        Assert.NotNull(_gate.FindRefusal(call, arrivingBytes: 4 * MiB));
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
    [InlineData(57, 190, false)]
    [InlineData(58, 190, true)]
    [InlineData(97, 150, false)]
    [InlineData(500, 119, false)]
    [InlineData(98, 120, true)]
    public void RunningCall_FailsOnlyIfTheCountAndTheHeapAgree(int counted, int heap, bool fails)
    {
        Open(counted * MiB);
        _heap = heap * MiB;

        Assert.Equal(fails, Record.Exception(() => Open().ThrowIfExhausted()) is MemoryExhaustedException);
        Open(method: new()).ThrowIfExhausted();
    }

    [Theory]
    [InlineData(true, 4)]
    [InlineData(false, 100)]
    public async Task Calls_ThatCannotBeSentAgain_WaitInBoundedNumberAndTime(bool hasRoomLater, int refused)
    {
        var heavy = Open(60 * MiB);
        var entries = Enumerable.Range(0, 100).Select(_ => _gate.WaitForRoomAsync(Open(), 0, CancellationToken.None).AsTask()).ToList();
        Assert.Equal(96, entries.Count(static entry => !entry.IsCompleted));

        heavy.Add(hasRoomLater ? -60 * MiB : 0);
        _time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal(refused, (await Eventually.Soon(Task.WhenAll(entries))).Count(static refusal => refusal is not null));
    }

    [Theory]
    [InlineData(192, 0, 30, 81)]
    [InlineData(384, 0, 30, 252)]
    [InlineData(768, 0, 30, 504)]
    [InlineData(384, 336, 23, 252)]
    [InlineData(384, 286, 30, 60)]
    [InlineData(384, 316, 60, 60)]
    [InlineData(768, 672, 48, 48)]
    [InlineData(192, 156, 30, 24)]
    public void DefaultBudget_IsFixed_UnlessTheApplicationsDataLeavesLess(int heapLimit, int heapSize, int counted, int limit)
    {
        _heap = (long)heapSize * MiB;
        var budget = new MemoryBudget(stated: null, new HeapRoom((long)heapLimit * MiB, () => _heap));

        budget.Add(counted * MiB);
        Assert.Equal(limit * MiB, budget.Limit);

        _heap = 0;
        Assert.Equal(budget.LargestLimit, budget.Limit);
    }

    [Fact]
    public void DefaultBudget_IgnoresGarbage_AndFollowsDataThatSurvivesACollection()
    {
        var collections = 0;
        var budget = new MemoryBudget(stated: null, new HeapRoom(384 * MiB, () => _heap, countCollections: () => collections));
        budget.Add(30 * MiB);
        _heap = 206 * MiB;
        Assert.Equal(120 * MiB, budget.Limit);

        _heap = 286 * MiB;
        Assert.Equal(120 * MiB, budget.Limit);

        collections++;
        Assert.Equal(60 * MiB, budget.Limit);
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(170, true)]
    public void RunningCalls_InANearlyFullHeap_FailOnlyIfThatIsNotGarbage(int liveHeap, bool isExhausted)
    {
        _heap = 180 * MiB;
        var budget = new MemoryBudget(stated: null, new HeapRoom(192 * MiB, () => _heap, collect: () => _heap = liveHeap * MiB));

        budget.Add(60 * MiB);

        Assert.Equal(isExhausted, budget.IsExhausted());
    }

    [Fact]
    public void RunningCalls_WithGarbageSinceTheLastCollection_GoOn()
    {
        _heap = 180 * MiB;
        var budget = new MemoryBudget(stated: null, new HeapRoom(192 * MiB, () => _heap, collect: () => _heap = 154 * MiB));
        budget.Add(60 * MiB);
        Assert.False(budget.IsExhausted());

        _heap += 4 * MiB;

        Assert.False(budget.IsExhausted());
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

    private CallMemory Open(long bytes = CallMemory.LaneCallBytes, MemoryAccount? caller = null, MethodMemory? method = null)
    {
        var call = new CallMemory().Open(caller ?? _caller);
        call.Add(bytes);
        call.SetMethod(method ?? _method);
        return call;
    }
}
