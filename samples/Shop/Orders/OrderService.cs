using Microsoft.AspNetCore.Authorization;
using RpcNet;
using Shop.Contracts;

namespace Shop.Orders;

[Authorize(Roles = "customer")]
internal sealed class OrderService(OrdersDatabase database, IInventory inventory, IRpcContextAccessor call, ILogger<OrderService> logger)
    : IOrders
{
    private string Customer => call.Context!.User.Identity!.Name!;

    public async Task<Order> PlaceAsync(NewOrder order, CancellationToken cancellationToken)
    {
        var placed = new Order(Guid.CreateVersion7(), Customer, order.Product, order.Quantity);

        // Not cancellable: a customer who hangs up must not leave a reservation without an order.
        await inventory.ReserveAsync(new Reservation(placed.Id, placed.Product, placed.Quantity), CancellationToken.None);
        database.Orders.Add(placed);
        await database.SaveChangesAsync(CancellationToken.None);
        logger.LogInformation("{Customer} ordered {Quantity} x {Product}", RpcText.ToPrintable(placed.Customer), placed.Quantity, placed.Product);
        return placed;
    }

    public async Task<Order> GetAsync(Guid id, CancellationToken cancellationToken) =>
        await database.Orders.FindAsync([id], cancellationToken) is { } order && order.Customer == Customer
            ? order
            : throw new RpcFaultException(RpcStatusCode.NotFound, $"There's no order {id}.");
}
