using Shop.Contracts;

namespace Shop.Orders;

public static class OrdersWorker
{
    public const string Role = "orders";

    public static void Configure(IHostApplicationBuilder builder)
    {
        builder.Services.AddRpcNet().AddService<IOrders, OrderService>().AddService<IGifts, GiftService>().AddValidation()
            .AddCluster(cluster => cluster.Tags["role"] = Role).AcceptForwardedUsers();
        builder.Services.AddRpcClient<IInventory>("cluster:role=inventory").ForwardUser();
        builder.Services.AddSqlite<OrdersDatabase>(builder.Configuration.GetConnectionString("Orders"));
        builder.Services.AddHostedService<DatabaseMigration<OrdersDatabase>>();
    }
}
