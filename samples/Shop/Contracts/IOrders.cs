using System.ComponentModel.DataAnnotations;
using RpcNet;

namespace Shop.Contracts;

[RpcService("shop.v1.Orders")]
public interface IOrders
{
    /// <summary>Reserves the items and stores the caller's order. It isn't idempotent, so RpcNet never runs it twice.</summary>
    [RpcError<OutOfStockException>]
    Task<Order> PlaceAsync(NewOrder order, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    Task<Order> GetAsync(Guid id, CancellationToken cancellationToken = default);
}

public sealed record NewOrder([Required] string Product, [Range(1, 100)] int Quantity);

public sealed record Order(Guid Id, string Customer, string Product, int Quantity);
