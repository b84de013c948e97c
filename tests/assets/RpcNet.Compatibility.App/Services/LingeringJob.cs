using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;

namespace RpcNet.Compatibility.App.Services;

/// <summary>Runs on after it's cancelled, until it's told to end. So its member keeps a lease that the others want.</summary>
internal sealed class LingeringJob(ClusterLease lease, JobState state) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        state.FencingNumber = lease.FencingNumber;
        await state.MayEnd.WaitAsync(CancellationToken.None);
        state.FencingNumber = 0;
    }
}

internal sealed class JobState
{
    /// <summary>0 while the job doesn't run on this member.</summary>
    public long FencingNumber { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public SemaphoreSlim MayEnd { get; } = new(0);
}
