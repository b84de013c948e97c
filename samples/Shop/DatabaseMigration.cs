using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>Brings a database up to date. The worker gets no calls until this has finished.</summary>
internal sealed class DatabaseMigration<TContext>(IServiceScopeFactory scopes) : IHostedService
    where TContext : DbContext
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await using var scope = scopes.CreateAsyncScope();
        var context = scope.ServiceProvider.GetRequiredService<TContext>();
        await context.Database.MigrateAsync(cancellationToken);

        // All calls share the table mappings. EF Core 10 would build them at their first use, which isn't thread-safe.
        _ = context.Model.GetRelationalModel();
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
