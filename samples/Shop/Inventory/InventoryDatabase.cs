using Microsoft.EntityFrameworkCore;
using Shop.Contracts;

namespace Shop.Inventory;

public sealed class InventoryDatabase(DbContextOptions<InventoryDatabase> options) : DbContext(options)
{
    public DbSet<Product> Products => Set<Product>();

    public DbSet<Reservation> Reservations => Set<Reservation>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Reservation>().HasKey(reservation => reservation.OrderId);
        modelBuilder.Entity<Product>().HasKey(product => product.Name);
        modelBuilder.Entity<Product>().HasData(new Product("tea", 1_000_000), new Product("teapot", 3));
    }
}
