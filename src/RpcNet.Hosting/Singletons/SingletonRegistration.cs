using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Cluster.Leases;
using RpcNet.Lifetime;

namespace RpcNet.Hosting.Singletons;

/// <summary>One AddClusterSingleton.</summary>
internal sealed record SingletonRegistration(Type Type, string Name, TimeSpan Duration)
{
    /// <summary>See <see cref="SharedName.FindOrigin"/>.</summary>
    public string? Origin { get; init; }

    public bool IsSharedByClusters { get; init; }

    /// <summary>Runs a new instance in a scope of its own, since most hosted services can't be started twice.</summary>
    public async Task RunAsync(IServiceProvider services, ClusterLease lease, CancellationToken token, CancellationToken abandoning)
    {
        var scope = services.CreateAsyncScope();
        await using var disposing = scope.ConfigureAwait(false);
        scope.ServiceProvider.GetRequiredService<LeaseOfScope>().Lease = lease;
        var job = (IHostedService)scope.ServiceProvider.GetRequiredService(Type);

        // BackgroundService links its own token to this one.
        await job.StartAsync(token).ConfigureAwait(false);
        var host = services.GetRequiredService<LocalHost>();
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var registration = token.Register(() =>
            {
                if (host.IsStopping)
                {
                    host.Watchdog.WatchService(Type, (job as BackgroundService)?.ExecuteTask ?? stopped.Task);
                }

                cancelled.SetResult();
            });
            await (await Task.WhenAny((job as BackgroundService)?.ExecuteTask ?? cancelled.Task, cancelled.Task).ConfigureAwait(false)).ConfigureAwait(false);

            // A job that is done keeps its lease, or the next member would run it again. One that has given up because of a doubt isn't done.
            if (lease is not HeldLease { WasDenied: true })
            {
                await cancelled.Task.ConfigureAwait(false);
            }
        }
        finally
        {
            await job.StopAsync(abandoning).ConfigureAwait(false);
            stopped.SetResult();
        }

        await ((job as BackgroundService)?.ExecuteTask ?? Task.CompletedTask).ConfigureAwait(false);
    }
}

/// <summary>Makes the lease a scoped service.</summary>
internal sealed class LeaseOfScope
{
    public ClusterLease Lease
    {
        get => field ?? throw new InvalidOperationException(
            "A ClusterLease exists only in the scope of a job that AddClusterSingleton runs. Inject it into the job, and pass it on from there.");
        set;
    }
}
