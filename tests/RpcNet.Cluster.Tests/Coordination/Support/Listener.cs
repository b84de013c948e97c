using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Support;

/// <summary>Keeps what a topic brings.</summary>
internal sealed class Listener<T>(IClusterTopic<T> topic) : BackgroundService
    where T : notnull
{
    private readonly ConcurrentQueue<TopicItem<T>> _items = new();

    public IClusterTopic<T> Topic => topic;

    public List<T> Messages => [.. _items.Where(static i => !i.IsGap).Select(static i => i.Message)];

    public int Gaps => _items.Count(static i => i.IsGap);

    public static void AddTo(IRpcNetBuilder rpc) =>
        rpc.Services.AddSingleton<Listener<T>>().AddHostedService(static p => p.GetRequiredService<Listener<T>>());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var item in topic.SubscribeAsync(stoppingToken))
        {
            _items.Enqueue(item);
        }
    }
}
