using Microsoft.Extensions.Hosting;
using Npgsql;
using RpcNet.Cluster;

namespace RpcNet.Coordination.Node;

internal sealed record Started(long FencingNumber);

/// <summary>Writes without a pause. The table "fence" refuses old fencing numbers, and "writes" notes each attempt.</summary>
internal sealed class Writer(NpgsqlDataSource data, ClusterLease lease, IClusterTopic<Started> topic) : BackgroundService
{
    private const string Write = """
        WITH fenced AS (UPDATE fence SET highest = $1 WHERE highest <= $1 RETURNING 1)
        INSERT INTO writes (fence, process, accepted) SELECT $1, $2, EXISTS (SELECT FROM fenced)
        """;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await topic.PublishAsync(new Started(lease.FencingNumber), stoppingToken);
        while (lease.IsHeld)
        {
            await using var command = data.CreateCommand(Write);
            command.Parameters.AddRange(new NpgsqlParameter[] { new() { Value = lease.FencingNumber }, new() { Value = Environment.ProcessId } });
            await command.ExecuteNonQueryAsync(CancellationToken.None);
            await Task.Delay(20, stoppingToken);
        }
    }
}

/// <summary>Prints what the topic brings.</summary>
internal sealed class Listener(IClusterTopic<Started> topic) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var printing = PrintAsync(stoppingToken);
        Console.WriteLine("listening");
        await printing;
    }

    private async Task PrintAsync(CancellationToken stoppingToken)
    {
        await foreach (var item in topic.SubscribeAsync(stoppingToken))
        {
            Console.WriteLine(item.IsGap ? "heard a gap" : $"heard {item.Message.FencingNumber}");
        }
    }
}
