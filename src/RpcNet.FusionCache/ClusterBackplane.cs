using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace RpcNet.Caching;

/// <summary>Carries one cache's invalidations over a topic of the cluster.</summary>
internal sealed partial class ClusterBackplane(
    IClusterTopic<CacheNotice> topic, LocalEntries entries, Loads loads, FusionCacheOptions options, ILogger logger) : IFusionCacheBackplane
{
    /// <summary>FusionCache ignores messages with its own id.</summary>
    private const string LocalSource = "rpcnet";

    /// <summary>Begins the source of a notice that corrects the second level. A repair never causes another repair.</summary>
    private const string RepairSource = "rpcnet-repair:";

    private readonly FusionCacheEntryOptions _tagRepair = options.TagsDefaultEntryOptions.Duplicate();
    private readonly FusionCacheEntryOptions _keyRepair = new(TimeSpan.FromDays(1))
    {
        SkipMemoryCacheWrite = true,
        AllowBackgroundBackplaneOperations = false,
    };

    private readonly CancellationTokenSource _stop = new();
    private BackplaneSubscriptionOptions _subscription = null!;
    private FusionCache _cache = null!;
    private Task _receiving = Task.CompletedTask;

    private int PrefixLength => options.CacheKeyPrefix?.Length ?? 0;

    private SecondLevel? SecondLevel => entries.Cache?.DistributedCache as SecondLevel;

    /// <summary>Begins to receive. The cache has subscribed, and nobody has used it yet.</summary>
    public void Start(FusionCache cache)
    {
        _cache = cache;
        entries.Cache = cache;
        entries.BeforeUse = WrapSecondLevel;
        cache.Events.BackgroundFactorySuccess += (_, e) => DiscardIfUnlocked(e.Key);
        WrapSecondLevel();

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

    /// <summary>Publishing a notice never waits.</summary>
    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        PublishAsync(message, options, token).AsTask().GetAwaiter().GetResult();

    public async ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default)
    {
        var key = message.CacheKey!;
        var isSet = message.Action == BackplaneMessageAction.EntrySet;
        var isRepair = options == _keyRepair || options == _tagRepair;
        var last = loads.Current.Value;
        var load = isSet && last?.State.Key == key && last.Owns(message.Timestamp) ? last : null;
        if (load?.Kind == LoadKind.Fill || (isSet && loads.Find(key)?.FilledAt == message.Timestamp))
        {
            // A fill changes nothing for the others. Told of it, they would drop their entries and fill again, which would drop this one.
            // But auto-recovery forgets a key's unpublished invalidation as soon as the key is filled.
            if (SecondLevel is { IsRecovering: true } && !options.SkipDistributedCacheWrite)
            {
                if (load is { MayStayInFirstLevel: false })
                {
                    await RemoveAsync(key).ConfigureAwait(false);
                }

                await SendAsync(key, message.Action, message.Timestamp, isRepair: true).ConfigureAwait(false);
            }

            return;
        }

        int? written = null;
        var isOvertaken = false;
        if (entries.IsTag(key))
        {
            ApplyLocally(LocalSource, key, message.Action, message.Timestamp);
        }
        else
        {
            lock (loads.Gate)
            {
                isOvertaken = load is { WasRefused: true } or { MayBeFill: true, MayStayInSecondLevel: false };
                written = Evict(key, message.Action, message.Timestamp, isRepair);
                load?.State.WrittenHash = load.WrittenHash;
            }

            if (options.SkipMemoryCacheWrite && !isRepair)
            {
                ApplyLocally(LocalSource, key, BackplaneMessageAction.EntryExpire, loads.NextStamp());
            }
        }

        await SendAsync(key, message.Action, message.Timestamp, isRepair).ConfigureAwait(false);

        // A fill without the lock passes for a Set, so nothing has kept its value out of the second level.
        await (isOvertaken ? RemoveAsync(key) : RetractAsync(key, written)).ConfigureAwait(false);
    }

    /// <summary>The change has happened, so the others must learn of it even if the caller has given up.</summary>
    private async Task SendAsync(string key, BackplaneMessageAction action, long stamp, bool isRepair)
    {
        var source = (isRepair ? RepairSource : "") + _subscription.CacheInstanceId;
        var notice = new CacheNotice(_subscription.ChannelName!, source, action, key, stamp);
        await topic.PostAsync(notice).ConfigureAwait(false);
    }

    private void ApplyLocally(string source, string key, BackplaneMessageAction action, long stamp) =>
        _subscription.IncomingMessageHandler!(new BackplaneMessage(stamp) { SourceId = source, CacheKey = key, Action = action });

    private int? Evict(string key, BackplaneMessageAction action, long stamp, bool isRepair)
    {
        var written = loads.Outdate(key, inBothLevels: !isRepair);
        entries.EvictLoaded(key, keepsFallback: action != BackplaneMessageAction.EntryRemove, setAt: stamp);
        return written;
    }

    /// <summary>Nothing tells when a fill began that had no lock and ended in the background, so its value may be outdated.</summary>
    private void DiscardIfUnlocked(string key)
    {
        if (loads.Current.Value is { MayBeFill: true } load && load.State.Key == key)
        {
            entries.Remove(key);
            _cache.Remove(key[PrefixLength..], _keyRepair);
        }
    }

    /// <summary>The application can set up a second level at any time, and no event tells of it.</summary>
    private void WrapSecondLevel()
    {
        if (_cache.DistributedCache is null or Caching.SecondLevel)
        {
            return;
        }

        lock (loads.Gate)
        {
            if (_cache.DistributedCache is { } store and not Caching.SecondLevel)
            {
                var serializer = FusionInternals.Serializer(_cache);
                var wrapper = new SecondLevel(store, serializer, loads, entries, options, RetractAsync);
                _cache.SetupDistributedCache(wrapper, wrapper).SetupSerializer(serializer);
            }
        }
    }

    private async Task ReceiveAsync()
    {
        try
        {
            await foreach (var item in topic.SubscribeAsync(_stop.Token).ConfigureAwait(false))
            {
                if (item.IsGap)
                {
                    entries.DropAll();
                    LogDropped(logger, _cache.CacheName);
                }
                else if (IsForThisCache(item.Message))
                {
                    // Only a repair waits for the second level, and later notices must not. The task logs its failure.
                    _ = ApplyAsync(item.Message);
                }
            }
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // The cache is disposed.
        }
    }

    private bool IsForThisCache(CacheNotice notice) => notice.Channel == _subscription.ChannelName
        && notice.Source != _subscription.CacheInstanceId
        && notice.Source != RepairSource + _subscription.CacheInstanceId
        && !options.IgnoreIncomingBackplaneNotifications;

    /// <summary>Applies a notice to all that this member has now, whatever the sender's clock says.</summary>
    private async Task ApplyAsync(CacheNotice notice)
    {
        try
        {
            var key = notice.Key;
            var isRepair = notice.Source.StartsWith(RepairSource, StringComparison.Ordinal);
            var stamp = loads.NextStamp(after: _cache.HasDistributedCache ? notice.Timestamp : 0);
            if (entries.IsTag(key))
            {
                ApplyLocally(notice.Source, key, notice.Action, stamp);
                if (!isRepair && SecondLevel?.NewestStamp(key) > notice.Timestamp)
                {
                    // The sender's stamp is too low for entries that this member has seen in the second level.
                    await _cache.SetAsync(key[PrefixLength..], stamp, _tagRepair).ConfigureAwait(false);
                }
            }
            else if (isRepair && notice.Action == BackplaneMessageAction.EntrySet)
            {
                // This fill may stand in for an invalidation, so it also replaces what was Set here.
                entries.Remove(key);
            }
            else if (isRepair)
            {
                Evict(key, notice.Action, stamp: 0, isRepair);
            }
            else
            {
                // For a new value, FusionCache would read the second level at once, and all later notices would wait.
                var wouldRead = notice.Action == BackplaneMessageAction.EntrySet && _cache.HasDistributedCache;
                var written = loads.Outdate(key, inBothLevels: true);
                var action = wouldRead ? BackplaneMessageAction.EntryRemove : notice.Action;
                ApplyLocally(notice.Source, key, action, loads.NextStamp());
                await RetractAsync(key, written).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            if (!_stop.IsCancellationRequested)
            {
                LogFailed(logger, _cache.CacheName, e);
                entries.DropAll();
            }
        }
    }

    /// <summary>Takes back what a fill wrote, if it reached the second level after an invalidation did.</summary>
    private async Task RetractAsync(string key, int? writtenHash)
    {
        if (writtenHash is null || SecondLevel is not { } secondLevel || entries.IsTag(key))
        {
            return;
        }

        // If the read fails, the removal is the safe choice. FusionCache logs and repeats a removal that fails too.
        var reading = secondLevel.ReadHashAsync(key, _stop.Token);
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var found = reading.IsCompletedSuccessfully ? await reading.ConfigureAwait(false) : writtenHash;
        if (found == writtenHash)
        {
            await RemoveAsync(key).ConfigureAwait(false);
        }
        else if (found is not null)
        {
            // A member may have read the value before it was replaced.
            Evict(key, BackplaneMessageAction.EntryExpire, stamp: 0, isRepair: true);
            await SendAsync(key, BackplaneMessageAction.EntryExpire, loads.NextStamp(), isRepair: true).ConfigureAwait(false);
        }
    }

    private Task RemoveAsync(string key) => _cache.RemoveAsync(key[PrefixLength..], _keyRepair).AsTask();

    [LoggerMessage(6200, LogLevel.Information, "The cache {Cache} has dropped its local entries, because it may have missed invalidations")]
    private static partial void LogDropped(ILogger logger, string cache);

    [LoggerMessage(6201, LogLevel.Warning, "The cache {Cache} couldn't apply an invalidation, and drops its local entries")]
    private static partial void LogFailed(ILogger logger, string cache, Exception exception);
}
