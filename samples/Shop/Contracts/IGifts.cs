using RpcNet;

namespace Shop.Contracts;

/// <summary>Only jobs call this contract. Don't map it to HTTP: customers must not choose the id of an order.</summary>
[RpcService("shop.v1.Gifts")]
public interface IGifts
{
    /// <summary>Reserves the items, wraps them and stores the caller's order, once for each id.</summary>
    [RpcMethod(Idempotent = true)]
    [RpcError<OutOfStockException>]
    Task WrapAsync(Guid orderId, NewOrder order, CancellationToken cancellationToken = default);
}
