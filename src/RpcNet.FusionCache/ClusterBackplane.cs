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

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(1);

    private readonly string _tagPrefix = options.CacheKeyPrefix + options.InternalStrings.TagCacheKeyPrefix;
    private readonly CancellationTokenSource _stop = new();
    private BackplaneSubscriptionOptions _subscription = null!;
    private IFusionCache _cache = null!;
    private Task _receiving = Task.CompletedTask;

    private string? Prefix => options.CacheKeyPrefix;

    /// <summary>Begins to receive. The cache has subscribed, and nobody has used it yet.</summary>
    public void Start(IFusionCache cache)
    {
        _cache = cache;

        locks.Repeat = (key, action) => _subscription.IncomingMessageHandler!(Translate(LocalSource, key, action, timestamp: 0));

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
        var (key, (isFill, isOutdated)) = (message.CacheKey!, locks.Classify(message));
        if (isFill)
        {
            // A fill changes nothing for the others. Told of it, they would drop their entries and fill again, which would drop this one.
            if (isOutdated && !IsTag(key))
            {
                await _cache.RemoveAsync(key[(Prefix?.Length ?? 0)..], options.Duplicate().SetSkipBackplaneNotifications(!_cache.HasDistributedCache), CancellationToken.None)
                    .ConfigureAwait(false);
            }

            return;
        }

        // A fill of this member may have stored its older value a moment ago, or be about to. Newer entries stay.
        Outdate(key, message.Action);
        ApplyLocally(key, IsTag(key) ? message.Action : BackplaneMessageAction.EntryExpire, message.Timestamp);

        // The change has happened, so the others must learn of it even if the caller has given up.
        await topic.PublishAsync(new CacheNotice(_subscription.ChannelName!, message.SourceId!, message.Action, key, message.Timestamp), CancellationToken.None)
            .ConfigureAwait(false);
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

        Outdate(notice.Key, notice.Action);
        await _subscription.IncomingMessageHandlerAsync!(Translate(notice.Source, notice.Key, notice.Action, notice.Timestamp)).ConfigureAwait(false);
    }

    /// <summary>Makes a message apply to all that this member has now, whatever the sender's clock says and in whatever order messages come.</summary>
    private BackplaneMessage Translate(string source, string key, BackplaneMessageAction action, long timestamp)
    {
        if (!_cache.HasDistributedCache)
        {
            return Create(source, key, action, FillLocks.Now + 1);
        }

        // For a new value, FusionCache would read the second level at once, and all later messages would wait for that.
        var isNewValue = action == BackplaneMessageAction.EntrySet && !IsTag(key);
        return Create(source, key, isNewValue ? BackplaneMessageAction.EntryRemove : action, Math.Max(timestamp, FillLocks.Now + 1));
    }

    /// <summary>RemoveByTag and Clear set an entry with such a key to their time.</summary>
    private bool IsTag(string key) => key.StartsWith(_tagPrefix, StringComparison.Ordinal);

    private void Outdate(string key, BackplaneMessageAction action)
    {
        locks.Outdate(key, action);
        if (IsTag(key))
        {
            locks.NoteRemovedTag();
        }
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
        var (names, reading) = (options.InternalStrings, options.TagsDefaultEntryOptions.Duplicate().SetDistributedCacheTimeouts(hardTimeout: ReadTimeout));
        foreach (var key in new[] { names.TagCacheKeyPrefix + names.ClearRemoveTag, names.TagCacheKeyPrefix + names.ClearExpireTag })
        {
            if (await _cache.GetOrDefaultAsync(key, 0L, reading, _stop.Token).ConfigureAwait(false) is > 0 and var cleared)
            {
                ApplyLocally(Prefix + key, BackplaneMessageAction.EntrySet, cleared);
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
