using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Caching.Hybrid;

namespace Shop.Inventory;

/// <summary>Delivers three more of each product that is sold out, once a minute. One inventory worker runs it, however many there are.</summary>
internal sealed class Restocking(InventoryDatabase database, HybridCache cache, TimeProvider time, ILogger<Restocking> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        logger.LogInformation("This worker does the restocking");
        using var timer = new PeriodicTimer(TimeSpan.FromMinutes(1), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (await database.Products.Where(p => p.Stock == 0).ExecuteUpdateAsync(set => set.SetProperty(p => p.Stock, 3), stoppingToken) > 0)
            {
                await cache.RemoveAsync(InventoryService.ProductsKey, CancellationToken.None);
                logger.LogInformation("Restocked what was sold out");
            }
        }
    }
}
