using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet;
using RpcNet.Cluster;

namespace ClusterTutorial;

public static class Director
{
    public const string DefaultAddress = "127.0.0.1:61000";

    public static void Configure(HostApplicationBuilder builder)
    {
        var settings = builder.Configuration;
        settings.AddRpcNetEnvironmentAliases("director");
        settings["RpcNet:Listen:Address"] ??= DefaultAddress;
        settings["RpcNet:Cluster:Tags:label"] ??= "director";

        builder.Services.AddRpcNet()
            .AddCluster(o => o.Tags["role"] = "director")
            .AddDirector();
        builder.Services.AddHostedService<ClusterEventLog>();
    }
}

public sealed class ClusterEventLog(IClusterMembership cluster, ILogger<ClusterEventLog> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        logger.LogInformation("🚀 Director ready - listening on {Address}", cluster.Local.Address);
        await foreach (var change in cluster.SubscribeAsync(stoppingToken))
        {
            switch (change)
            {
                case ClusterSnapshot:
                    LogPool();
                    break;
                case NodeJoined e:
                    LogChange(e, "joined");
                    break;
                case NodeLeft e:
                    LogChange(e, "left");
                    break;
                case NodeFailed e:
                    LogChange(e, "failed");
                    break;
            }
        }
    }

    private void LogChange(MemberEvent change, string what)
    {
        logger.LogInformation("Node {Name} {Change}", RpcText.ToPrintable(change.Member.Name), what);
        LogPool();
    }

    private void LogPool()
    {
        var workers = cluster.MembersWithTags(m => m.HasTag("role", "worker"));
        logger.LogInformation("📊 Worker pool status: {Count} workers available", workers.Length);
        foreach (var worker in workers)
        {
            logger.LogInformation("   - {Label} at {Address}", RpcText.ToPrintable(worker.Name), worker.Address);
        }
    }
}
