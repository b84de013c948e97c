using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace RpcNet.Cluster.Tests.Coordination.Topics;

/// <summary>The member b subscribes. Its seed, a, is down when the publisher starts.</summary>
public sealed class UnjoinedPublisherTests : IAsyncLifetime
{
    private const int NeverJoined = 3104;

    private readonly Members _members = new();

    private List<int> Received => [.. _members.Get<Listener<PriceChanged>>("b").Messages.Select(static m => m.Number)];

    public async ValueTask InitializeAsync()
    {
        await _members.AddAsync(AddTopic);
        await _members.AddAsync(static (_, rpc) => Listener<PriceChanged>.AddTo(rpc.AddClusterTopic<PriceChanged>()));
        await _members.AdvanceAsync(15);
        await _members.Cluster.StopAsync("a");
    }

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    [Fact]
    public async Task Publish_WhileNoSeedAnswers_Fails_AndNamesTheSetting()
    {
        await _members.AddAsync(AddTopic);

        var publishing = StartPublishing("c", 1);
        await _members.AdvanceAsync(31);

        Assert.Contains("no seed in RpcNet:Cluster:Seeds", (await Assert.ThrowsAsync<TimeoutException>(() => publishing)).Message);
    }

    [Fact]
    public async Task Publish_WaitsForALateSeed_AndIsHeardInOrder_ThoughItsMemberStopsAtOnce()
    {
        await _members.AddAsync(AddTopic);
        var publishing = StartPublishing("c", 1, 2, 3);
        await _members.AdvanceAsync(12);
        Assert.False(publishing.IsCompleted);

        await _members.RunAsync(() => _members.Get<IClusterMembership>("c").JoinAsync([$"{_members.Cluster["b"].Address}"]));
        await _members.Cluster.StopAsync("c");

        await publishing;
        Assert.Equal([1, 2, 3], Received);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1.7)]
    [InlineData(3.4)]
    public async Task Seed_ThatPublishesAndStopsBeforeItsMembersAskAgain_IsHeard(double pause)
    {
        await _members.AdvanceAsync(pause);
        await _members.Cluster.StartAsync("a");

        await _members.Cluster.AdvanceUntilAsync(StartPublishing("a", 1), TimeSpan.FromSeconds(5));
        await _members.Cluster.StopAsync("a");

        Assert.Equal([1], Received);
    }

    [Fact]
    public async Task Cache_DoesNotWaitForTheSeed_AndTheLossIsLogged()
    {
        await _members.AddAsync(static (builder, _) => builder.Services.AddFusionCache().WithRpcNetBackplane());
        var cache = _members.Get<IFusionCache>("c");
        var started = _members.Now;

        await _members.RunAsync(async () =>
        {
            await cache.RemoveAsync("tea");
            cache.Remove("rice");
        });

        Assert.Equal(started, _members.Now);
        await _members.Cluster.StopAsync("c");
        Assert.Single(_members.Log, static l => l is { Member: "c", Id: NeverJoined });
    }

    private void AddTopic(HostApplicationBuilder builder, IRpcNetBuilder rpc)
    {
        rpc.AddClusterTopic<PriceChanged>();
        builder.Configuration["RpcNet:Cluster:Seeds:0"] = $"{_members.Cluster["a"].Address}";
    }

    private Task StartPublishing(string member, params int[] numbers)
    {
        var topic = _members.Get<IClusterTopic<PriceChanged>>(member);
        return _members.Cluster.RunAsync(() => Task.WhenAll(numbers.Select(n => topic.PublishAsync(new(n)).AsTask())));
    }
}
