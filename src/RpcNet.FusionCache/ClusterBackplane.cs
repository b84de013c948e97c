using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace RpcNet.Caching;

/// <summary>Carries one cache's invalidations over a topic of the cluster.</summary>
internal sealed partial class ClusterBackplane(
    IClusterTopic<CacheNotice> topic, LocalEntries entries, FillLocks locks, FusionCacheOptions options, ILogger logger) : IFusionCacheBackplane
{
    /// <summary>FusionCache ignores messages with its own id.</summary>
    private const string LocalSource = "rpcnet";

    private readonly CancellationTokenSource _stop = new();
    private BackplaneSubscriptionOptions _subscription = null!;
    private IFusionCache _cache = null!;
    private Task _receiving = Task.CompletedTask;

    /// <summary>Begins to receive. The cache has subscribed, and nobody has used it yet.</summary>
    public void Start(IFusionCache cache)
    {
        _cache = cache;

        // With a second level, the next read finds the new value there.
        locks.Repeat = (key, action) => ApplyLocally(key, cache.HasDistributedCache ? BackplaneMessageAction.EntryRemove : action, FillLocks.Now + 1);

        // The first user of the cache may be a request, whose ambient data must not live on here.
        using (ExecutionContext.IsFlowSuppressed() ? (IDisposable?)null : ExecutionContext.SuppressFlow())
        {
            _receiving = ReceiveAsync();
        }
    }

    public void Subscribe(BackplaneSubscriptionOptions options) => _subscription = options;

    public ValueTask SubscribeAsync(BackplaneSubscriptionOptions options)
    {
        Subscribe(options);
        return default;
    }

    public void Unsubscribe() => _stop.Cancel();

    public async ValueTask UnsubscribeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _receiving.ConfigureAwait(false);
    }

    /// <summary>A topic never makes its publisher wait.</summary>
    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        PublishAsync(message, options, token).AsTask().GetAwaiter().GetResult();

    public async ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default)
    {
        var (key, isFill) = (message.CacheKey!, locks.IsFromFill(message));

        // The others couldn't fetch this value. They would drop theirs and fill again, which would drop this one, and so on.
        if (isFill && (!_cache.HasDistributedCache || options.SkipDistributedCacheWrite))
        {
            return;
        }

        // The change has happened, so the others must learn of it even if the caller has given up.
        await topic.PublishAsync(new CacheNotice(_subscription.ChannelName!, message.SourceId!, message.Action, key, message.Timestamp), CancellationToken.None)
            .ConfigureAwait(false);
        if (!isFill)
        {
            // A fill of this member may have stored its older value a moment ago, or be about to. Newer entries stay.
            locks.Outdate(key, message.Action);
            ApplyLocally(key, message.Action == BackplaneMessageAction.EntrySet ? message.Action : BackplaneMessageAction.EntryExpire, message.Timestamp);
        }
    }

    private static BackplaneMessage Create(string source, string key, BackplaneMessageAction action, long timestamp) =>
        new(timestamp) { SourceId = source, CacheKey = key, Action = action };

    private void ApplyLocally(string key, BackplaneMessageAction action, long timestamp) => _subscription.IncomingMessageHandler!(Create(LocalSource, key, action, timestamp));

    private async Task ReceiveAsync()
    {
        try
        {
            await foreach (var item in topic.SubscribeAsync(_stop.Token).ConfigureAwait(false))
            {
                try
                {
                    await (item.IsGap ? RecoverAsync() : ApplyAsync(item.Message)).ConfigureAwait(false);
                }
                catch (Exception e) when (!_stop.IsCancellationRequested)
                {
                    LogFailed(logger, _cache.CacheName, e);
                    DropAll();
                }
            }
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // The cache is disposed.
        }
    }

    private async Task ApplyAsync(CacheNotice notice)
    {
        if (notice.Channel != _subscription.ChannelName || notice.Source == _subscription.CacheInstanceId)
        {
            return;
        }

        // Without a second level, every entry has a time of this machine. So the time of arrival makes the sender's clock irrelevant.
        locks.Outdate(notice.Key, notice.Action);
        var timestamp = _cache.HasDistributedCache ? notice.Timestamp : FillLocks.Now + 1;
        await _subscription.IncomingMessageHandlerAsync!(Create(notice.Source, notice.Key, notice.Action, timestamp)).ConfigureAwait(false);
    }

    private async Task RecoverAsync()
    {
        DropAll();
        LogDropped(logger, _cache.CacheName);
        if (!_cache.HasDistributedCache || options.DisableTagging)
        {
            return;
        }

        // FusionCache reads the times of tags from the second level again, but keeps those of Clear in fields.
        var names = options.InternalStrings;
        foreach (var key in new[] { names.TagCacheKeyPrefix + names.ClearRemoveTag, names.TagCacheKeyPrefix + names.ClearExpireTag })
        {
            if (await _cache.GetOrDefaultAsync(key, 0L, options.TagsDefaultEntryOptions, _stop.Token).ConfigureAwait(false) is > 0 and var cleared)
            {
                ApplyLocally(options.CacheKeyPrefix + key, BackplaneMessageAction.EntrySet, cleared);
            }
        }
    }

    private void DropAll()
    {
        locks.OutdateAll();
        entries.DropAll();
    }

    [LoggerMessage(6200, LogLevel.Information, "The cache {Cache} has dropped its local entries, because it may have missed invalidations")]
    private static partial void LogDropped(ILogger logger, string cache);

    [LoggerMessage(6201, LogLevel.Warning, "The cache {Cache} couldn't apply an invalidation, and drops its local entries")]
    private static partial void LogFailed(ILogger logger, string cache, Exception exception);
}
