using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion.Backplane;
using ZiggyCreatures.Caching.Fusion.Locking;

namespace RpcNet.Caching;

/// <summary>The lock of each key that is being filled. FusionCache holds it from before the factory until the value is stored.</summary>
/// <remarks>
/// That shows two things which a backplane isn't told: whether a value was invalidated while it was being loaded, and whether a message about a new
/// value comes from a fill or from Set. All members may be called concurrently.
/// </remarks>
internal sealed class FillLocks : IFusionCacheMemoryLocker
{
    private readonly Dictionary<string, Fill> _fills = new(StringComparer.Ordinal);

    /// <summary>FusionCache publishes a fill right after it has released the lock, in the same flow.</summary>
    private readonly AsyncLocal<Release?> _lastRelease = new();

    /// <summary>Repeats an invalidation that came during a fill, before the next reader gets the lock.</summary>
    public Action<string, BackplaneMessageAction>? Repeat { get; set; }

    /// <summary>FusionCache's timestamps come from the system's clock.</summary>
    public static long Now => TimeProvider.System.GetUtcNow().UtcTicks;

    /// <summary>Tells whether a message comes from a fill, and whether that fill's value may be too old already.</summary>
    public (bool IsFill, bool IsOutdated) Classify(BackplaneMessage message) =>
        message.Action == BackplaneMessageAction.EntrySet && _lastRelease.Value is { } last && last.Key == message.CacheKey && message.Timestamp < last.At
            // An entry's time decides whether a removed tag applies. That's the factory's start, but its end if it ran in the background.
            ? (true, last.IsOutdated || last.TagRemovedAt <= message.Timestamp)
            : default;

    public void NoteRemovedTag()
    {
        lock (_fills)
        {
            foreach (var fill in _fills.Values)
            {
                fill.TagRemovedAt ??= Now;
            }
        }
    }

    /// <summary>Notes an invalidation, before it's applied.</summary>
    public void Outdate(string key, BackplaneMessageAction action)
    {
        lock (_fills)
        {
            _fills.GetValueOrDefault(key)?.OutdatedBy = action;
        }
    }

    public void OutdateAll()
    {
        lock (_fills)
        {
            foreach (var fill in _fills.Values)
            {
                fill.OutdatedBy = BackplaneMessageAction.EntryRemove;
            }
        }
    }

    public async ValueTask<object?> AcquireLockAsync(
        string cacheName, string cacheInstanceId, string operationId, string key, TimeSpan timeout, ILogger? logger, CancellationToken token)
    {
        var (fill, isAcquired) = (Enter(key), false);
        try
        {
            isAcquired = await fill.Lock.WaitAsync(timeout, token).ConfigureAwait(false);
            return isAcquired ? fill : null;
        }
        finally
        {
            LeaveUnless(isAcquired, key, fill);
        }
    }

    public object? AcquireLock(string cacheName, string cacheInstanceId, string operationId, string key, TimeSpan timeout, ILogger? logger, CancellationToken token)
    {
        var (fill, isAcquired) = (Enter(key), false);
        try
        {
            isAcquired = fill.Lock.Wait(timeout, token);
            return isAcquired ? fill : null;
        }
        finally
        {
            LeaveUnless(isAcquired, key, fill);
        }
    }

    public void ReleaseLock(string cacheName, string cacheInstanceId, string operationId, string key, object? lockObj, ILogger? logger)
    {
        if (lockObj is not Fill fill)
        {
            return;
        }

        BackplaneMessageAction? outdatedBy;
        long? tagRemovedAt;
        lock (_fills)
        {
            (outdatedBy, tagRemovedAt, fill.OutdatedBy, fill.TagRemovedAt) = (fill.OutdatedBy, fill.TagRemovedAt, null, null);
        }

        try
        {
            if (outdatedBy is { } action)
            {
                Repeat?.Invoke(key, action);
            }
        }
        finally
        {
            _lastRelease.Value = new Release(key, Now, outdatedBy is not null, tagRemovedAt);
            fill.Lock.Release();
            LeaveUnless(false, key, fill);
        }
    }

    /// <summary>Fills that still run release their locks later.</summary>
    public void Dispose() => Repeat = null;

    private Fill Enter(string key)
    {
        lock (_fills)
        {
            if (!_fills.TryGetValue(key, out var fill))
            {
                _fills[key] = fill = new Fill();
            }

            fill.Users++;
            return fill;
        }
    }

    private void LeaveUnless(bool holdsLock, string key, Fill fill)
    {
        lock (_fills)
        {
            if (!holdsLock && --fill.Users == 0)
            {
                _fills.Remove(key);
            }
        }
    }

    private sealed record Release(string Key, long At, bool IsOutdated, long? TagRemovedAt);

    private sealed class Fill
    {
        public SemaphoreSlim Lock { get; } = new(1, 1);

        public int Users { get; set; }

        public BackplaneMessageAction? OutdatedBy { get; set; }

        public long? TagRemovedAt { get; set; }
    }
}
