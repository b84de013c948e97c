using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Testing;
using Shop.Contracts;
using Shop.Inventory;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>Two inventory workers in virtual time.</summary>
[Tier(Tier.CI)]
public sealed class InventoryTests
{
    [Fact]
    public async Task Product_SoldOutAtOneWorker_ShowsAtBoth_UntilOneOfThemRestocksIt()
    {
        using var databases = new Databases();
        await using var cluster = new RpcTestCluster();
        foreach (var name in new[] { "a", "b" })
        {
            cluster.Add(name, builder =>
            {
                builder.Configuration.AddInMemoryCollection(databases.Settings);
                InventoryWorker.Configure(builder);
                TestCustomer.Accept(builder.Services);
            });
        }

        await cluster.StartAsync();
        Assert.Equal((3, 3), await CountTeapotsAsync());

        await cluster["a"].CreateClient<IInventory>(TestCustomer.Ada)
            .ReserveAsync(new Reservation(Guid.NewGuid(), "teapot", 3), TestContext.Current.CancellationToken);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal((0, 0), await CountTeapotsAsync());

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(75));
        Assert.Equal((3, 3), await CountTeapotsAsync());
        Assert.Single(cluster["a"].Services.GetRequiredService<IClusterMembership>().Members, static m => m.HasTag("singleton", "Restocking"));

        async Task<(int, int)> CountTeapotsAsync() => (await CountAtAsync("a"), await CountAtAsync("b"));

        async Task<int> CountAtAsync(string worker) => (await cluster[worker].CreateClient<IInventory>().ListAsync().SingleAsync(static p => p.Name == "teapot")).Stock;
    }
}
