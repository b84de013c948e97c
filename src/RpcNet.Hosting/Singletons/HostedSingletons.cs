using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Leases;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Singletons;

/// <summary>Runs a host's singletons, from when the application has started until it begins to stop.</summary>
internal sealed class HostedSingletons
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _abandoning = new();
    private readonly Lock _gate = new();
    private Task _running = Task.CompletedTask;

    /// <param name="services">The application's services.</param>
    /// <param name="prefix">See <see cref="ClusterOptions.LeasePrefix"/>.</param>
    /// <param name="isDraining">Whether a member should hand its jobs over.</param>
    public HostedSingletons(IServiceProvider services, string? prefix, Func<ClusterMember, bool> isDraining)
    {
        // Every member answers the others, also one without singletons.
        var voters = services.GetRequiredService<LeaseVoters>();

        // A build must not take a real cluster's lease.
        var jobs = InspectedHost.IsCurrent ? [] : services.GetServices<SingletonRegistration>().ToList();
        if (jobs.Find(static job => job.Duration > QuorumLeaseStore.MaxDuration) is { } slow && services.GetService<ILeaseStore>() is null)
        {
            throw new RpcNetStartupException(
                $"The LeaseDuration of the singleton {slow.Name} is {slow.Duration}, and the quorum grants at most {QuorumLeaseStore.MaxDuration}. Shorten it, or use another store.");
        }

        All =
        [
            .. jobs.Select(job => new Singleton(
                new SingletonJob(
                    job.Name, job.Duration, (lease, token) => job.RunAsync(services, lease, token, _abandoning.Token), isDraining)
                {
                    Key = prefix is null || job.IsSharedByClusters ? job.Name : $"{prefix}/{job.Name}",
                    Class = job.Origin,
                    ReportsStrangers = !job.IsSharedByClusters && services.GetService<ILeaseStore>() is not null,
                },
                services.GetRequiredService<ClusterNode>(),
                services.GetService<ILeaseStore>() ?? new QuorumLeaseStore(voters, job.Name, job.Duration),
                services.GetClock(),
                services.GetRequiredService<ILoggerFactory>())),
        ];
    }

    public IReadOnlyList<Singleton> All { get; }

    /// <returns>Completes when all have stopped.</returns>
    public Task RunAsync()
    {
        lock (_gate)
        {
            return _running = Task.WhenAll(All.Select(singleton => Task.Run(() => singleton.RunAsync(_stopping.Token, _abandoning.Token))));
        }
    }

    /// <summary>Stops the jobs and hands them over. Can be called again.</summary>
    /// <param name="cancellationToken">Ends the wait for jobs that ignore their token.</param>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task running;
        lock (_gate)
        {
            running = _running;
        }

        await running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _abandoning.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
