using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Shop.Inventory;
using Shop.Orders;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>The shop's databases in a temporary folder.</summary>
internal sealed class Databases : IDisposable
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("rpcnet-shop-").FullName;

    public Dictionary<string, string?> Settings => new()
    {
        ["ConnectionStrings:Orders"] = Source("orders"),
        ["ConnectionStrings:Inventory"] = Source("inventory"),
        ["ConnectionStrings:Jobs"] = Jobs,
    };

    public string Jobs => Source("jobs");

    public OrdersDatabase OpenOrders() => new(new DbContextOptionsBuilder<OrdersDatabase>().UseSqlite(Source("orders")).Options);

    public InventoryDatabase OpenInventory() => new(new DbContextOptionsBuilder<InventoryDatabase>().UseSqlite(Source("inventory")).Options);

    public void Dispose()
    {
        foreach (var source in Settings.Values)
        {
            using var connection = new SqliteConnection(source);
            SqliteConnection.ClearPool(connection);
        }

        Directory.Delete(Folder, recursive: true);
    }

    private string Source(string name) => $"Data Source={Path.Combine(Folder, name)}.db";
}
