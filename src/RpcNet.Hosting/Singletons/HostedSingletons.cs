using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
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
    /// <param name="options">The member's options.</param>
    /// <param name="isDraining">Whether a member should hand its jobs over.</param>
    public HostedSingletons(IServiceProvider services, ClusterOptions options, Func<ClusterMember, bool> isDraining)
    {
        // Every member answers the others, also one without singletons.
        var voters = services.GetRequiredService<LeaseVoters>();

        // A build must not run a job.
        All = InspectedHost.IsCurrent ? [] : [.. services.GetServices<SingletonRegistration>().Select(Create)];

        Singleton Create(SingletonRegistration job)
        {
            var store = services.GetService<ILeaseStore>();
            var run = new SingletonJob(
                job.Name, job.Duration, (lease, token) => job.RunAsync(services, lease, token, _abandoning.Token), isDraining)
            {
                Key = options.LeasePrefix is null || job.IsSharedByClusters ? job.Name : $"{options.LeasePrefix}/{job.Name}",
                Class = job.Origin,
                ReportsStrangers = !job.IsSharedByClusters && store is not null,
            };
            store ??= CreateQuorumStore(job, voters, options, services.GetRequiredService<IHostEnvironment>());
            return new Singleton(run, voters.Links.Node, store, services.GetClock(), services.GetRequiredService<ILoggerFactory>());
        }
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

    private static QuorumLeaseStore CreateQuorumStore(
        SingletonRegistration job, LeaseVoters voters, ClusterOptions options, IHostEnvironment environment)
    {
        if (job.Duration > QuorumLeaseStore.MaxDuration)
        {
            throw new RpcNetStartupException(
                $"The LeaseDuration of the singleton {job.Name} is {job.Duration}, and the quorum grants at most "
                + $"{QuorumLeaseStore.MaxDuration}. Shorten it, or use another store.");
        }

        var majority = options.Quorum == QuorumRule.Majority ? new KnownMajority(voters.Links.Node) : null;
        if (options.StaticQuorum is { } number)
        {
            return new QuorumLeaseStore(voters, new StatedQuorum(voters.Links.Node, number, majority), job.Name, job.Duration);
        }

        if (environment.IsDevelopment() && majority is not null)
        {
            return new QuorumLeaseStore(voters, majority, job.Name, job.Duration);
        }

        // Members keep nothing on disk, so they can't tell a new cluster from one that they have lost.
        throw new RpcNetStartupException(
            $"The singleton {job.Name} could run on two members at once, because it has no lease store and no stated quorum. "
            + $"Set {ClusterOptions.SectionName}:StaticQuorum to more than half of the most members that ever run together, such as "
            + "2 for three members, or 1 for a single process. Or call AddPostgreSqlLeases or AddKubernetesLeases.");
    }
}
