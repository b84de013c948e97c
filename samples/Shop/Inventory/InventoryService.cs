using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Authorization;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Caching.Hybrid;
using RpcNet;
using Shop.Contracts;

namespace Shop.Inventory;

internal sealed class InventoryService(
    InventoryDatabase database, HybridCache cache, IRpcContextAccessor call, ILogger<InventoryService> logger) : IInventory
{
    /// <summary>Each worker caches the list. Removing it at one worker removes it at all.</summary>
    public const string ProductsKey = "products";

    [AllowAnonymous]
    public async IAsyncEnumerable<Product> ListAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var products = await cache.GetOrCreateAsync(
            ProductsKey,
            async token => await database.Products.AsNoTracking().OrderBy(product => product.Name).ToArrayAsync(token),
            cancellationToken: cancellationToken);
        foreach (var product in products)
        {
            yield return product;
        }
    }

    // The front end has signed this customer in, two hops earlier.
    [Authorize(Roles = "customer")]
    public async Task ReserveAsync(Reservation reservation, CancellationToken cancellationToken)
    {
        var (orderId, name, quantity) = reservation;
        await using var transaction = await database.Database.BeginTransactionAsync(cancellationToken);
        if (await database.Reservations.AnyAsync(r => r.OrderId == orderId, cancellationToken))
        {
            // The first call may have crashed between its commit and the cache.
            await cache.RemoveAsync(ProductsKey, CancellationToken.None);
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
        await cache.RemoveAsync(ProductsKey, CancellationToken.None);
        var customer = RpcText.ToPrintable(call.Context!.User.Identity!.Name);
        logger.LogInformation("Reserved {Quantity} x {Product} for {Customer}", quantity, name, customer);
    }
}
