using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Calls.Deployments;
using ZiggyCreatures.Caching.Fusion;

namespace RpcNet.Hosting.Tests.Calls.Applications;

/// <summary>
/// Prices that every worker caches and changes. Each changes once, so that no later invalidation hides a lost one. No cache stays stale once the network
/// is whole.
/// </summary>
internal sealed class CachedPrices(Deployment deployment, Story story)
{
    private const int ReadAhead = 12;

    private int _changed;
    private volatile bool _isClosed;

    public void AddTo(HostApplicationBuilder builder)
    {
        builder.Logging.AddFilter("ZiggyCreatures", LogLevel.Warning);
        builder.Services.AddFusionCache().WithRpcNetBackplane().AsHybridCache().WithDefaultEntryOptions(static o => o.Duration = TimeSpan.FromHours(1));
        builder.Services.AddSingleton(this).AddHostedService<Shopper>();
    }

    public async Task CheckAsync(IEnumerable<Replica> workers)
    {
        _isClosed = true;
        await deployment.AdvanceAsync(10);
        story.Check(_changed > 0, "no price has changed");
        foreach (var worker in workers)
        {
            var prices = await deployment.RunAsync(() => Task.WhenAll(Enumerable.Range(1, _changed).Select(item => ReadAsync(worker.Get<HybridCache>(), item, deployment.Cluster.Time))));
            story.Check(!prices.Contains("old"), $"{worker.Name} has an old price of item {Array.IndexOf(prices, "old") + 1} of {_changed}");
        }
    }

    /// <summary>The answer of the database takes a moment, in which the price may change.</summary>
    private async Task<string> ReadAsync(HybridCache cache, int item, TimeProvider time) => await cache.GetOrCreateAsync(
        $"item {item}",
        async token =>
        {
            var price = item <= Volatile.Read(ref _changed) ? "new" : "old";
            await Task.Delay(TimeSpan.FromMilliseconds(20), time, token);
            return price;
        },
        tags: [$"tag {item}"]);

    private async Task ShopAsync(HybridCache cache, TimeProvider time)
    {
        if (!_isClosed)
        {
            var item = Interlocked.Increment(ref _changed);
            await (item % 2 == 0 ? cache.RemoveAsync($"item {item}") : cache.RemoveByTagAsync($"tag {item}"));
            await Task.WhenAll(Enumerable.Range(item + 1, ReadAhead).Select(next => ReadAsync(cache, next, time)));
        }
    }

    private sealed class Shopper(CachedPrices prices, HybridCache cache, TimeProvider time) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            while (!stoppingToken.IsCancellationRequested)
            {
                await prices.ShopAsync(cache, time);
                await Task.Delay(TimeSpan.FromSeconds(1), time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
