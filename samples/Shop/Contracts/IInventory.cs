using System.ComponentModel.DataAnnotations;
using RpcNet;

namespace Shop.Contracts;

[RpcService("shop.v1.Inventory")]
public interface IInventory
{
    [RpcMethod(Idempotent = true)]
    IAsyncEnumerable<Product> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Takes items from the stock, once for each order. If a worker dies, RpcNet repeats the call at another one.</summary>
    [RpcMethod(Idempotent = true)]
    [RpcError<OutOfStockException>]
    Task ReserveAsync(Reservation reservation, CancellationToken cancellationToken = default);
}

public sealed record Product(string Name, int Stock);

public sealed record Reservation(Guid OrderId, string Product, [Range(1, 100)] int Quantity);
