using Shop.Contracts;
using ZiggyCreatures.Caching.Fusion;

namespace Shop.Inventory;

public static class InventoryWorker
{
    public const string Role = "inventory";

    public static void Configure(IHostApplicationBuilder builder)
    {
        builder.Services.AddRpcNet().AddService<IInventory, InventoryService>().AddValidation()
            .AddCluster(cluster => cluster.Tags["role"] = Role).AcceptForwardedUsers();
        builder.Services.AddRpcNet().AddClusterSingleton<Restocking>();
        builder.Services.AddFusionCache().WithRpcNetBackplane().AsHybridCache();
        builder.Services.AddSqlite<InventoryDatabase>(builder.Configuration.GetConnectionString("Inventory"));
        builder.Services.AddHostedService<DatabaseMigration<InventoryDatabase>>();
    }
}
