using RpcNet.Cluster;

namespace RpcNet.Caching;

/// <summary>Publishes the notices of caches.</summary>
internal static class CacheTopic
{
    /// <summary>
    /// Publishes without waiting for the member to join its cluster, so that the cache works while the seeds are down. The topic
    /// keeps the notice, and the other members get it or a gap when they meet this one.
    /// </summary>
    public static ValueTask PostAsync(this IClusterTopic<CacheNotice> topic, CacheNotice notice)
    {
        using var waiting = new CancellationTokenSource();
        var publishing = topic.PublishAsync(notice, waiting.Token);
        if (publishing.IsCompleted)
        {
            return publishing;
        }

        waiting.Cancel();
        return ValueTask.CompletedTask;
    }
}
