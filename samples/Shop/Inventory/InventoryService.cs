using Microsoft.EntityFrameworkCore;
using RpcNet;
using Shop.Contracts;

namespace Shop.Inventory;

internal sealed class InventoryService(InventoryDatabase database, ILogger<InventoryService> logger) : IInventory
{
    public IAsyncEnumerable<Product> ListAsync(CancellationToken cancellationToken) =>
        database.Products.AsNoTracking().OrderBy(product => product.Name).AsAsyncEnumerable();

    public async Task ReserveAsync(Reservation reservation, CancellationToken cancellationToken)
    {
        var (orderId, name, quantity) = reservation;
        await using var transaction = await database.Database.BeginTransactionAsync(cancellationToken);
        if (await database.Reservations.AnyAsync(r => r.OrderId == orderId, cancellationToken))
        {
            return;
        }

        var changed = await database.Products
            .Where(p => p.Name == name && p.Stock >= quantity)
            .ExecuteUpdateAsync(set => set.SetProperty(p => p.Stock, p => p.Stock - quantity), cancellationToken);
        if (changed == 0)
        {
            throw await database.Products.FindAsync([name], cancellationToken) is { } product
                ? new OutOfStockException(name, product.Stock)
                : new RpcFaultException(RpcStatusCode.NotFound, $"There's no product '{name}'.");
        }

        database.Reservations.Add(reservation);
        await database.SaveChangesAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        logger.LogInformation("Reserved {Quantity} x {Product}", quantity, name);
    }
}
