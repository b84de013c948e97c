using Quartz;
using Shop.Contracts;

namespace Shop.Jobs;

/// <summary>Runs Quartz in the front end.</summary>
internal static class JobScheduler
{
    /// <summary>A running job only awaits a call. Keep this above the number of slots at all workers.</summary>
    private const int MaxOpenCalls = 100;

    /// <summary>The delay doubles each time, so ten retries span 17 minutes.</summary>
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromSeconds(1);

    public static void Configure(IHostApplicationBuilder builder)
    {
        builder.Services.AddRpcClient<IGifts>("cluster:role=orders").ForwardUser();
        builder.Services.AddSingleton<GiftQueue>();
        builder.AddQuartz(quartz =>
        {
            var retries = builder.Configuration.GetValue<int>("Jobs:Retries");
            quartz.UseDefaultRetryPolicy(RetryPolicy.Exponential(retries, FirstRetryDelay));
            quartz.UseDefaultThreadPool(MaxOpenCalls);

            // A stopping front end cancels its calls, and leaves their jobs to the next front end.
            quartz.ConfigureScheduler(options => options.ShutdownJobInterruption = ShutdownJobInterruption.Always);
            quartz.UsePersistentStore(store =>
            {
                store.ConfigureStore(options => options.RecoverFiringsCancelledByShutdown = true);
                UseDatabase(store, builder.Configuration);
            });
        });
        builder.AddQuartzHostedService(options => options.WaitForJobsToComplete = true);
    }

    private static void UseDatabase(IPersistentStoreBuilder store, IConfiguration configuration)
    {
        var connection = configuration.GetConnectionString("Jobs")!;
        switch (configuration["Jobs:Store"]?.ToUpperInvariant())
        {
            case "SQLITE":
                store.UseSqlite(connection);
                break;
            case "POSTGRESQL":
                store.UsePostgres(connection).UseClustering();
                break;
            default:
                throw new InvalidOperationException("Jobs:Store must be Sqlite or PostgreSql.");
        }

        store.ProvisionSchema();
    }
}
