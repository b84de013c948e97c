using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Applications;

/// <summary>A job that every worker can run. No two do so at once, and one does in the end.</summary>
internal sealed class SingletonRuns(Deployment deployment, Story story)
{
    private readonly List<Job> _runs = [];

    /// <summary>No StaticQuorum fits a deployment whose size is drawn, so the job uses the test cluster's store.</summary>
    public void AddTo(HostApplicationBuilder builder) => builder.Services
        .AddSingleton(static services => services.GetRequiredKeyedService<ILeaseStore>(typeof(IRpcNetBuilder)))
        .AddSingleton(this).AddRpcNet().AddClusterSingleton<Job>();

    public async Task CheckAsync()
    {
        for (var second = 0; second < 60 && !IsRunning(); second++)
        {
            await deployment.AdvanceAsync(1);
        }

        story.Check(IsRunning(), "nobody runs the singleton");

        bool IsRunning() => _runs is [.., { IsOver: false, Lease.IsHeld: true }];
    }

    private void Begin(Job job)
    {
        lock (_runs)
        {
            story.Tell($"{job.Worker.Name} runs the singleton");
            foreach (var earlier in _runs)
            {
                // A killed or paused process can't end its job, but must know that it's over when it continues.
                story.Check(
                    earlier.IsOver || (!earlier.Lease.IsHeld && (earlier.Worker.Node.IsPaused || earlier.IsKilled)), $"{earlier.Worker.Name} still runs the singleton");
                story.Check(earlier.Lease.FencingNumber < job.Lease.FencingNumber, "the fencing number hasn't grown");
            }

            _runs.Add(job);
        }
    }

    private sealed class Job(SingletonRuns runs, Replica worker, ClusterLease lease, IHost host, TimeProvider time) : BackgroundService
    {
        public Replica Worker => worker;

        public ClusterLease Lease => lease;

        public bool IsOver { get; private set; }

        public bool IsKilled => !worker.Node.IsRunning || worker.Node.Services != host.Services;

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            runs.Begin(this);
            await Task.Delay(Timeout.InfiniteTimeSpan, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TimeSpan.FromMilliseconds(200), time, CancellationToken.None);
            IsOver = true;
        }
    }
}
