using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>Brings a database up to date. The worker gets no calls until this has finished.</summary>
internal sealed class DatabaseMigration<TContext>(IServiceScopeFactory scopes) : IHostedService
    where TContext : DbContext
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await using var scope = scopes.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<TContext>().Database.MigrateAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
