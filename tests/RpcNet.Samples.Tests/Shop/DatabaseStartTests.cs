using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Testing;
using Shop.Inventory;
using Shop.Orders;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>A call can fail if another one builds EF Core's table mappings at that moment, so no call may build them.</summary>
[Tier(Tier.CI)]
public sealed class DatabaseStartTests
{
    [Fact]
    public Task OrdersWorker_Started_HasItsTableMappings() => CheckAsync<OrdersDatabase>(OrdersWorker.Configure);

    [Fact]
    public Task InventoryWorker_Started_HasItsTableMappings() => CheckAsync<InventoryDatabase>(InventoryWorker.Configure);

    private static async Task CheckAsync<TContext>(Action<IHostApplicationBuilder> configure)
        where TContext : DbContext
    {
        using var databases = new Databases();
        using var models = new MemoryCache(new MemoryCacheOptions());
        await using var cluster = new RpcTestCluster();
        cluster.Add("worker", builder =>
        {
            builder.Configuration.AddInMemoryCollection(databases.Settings);
            configure(builder);

            // By default, the worker would share its model with the other tests of this process.
            builder.Services.ConfigureDbContext<TContext>(options => options.UseMemoryCache(models));
        });

        await cluster.StartAsync();

        await using var scope = cluster["worker"].Services.CreateAsyncScope();
        var model = scope.ServiceProvider.GetRequiredService<TContext>().Model;
        Assert.NotNull(model.FindRuntimeAnnotation(RelationalAnnotationNames.RelationalModel));
    }
}
