using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using RpcNet.Cluster;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace RpcNet.Caching;

/// <summary>The backplane and first level for a FusionCache whose internals are unknown. It uses only public APIs.</summary>
/// <remarks>
/// The cache keeps and finds no values, so none can be stale, and it needs no notices. Other members may still cache,
/// so invalidations reach them and the second level. A Set looks like a fill here, so both remove the key.
/// </remarks>
internal sealed partial class CacheBypass(IClusterTopic<CacheNotice> topic, FusionCacheOptions settings, ILogger logger)
    : IFusionCacheBackplane, IMemoryCache
{
    private static readonly CancellationChangeToken Expired = new(new CancellationToken(canceled: true));

    private readonly string _tagPrefix = settings.CacheKeyPrefix + settings.InternalStrings.TagCacheKeyPrefix;
    private readonly FusionCacheEntryOptions _removal = new(TimeSpan.FromDays(1)) { AllowBackgroundBackplaneOperations = false };

    /// <summary>Auto-recovery reads a tag's removal from the first level when it repeats the write.</summary>
    private readonly MemoryCache _tags = new(new MemoryCacheOptions());
    private BackplaneSubscriptionOptions _subscription = null!;
    private IFusionCache? _cache;

    public void Start(IFusionCache cache)
    {
        _cache = cache;
        WrapSecondLevel();
        LogBypassed(logger, cache.CacheName, FusionInternals.Version);
    }

    public void Subscribe(BackplaneSubscriptionOptions options) => _subscription = options;

    public async ValueTask SubscribeAsync(BackplaneSubscriptionOptions options) => Subscribe(options);

    public void Unsubscribe()
    {
    }

    public ValueTask UnsubscribeAsync() => default;

    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        PublishAsync(message, options, token).AsTask().GetAwaiter().GetResult();

    public ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default)
    {
        var key = message.CacheKey!;
        var isValue = message.Action == BackplaneMessageAction.EntrySet && !IsTag(key);
        if (isValue && _cache is { HasDistributedCache: true })
        {
            // Auto-recovery repeats a failed removal, but not the write of a value that the first level lacks.
            return _cache.RemoveAsync(key[(settings.CacheKeyPrefix?.Length ?? 0)..], _removal, CancellationToken.None);
        }

        var notice = new CacheNotice(_subscription.ChannelName!, _subscription.CacheInstanceId!, message.Action, key, message.Timestamp);
        return topic.PostAsync(notice);
    }

    public ICacheEntry CreateEntry(object key)
    {
        WrapSecondLevel();
        var entry = _tags.CreateEntry(key);
        if (!IsTag(key))
        {
            entry.AddExpirationToken(Expired);
        }

        return entry;
    }

    public bool TryGetValue(object key, out object? value)
    {
        WrapSecondLevel();
        return _tags.TryGetValue(key, out value);
    }

    public void Remove(object key) => _tags.Remove(key);

    public void Dispose() => _tags.Dispose();

    private bool IsTag(object key) => key is string text && text.StartsWith(_tagPrefix, StringComparison.Ordinal);

    /// <summary>The application can set up a second level at any time, and no event tells of it.</summary>
    private void WrapSecondLevel()
    {
        if (_cache?.DistributedCache is { } store and not TagStore)
        {
            _cache.SetupDistributedCache(new TagStore(store, IsStoredTag));
        }
    }

    private bool IsStoredTag(string key)
    {
        if (settings.DistributedCacheKeyModifierMode == CacheKeyModifierMode.Prefix)
        {
            var format = FusionCacheOptions.DistributedCacheWireFormatVersion
                + settings.InternalStrings.DistributedCacheWireFormatSeparator;
            return key.Length > format.Length && IsTag(key[format.Length..]);
        }

        return IsTag(key);
    }

    [LoggerMessage(
        6202,
        LogLevel.Warning,
        "The cache {Cache} keeps no values, because RpcNet's backplane doesn't support FusionCache {Version}. "
            + "Use FusionCache 2.10.0, or update RpcNet")]
    private static partial void LogBypassed(ILogger logger, string cache, Version? version);

    /// <summary>Reads and writes only tags. Writing a value removes its key.</summary>
    private sealed class TagStore(IDistributedCache store, Func<string, bool> isTag) : IDistributedCache
    {
        public byte[]? Get(string key) => isTag(key) ? store.Get(key) : null;

        public Task<byte[]?> GetAsync(string key, CancellationToken token) =>
            isTag(key) ? store.GetAsync(key, token) : Task.FromResult<byte[]?>(null);

        public void Set(string key, byte[] value, DistributedCacheEntryOptions options)
        {
            if (isTag(key))
            {
                store.Set(key, value, options);
            }
            else
            {
                store.Remove(key);
            }
        }

        public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token) =>
            isTag(key) ? store.SetAsync(key, value, options, token) : store.RemoveAsync(key, token);

        public void Remove(string key) => store.Remove(key);

        public Task RemoveAsync(string key, CancellationToken token) => store.RemoveAsync(key, token);

        public void Refresh(string key) => store.Refresh(key);

        public Task RefreshAsync(string key, CancellationToken token) => store.RefreshAsync(key, token);
    }
}
