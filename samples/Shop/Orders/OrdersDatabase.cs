using Microsoft.EntityFrameworkCore;
using Shop.Contracts;

namespace Shop.Orders;

public sealed class OrdersDatabase(DbContextOptions<OrdersDatabase> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();
}
