using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Scale;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Coordination.Topics;

public sealed record Drawing(byte[] Pixels, Memory<byte> Mask);

/// <summary>Member a publishes, and the subscribers of member b share what it gets.</summary>
public sealed class ManySubscribersTests : IAsyncDisposable
{
    private const string Gap = "gap";

    private readonly Members _members = new();
    private int _streams;

    [Fact]
    public async Task Subscribers_MoreThanAConnectionHasStreams_AllGetTheMessages_OnOneStream()
    {
        await StartAsync();
        var subscribers = await SubscribeAsync<PriceChanged>(count: 1100);
        await _members.AdvanceAsync(1);
        var ofOtherTopic = await SubscribeAsync<ItemRenamed>();

        await PublishAsync(1, 2);
        await _members.RunAsync(() => _members.Get<IClusterTopic<ItemRenamed>>("a").PublishAsync(new("tea")));
        await _members.AdvanceAsync(1);

        Assert.Equal(1100, subscribers.Count(static s => Seen(s) is ["1", "2"]));
        Assert.Equal("tea", Assert.Single(ofOtherTopic.Items).Message.Name);
        Assert.Equal(2, _streams);
    }

    [Fact]
    public async Task LateSubscriber_GetsWhatFollows_WithoutAGap()
    {
        await StartAsync();
        var early = await SubscribeAsync<PriceChanged>();
        await PublishAsync(1);
        await _members.AdvanceAsync(20);

        var late = await SubscribeAsync<PriceChanged>();
        await PublishAsync(2, 3);
        await _members.AdvanceAsync(1);

        Assert.Equal(["1", "2", "3"], Seen(early));
        Assert.Equal(["2", "3"], Seen(late));
    }

    [Fact]
    public async Task Subscriber_ThatBeginsInAPartition_GetsAGap_AndNoEarlierMessage()
    {
        await StartAsync();
        var early = await SubscribeAsync<PriceChanged>();
        await _members.AdvanceAsync(15);
        await _members.CutOffAsync("b");
        await PublishAsync(1);
        await _members.AdvanceAsync(20);

        var late = await SubscribeAsync<PriceChanged>();
        await PublishAsync(2);
        await _members.Cluster.HealAsync();
        await _members.AdvanceUntilAsync(() => Seen(early).Contains("2") && Seen(late).Contains("2"), 40);

        Assert.Equal(["1", "2"], Seen(early).Where(static item => item != Gap));
        Assert.Equal(["2"], Seen(late).Where(static item => item != Gap));
        Assert.Equal(Gap, Seen(late)[0]);
    }

    [Fact]
    public async Task Crash_OfThePublisher_IsAGapForEachSubscriber()
    {
        await StartAsync();
        var subscribers = await SubscribeAsync<PriceChanged>(count: 3);
        await _members.AdvanceAsync(1);

        await _members.Cluster.KillAsync("a");

        await _members.AdvanceUntilAsync(() => subscribers.All(static s => Seen(s).Contains(Gap)), 15);
    }

    [Fact]
    public async Task SlowSubscriber_GetsAGap_AndDelaysNoOtherOfItsMember()
    {
        await StartAsync();
        var slow = await SubscribeAsync<PriceChanged>();
        var fast = await SubscribeAsync<PriceChanged>();
        var gate = new TaskCompletionSource();
        slow.Gate = gate.Task;

        for (var number = 1; number <= 20; number++)
        {
            var message = new PriceChanged(number, new byte[1_000_000]);
            await _members.RunAsync(() => _members.Get<IClusterTopic<PriceChanged>>("a").PublishAsync(message));
            await _members.AdvanceUntilAsync(() => fast.Items.Count == number, 0.5);
        }

        await _members.RunAsync(async () => gate.SetResult());
        await _members.AdvanceAsync(1);

        Assert.DoesNotContain(Gap, Seen(fast));
        Assert.Equal(["1", Gap, .. Enumerable.Range(5, 16).Select(static n => $"{n}")], Seen(slow));
    }

    [Fact]
    public async Task Subscribers_GetAnObjectEach()
    {
        await StartAsync();
        var subscribers = await SubscribeAsync<Drawing>(count: 2);
        await _members.RunAsync(() => _members.Get<IClusterTopic<Drawing>>("a").PublishAsync(new([1], new byte[] { 1 })));
        await _members.AdvanceAsync(1);
        var changed = Assert.Single(subscribers[0].Items).Message;
        var other = Assert.Single(subscribers[1].Items).Message;

        changed.Pixels[0] = 2;
        changed.Mask.Span[0] = 2;

        Assert.Equal((1, 1), (other.Pixels[0], other.Mask.Span[0]));
    }

    [Fact]
    public async Task FirstSubscriber_ThatIsCancelled_EndsAlone()
    {
        await StartAsync();
        var first = await SubscribeAsync<PriceChanged>();
        var second = await SubscribeAsync<PriceChanged>();
        await _members.AdvanceAsync(1);

        await _members.RunAsync(() => new(first.Stop.CancelAsync()));
        await PublishAsync(1);
        await _members.AdvanceAsync(1);

        var e = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first.Reading);
        Assert.Equal(first.Stop.Token, e.CancellationToken);
        Assert.Equal(["1"], Seen(second));
        Assert.Equal(1, _streams);
    }

    [Fact]
    public async Task Stream_EndsWithTheLastSubscriber_AlsoIfThatOneReadsNoMore()
    {
        await StartAsync();
        var subscribers = await SubscribeAsync<PriceChanged>(count: 2);
        subscribers[1].Gate = new TaskCompletionSource().Task;
        await PublishAsync(1);
        await _members.AdvanceAsync(1);

        await _members.RunAsync(() => new(subscribers[0].Stop.CancelAsync()));
        await _members.RunAsync(() => new(subscribers[1].Stop.CancelAsync()));
        await PublishAsync(2);
        await _members.AdvanceAsync(1);
        var next = await SubscribeAsync<PriceChanged>();
        await PublishAsync(3);
        await _members.AdvanceAsync(1);

        Assert.Equal(["3"], Seen(next));
        Assert.Equal(2, _streams);
    }

    [Fact]
    public async Task Subscriptions_EndWhenTheMemberLeaves_AndSoDoesALaterOne()
    {
        await StartAsync();
        var topic = _members.Get<IClusterTopic<PriceChanged>>("b");
        var subscribers = await SubscribeAsync<PriceChanged>(count: 2);

        await _members.Cluster.StopAsync("b");

        await Task.WhenAll(subscribers.Select(static s => s.Reading));
        var token = TestContext.Current.CancellationToken;
        Assert.Equal(0, await topic.SubscribeAsync(token).CountAsync(token));
    }

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    private static List<string> Seen(Subscriber<PriceChanged> subscriber) =>
        [.. subscriber.Items.Select(static item => item.IsGap ? Gap : $"{item.Message.Number}")];

    private async Task StartAsync()
    {
        var options = new RpcTestNodeOptions { ConfigureServices = CountStreams };
        for (var i = 0; i < 2; i++)
        {
            await _members.AddAsync(
                static (_, rpc) => rpc.AddClusterTopic<PriceChanged>().AddClusterTopic<ItemRenamed>().AddClusterTopic<Drawing>(), options);
        }

        await _members.AdvanceAsync(1);
    }

    private void CountStreams(IServiceCollection services)
    {
        var inner = (ITransport)services.Last(static d => d.ServiceType == typeof(ITransport)).ImplementationInstance!;
        services.AddSingleton<ITransport>(new CountingTransport(inner, new(), () => Interlocked.Increment(ref _streams)));
    }

    private async Task<Subscriber<T>> SubscribeAsync<T>()
        where T : notnull => (await SubscribeAsync<T>(count: 1))[0];

    private Task<List<Subscriber<T>>> SubscribeAsync<T>(int count)
        where T : notnull => _members.RunAsync(
            async () => Enumerable.Range(0, count).Select(_ => new Subscriber<T>(_members.Get<IClusterTopic<T>>("b"))).ToList());

    private Task PublishAsync(params int[] numbers) => _members.RunAsync(async () =>
    {
        foreach (var number in numbers)
        {
            await _members.Get<IClusterTopic<PriceChanged>>("a").PublishAsync(new PriceChanged(number));
        }
    });

    private sealed class Subscriber<T>
        where T : notnull
    {
        public Subscriber(IClusterTopic<T> topic) => Reading = ReadAsync(topic);

        public ConcurrentQueue<TopicItem<T>> Items { get; } = new();

        public CancellationTokenSource Stop { get; } = new();

        public Task Gate { get; set; } = Task.CompletedTask;

        public Task Reading { get; }

        private async Task ReadAsync(IClusterTopic<T> topic)
        {
            await foreach (var item in topic.SubscribeAsync(Stop.Token))
            {
                Items.Enqueue(item);
                await Gate;
            }
        }
    }
}
