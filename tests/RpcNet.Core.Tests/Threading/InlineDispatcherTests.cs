using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Core.Tests.Support;
using RpcNet.Threading;

namespace RpcNet.Core.Tests.Threading;

public sealed class InlineDispatcherTests
{
    // Garbage collections of other tests are taken off an item's time, so a slow item is slower than any of them.
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<(string Name, bool OnPool)> _ran = new();
    private readonly InlineDispatcher _dispatcher;
    private ThreadUsage _usage;
    private double _spare;

    public InlineDispatcherTests() => _dispatcher = new(() => new(_time, () => _usage, () => _spare));

    [Fact]
    public void TryAdd_OnAnotherThread_Refuses() => Assert.False(InlineDispatcher.TryAdd(Item("a")));

    [Fact]
    public async Task Run_ManyItems_SendsInBetween()
    {
        const int Run = 2 * InlineQueue.ItemsPerSend;
        await OnIoThreadAsync(() =>
        {
            Add(Item("call", () => InlineDispatcher.TryAddSend(Item("send"))));
            Add([.. Enumerable.Repeat(Item("call"), Run)]);
            Assert.True(RunOnce());
            Assert.True(_dispatcher.HasItems);
            Assert.True(RunOnce());
            Assert.False(_dispatcher.HasItems);
        });

        Assert.Equal([.. Enumerable.Repeat(("call", false), Run), ("send", false), ("call", false)], _ran);
    }

    [Theory]
    [InlineData("computes", true)]
    [InlineData("blocks", true)]
    [InlineData("is preempted", false)]
    public async Task Run_ItemTakesLong_OthersGoToThePoolIfThatsItsFault(string cause, bool isSlow)
    {
        var refused = 0;
        await OnIoThreadAsync(() =>
        {
            Add(Item("first", () => Pass(Long, cause)), Item("second"));
            RunOnce();
            RunOnce();
            while (refused <= InlineQueue.Penalty && !InlineDispatcher.TryAdd(Item("later")))
            {
                refused++;
            }
        });

        await Eventually.True(() => _ran.Count == 2);
        Assert.Equal([("first", false), ("second", isSlow)], _ran);
        Assert.InRange(refused, isSlow ? InlineQueue.Penalty - 3 : 0, isSlow ? InlineQueue.Penalty : 0);
    }

    [Theory]
    [InlineData(32, 0.4, 32)]
    [InlineData(32, 0.7, 16)]
    [InlineData(32, 7, 4)]
    [InlineData(32, 63, 1)]
    [InlineData(4, 63, 4)]
    public async Task Run_WithSpareProcessors_KeepsItsShareOfTheOldestItems(int count, double spare, int kept)
    {
        const int Learning = 50;
        _spare = spare;
        await OnIoThreadAsync(() =>
        {
            for (var i = 0; i < Learning; i++)
            {
                Add(Item("call", () => Pass(InlineQueue.SharedBacklog / 8, "computes")));
                RunOnce();
            }

            Add([.. Enumerable.Range(0, count).Select(i => Item($"{i}"))]);
            RunOnce();
        });

        await Eventually.True(() => _ran.Count == Learning + count);
        Assert.Equal(Enumerable.Range(0, kept).Select(static i => ($"{i}", false)), _ran.Skip(Learning).Where(static r => !r.OnPool));
    }

    [Theory]
    [InlineData(0.5, 0.5, false)]
    [InlineData(0.5, 2, true)]
    [InlineData(2, 0, true)]
    public async Task Run_ItemsWait_ThePoolTakesHeavyOnesAndALongBacklog(double shareOfHeavy, double shareOfBacklog, bool isPassedOn)
    {
        const int Learning = 50;
        var each = InlineQueue.HeavyItem * shareOfHeavy;
        var backlog = InlineQueue.LongestBacklog * shareOfBacklog / each;
        var count = (int)(Math.Ceiling(InlineQueue.LongestRun / each) + (isPassedOn ? Math.Ceiling(backlog) : Math.Floor(backlog)));
        await OnIoThreadAsync(() =>
        {
            var call = Item("call", () => Pass(each, "computes"));
            for (var i = 0; i < Learning; i++)
            {
                Add(call);
                RunOnce();
            }

            Add([.. Enumerable.Repeat(call, count)]);
            while (_dispatcher.HasItems)
            {
                RunOnce();
            }
        });

        await Eventually.True(() => _ran.Count == Learning + count);
        Assert.Equal(isPassedOn, _ran.Any(static r => r.OnPool));
    }

    [Fact]
    public async Task TryRelieve_WhileAnItemBlocks_PassesOnTheOthersAndTheLoop()
    {
        using var release = new ManualResetEventSlim();
        Assert.False(_dispatcher.TryRelieve());
        var running = OnIoThreadAsync(() =>
        {
            Add(Item("blocks", () => Assert.True(release.Wait(Eventually.Limit) && !InlineDispatcher.TryAdd(Item("nested")))), Item("waits"));
            InlineDispatcher.TryAddSend(Item("send"));
            Assert.False(RunOnce());
        });
        await Eventually.True(() => !_ran.IsEmpty);

        Assert.True(_dispatcher.TryRelieve());

        await Eventually.True(() => _ran.Count == 3);
        release.Set();
        await running;
        Assert.Equal([("blocks", false), ("send", true), ("waits", true)], _ran.Order());
        Assert.False(_dispatcher.TryRelieve());
    }

    [Fact]
    public Task Run_CallsAndStreamsWait_TheyTakeTurnsAndCallsBegin() => OnIoThreadAsync(() =>
    {
        Assert.True(InlineDispatcher.TryAddStream(Item("stream")));
        Add(Item("call"));
        RunOnce();
        Assert.Equal([("call", false)], _ran);

        Add(Item("call"));
        RunOnce();
        RunOnce();
        Assert.Equal([("call", false), ("stream", false), ("call", false)], _ran);
    });

    [Theory]
    [InlineData("computes")]
    [InlineData("blocks")]
    public Task Run_AStreamsItemIsSlow_OnlyStreamsGoToThePool(string cause) => OnIoThreadAsync(() =>
    {
        // A large response completes its call from within a stream's item.
        Assert.True(InlineDispatcher.TryAddStream(Item("stream", () => Add(Item("caller", () => Pass(Long, cause))))));
        RunOnce();

        Assert.False(InlineDispatcher.TryAddStream(Item("stream")));
        Assert.True(InlineDispatcher.TryAdd(Item("call")));
    });

    [Fact]
    public async Task TryRelieve_WhileAStreamsItemBlocks_TheNextThreadRunsCalls()
    {
        using var release = new ManualResetEventSlim();
        var blocked = OnIoThreadAsync(() =>
        {
            InlineDispatcher.TryAddStream(Item("blocks", () => Assert.True(release.Wait(Eventually.Limit) && !InlineDispatcher.TryAdd(Item("nested")))));
            Assert.False(RunOnce());
        });
        await Eventually.True(() => !_ran.IsEmpty);

        await OnIoThreadAsync(() =>
        {
            Assert.True(_dispatcher.TryRelieve());
            Assert.False(_dispatcher.TryRelieve());
            Assert.False(InlineDispatcher.TryAddStream(Item("stream")));
            Add(Item("call"));
            Assert.True(RunOnce());
        });

        release.Set();
        await blocked;
        Assert.Equal([("blocks", false), ("call", false)], _ran);
    }

    [Fact]
    public Task Run_ItemChangesTheThreadsContexts_TheNextSeesNeither() => OnIoThreadAsync(() =>
    {
        var local = new AsyncLocal<string?>();
        Add(
            Item("sets", () => SynchronizationContext.SetSynchronizationContext(new())),
            Item("sets", () => local.Value = "secret"),
            Item("reads", () => Assert.Equal((null, null), (local.Value, SynchronizationContext.Current))));
        RunOnce();
        Assert.Equal(3, _ran.Count);
    });

    private static void Add(params IThreadPoolWorkItem[] items) => Assert.All(items, static item => Assert.True(InlineDispatcher.TryAdd(item)));

    private bool RunOnce() => _dispatcher.Run(static () => { });

    private void Pass(TimeSpan time, string cause)
    {
        if (!Thread.CurrentThread.IsThreadPoolThread)
        {
            _time.Advance(time);
            _usage = new(_usage.ProcessorTime + (cause == "computes" ? time : default), _usage.Waits + (cause == "blocks" ? 1 : 0));
        }
    }

    private Work Item(string name, Action? action = null) => new(() =>
    {
        _ran.Enqueue((name, Thread.CurrentThread.IsThreadPoolThread));
        action?.Invoke();
    });

    private Task OnIoThreadAsync(Action action) => Task.Factory.StartNew(
        () =>
        {
            _dispatcher.Attach();
            action();
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
        TaskScheduler.Default);

    private sealed class Work(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
