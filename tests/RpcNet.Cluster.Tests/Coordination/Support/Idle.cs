using Microsoft.Extensions.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Support;

/// <summary>A job that only holds its lease.</summary>
internal class Idle : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
}
