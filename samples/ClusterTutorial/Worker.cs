using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet;
using RpcNet.Cluster;

namespace ClusterTutorial;

public static class Worker
{
    public static void Configure(HostApplicationBuilder builder)
    {
        var settings = builder.Configuration;
        settings.AddRpcNetEnvironmentAliases("worker");
        settings["RpcNet:Listen:Address"] ??= "127.0.0.1:62001";
        settings["RpcNet:Cluster:Tags:label"] ??= "worker-1";
        settings["RpcNet:Cluster:Seeds:0"] ??= Director.DefaultAddress;

        builder.Services.AddRpcNet()
            .AddService<ICompute, ComputeService>()
            .AddCluster(o => o.Tags["role"] = "worker");
        builder.Services.AddHostedService<JoinLog>();
    }
}

public sealed class ComputeService(IClusterMembership cluster, TimeProvider time, ILogger<ComputeService> logger)
    : ICompute
{
    public async ValueTask<ComputeResult> ProcessTaskAsync(
        string taskId, byte[] data, CancellationToken cancellationToken)
    {
        var label = cluster.Local.Name;
        logger.LogInformation("📋 [{Label}] Processing task: {TaskId}", label, RpcText.ToPrintable(taskId));

        // The delay stands for real work.
        await Task.Delay(TimeSpan.FromMilliseconds(500), time, cancellationToken);
        return new ComputeResult(taskId, data, label);
    }
}

public sealed class JoinLog(IClusterMembership cluster, ILogger<JoinLog> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        logger.LogInformation("👷 Starting Worker '{Label}' at {Address}", cluster.Local.Name, cluster.Local.Address);
        await cluster.WaitForAsync(members => members.Any(m => m.HasTag("role", "director")), stoppingToken);
        logger.LogInformation("🚀 Worker '{Label}' is running and ready to handle requests", cluster.Local.Name);
    }
}
