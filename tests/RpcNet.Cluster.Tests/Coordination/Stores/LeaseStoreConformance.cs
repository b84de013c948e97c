using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>What every store outside the cluster must do.</summary>
public abstract class LeaseStoreConformance : StoreTestBase
{
    [Theory]
    [InlineData("NightlyJob", "NightlyJob2")]
    [InlineData("night_job", "night.job")]
    [InlineData("_", "-")]
    public async Task Record_Written_IsReadBackUnderItsNameOnly(string name, string other)
    {
        var store = Open(await PrepareAsync());
        var released = First with { Holder = null, Version = 2 };

        Assert.Equal(default, await store.ReadAsync(name, Token));
        Assert.True(await store.TryWriteAsync(name, default, First, Token));
        Assert.Equal((First, default), (await store.ReadAsync(name, Token), await store.ReadAsync(other, Token)));
        Assert.True(await store.TryWriteAsync(name, First, released, Token));
        Assert.Equal(released, await store.ReadAsync(name, Token));
        Assert.True(await store.TryWriteAsync(name, released, First with { Version = 3 }, Token));
    }

    [Fact]
    public async Task Record_WithALongNameAndHolder_IsReadBack()
    {
        var store = Open(await PrepareAsync());
        var record = First with { Holder = string.Concat(Enumerable.Repeat(" ü'\"\\\n<😀 ", 70)) };
        var stem = "/Shop.eu-1_a/".PadRight(126, 'x');

        foreach (var name in new[] { $"{stem}/", $"{stem}.", new('x', 127), new('/', 127) })
        {
            Assert.True(await store.TryWriteAsync(name, default, record, Token));
            Assert.Equal(record, await store.ReadAsync(name, Token));
            Assert.True(await store.TryWriteAsync(name, record, Second, Token));
        }
    }

    [Fact]
    public async Task Write_AgainstAnyOtherRecord_IsRefused()
    {
        var store = Open(await PrepareAsync());
        var next = First with { Holder = "b/1", Version = 2 };
        Assert.False(await store.TryWriteAsync("job", First, next, Token));
        await store.TryWriteAsync("job", default, First, Token);

        foreach (var other in new[] { default, First with { Holder = null }, First with { Holder = "b/1" }, First with { Version = 2 }, First with { FencingNumber = 1 } })
        {
            Assert.False(await store.TryWriteAsync("job", other, next, Token));
        }

        Assert.Equal(First, await store.ReadAsync("job", Token));
    }

    [Fact]
    public async Task Writes_AtTheSameMoment_HaveOneWinner_AlsoTheFirstOnes()
    {
        var configure = await PrepareAsync();
        var stores = Enumerable.Range(0, 8).Select(_ => Open(configure)).ToList();
        LeaseRecord current = default;
        for (var version = 1; version <= 10; version++)
        {
            var won = await Task.WhenAll(stores.Select((store, i) => store.TryWriteAsync("job", current, First with { Holder = $"{i}", Version = version }, Token).AsTask()));

            current = await stores[0].ReadAsync("job", Token);
            Assert.Equal((1, $"{Array.IndexOf(won, true)}"), (won.Count(static w => w), current.Holder));
        }
    }

    [Fact]
    public async Task Job_OfAHostThatStops_MovesToTheOther_WithAHigherFencingNumber()
    {
        var (configure, fences) = (await PrepareAsync(), new List<long>());
        void Configure(HostApplicationBuilder builder) =>
            builder.Services.AddSingleton(fences).AddSingleton(Open(configure)).AddRpcNet().AddClusterSingleton<Job>();
        await using var first = await RpcTestHost.StartAsync(Configure, cancellationToken: Token);
        await Eventually.True(() => fences.Count == 1, "The job didn't start.");
        await using var second = await RpcTestHost.StartAsync(Configure, new() { Join = first }, Token);

        await first.StopAsync(Token);
        await Eventually.True(() => fences.Count == 2, "The job didn't move.");

        Assert.True(fences[0] < fences[1]);
    }

    /// <summary>Creates an empty place for leases, and returns the line that uses it.</summary>
    protected abstract Task<Action<IRpcNetBuilder>> PrepareAsync();

    private sealed class Job(List<long> fences, ClusterLease lease) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken) => fences.Add(lease.FencingNumber);
    }
}
