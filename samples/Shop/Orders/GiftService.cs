using Microsoft.AspNetCore.Authorization;
using Microsoft.EntityFrameworkCore;
using RpcNet;
using Shop.Contracts;

namespace Shop.Orders;

/// <summary>The slow part of a job. A crash can repeat the call after any step, so each effect checks the id.</summary>
[Authorize(Roles = "customer")]
internal sealed class GiftService(
    OrdersDatabase database,
    IInventory inventory,
    IRpcContextAccessor call,
    IConfiguration configuration,
    TimeProvider time,
    ILogger<GiftService> logger) : IGifts
{
    [RpcConcurrencyLimit(2)]
    public async Task WrapAsync(Guid orderId, NewOrder order, CancellationToken cancellationToken)
    {
        var customer = call.Context!.User.Identity!.Name!;
        await inventory.ReserveAsync(new Reservation(orderId, order.Product, order.Quantity), cancellationToken);

        // The delay stands for the real work.
        logger.LogInformation("Wrapping {OrderId} for {Customer}", orderId, RpcText.ToPrintable(customer));
        await Task.Delay(configuration.GetValue<TimeSpan>("Jobs:WrappingTime"), time, cancellationToken);

        // An earlier call may still be running. The id is the primary key, so only one call can store the order.
        await using var transaction = await database.Database.BeginTransactionAsync(cancellationToken);
        if (await database.Orders.AnyAsync(stored => stored.Id == orderId, cancellationToken))
        {
            return;
        }

        database.Orders.Add(new Order(orderId, customer, order.Product, order.Quantity));
        await database.SaveChangesAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        logger.LogInformation("Wrapped {OrderId}", orderId);
    }
}
