using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Primitives;
using ZiggyCreatures.Caching.Fusion;
using static RpcNet.Caching.FusionInternals;

namespace RpcNet.Caching;

/// <summary>Applies the rule of <see cref="Loads"/> to the first level, and can drop all of its entries at once.</summary>
/// <remarks>
/// FusionCache's own Clear would also make the second level's entries invalid, and needs tags. Clearing the memory cache would hit its other users.
/// </remarks>
internal sealed class LocalEntries(IMemoryCache memory, Loads loads, FusionCacheOptions options) : IMemoryCache
{
    private readonly string _tagPrefix = options.CacheKeyPrefix + options.InternalStrings.TagCacheKeyPrefix;
    private readonly string[] _clearTags = [options.InternalStrings.ClearRemoveTag, options.InternalStrings.ClearExpireTag];
    private readonly long[] _clearedAt = new long[2];
    private Generation _generation = new();
    private long _tagRemovedAtTimeOfDay;

    public FusionCache? Cache { get; set; }

    /// <summary>Runs early in an operation, before FusionCache turns to the second level.</summary>
    public Action? BeforeUse { get; set; }

    /// <summary>RemoveByTag and Clear set an entry with such a key to their stamp.</summary>
    public bool IsTag(string key) => key.StartsWith(_tagPrefix, StringComparison.Ordinal);

    public IEnumerable<string> GetTagKeys(object entry) => _clearTags.Concat(GetTags(entry) ?? []).Select(tag => _tagPrefix + tag);

    public long GetRemoval(string tagKey) => Peek(tagKey) is { } entry ? GetValue<long>(entry) : 0;

    /// <summary>Entries with fail-safe or eager refresh have metadata.</summary>
    public bool MayHaveFallback(string key) => Peek(key) is { } entry && GetMetadata(entry) is not null;

    public void DropAll()
    {
        lock (loads.Gate)
        {
            loads.OutdateAll();
            _generation.End();
            _generation = new Generation();
            if (Cache is { HasDistributedCache: true })
            {
                // This makes FusionCache read them from the second level again, as it does with tags.
                ClearRemoveTimestamp(Cache) = -1;
                ClearExpireTimestamp(Cache) = -1;
            }
        }
    }

    /// <summary>Removes or expires an entry, unless it comes from this member's last Set.</summary>
    public void EvictLoaded(string key, bool keepsFallback, long setAt = 0)
    {
        lock (loads.Gate)
        {
            if (Peek(key) is { } entry && GetStamp(entry) != setAt && GetStamp(entry) != loads.Find(key)?.SetAt)
            {
                SetExpiration(entry, 0);
                if (!keepsFallback)
                {
                    memory.Remove(key);
                }
            }
        }
    }

    /// <summary>A store looks like a Set until its flow releases the key's lock, which follows at once.</summary>
    public void EndFill(Load fill)
    {
        lock (loads.Gate)
        {
            var stored = loads.Current.Value is { } last && last.State == fill.State && last.Stamp > fill.Stamp ? last : null;
            if (stored?.Entry is { } entry)
            {
                SetStamp(entry, fill.Stamp);
                fill.CreatedAt = stored.CreatedAt;
                fill.State.FilledAt = fill.Stamp;
                if (Cache is { HasDistributedCache: true })
                {
                    // Auto-recovery writes the entry in another flow.
                    loads.Mark(entry, fill);
                }
            }

            if (!fill.MayStayInFirstLevel)
            {
                EvictLoaded(fill.State.Key, keepsFallback: stored is not { WasRefused: false });
            }

            fill.EndedAt = TimeOfDay;
            loads.Current.Value = fill;
        }
    }

    public ICacheEntry CreateEntry(object key)
    {
        BeforeUse?.Invoke();
        return new PendingEntry(memory.CreateEntry(key), this);
    }

    public bool TryGetValue(object key, out object? value)
    {
        BeforeUse?.Invoke();
        if (Cache is { } cache)
        {
            RestoreClear(ref ClearRemoveTimestamp(cache), _clearedAt[0]);
            RestoreClear(ref ClearExpireTimestamp(cache), _clearedAt[1]);
        }

        return memory.TryGetValue(key, out value);
    }

    public void Remove(object key)
    {
        BeforeUse?.Invoke();

        // FusionCache also calls this in place of a store, for a value that is meant for the second level only.
        loads.Outdate((string)key, inBothLevels: false);
        memory.Remove(key);
    }

    /// <summary>The memory cache may be the application's, and one of our own holds nothing but memory.</summary>
    public void Dispose() => DropAll();

    /// <summary>FusionCache takes its field from the time of day or a slow read, and both can be before the stamp.</summary>
    private static void RestoreClear(ref long field, long clearedAt)
    {
        if (field is >= 0 and var seen && seen < clearedAt)
        {
            Interlocked.CompareExchange(ref field, clearedAt, seen);
        }
    }

    /// <summary>Spots most outdated fills before readers can see them. <see cref="EndFill"/> decides by stamps.</summary>
    private static bool SeemsOlder(long createdAt, long timeOfDay) =>
        createdAt > TimeOfDay || (createdAt < timeOfDay && timeOfDay <= TimeOfDay);

    private object? Peek(string key) => memory.Get(key) is var entry && IsEntry(entry) ? entry : null;

    private void Store(ICacheEntry target, object entry)
    {
        // Disposing of the target stores it, if it has a value.
        using (loads.Gate.EnterScope())
        using (target)
        {
            var isAdmitted = Admit((string)target.Key, entry);
            if (isAdmitted)
            {
                target.AddExpirationToken(_generation).Value = entry;
            }
        }
    }

    private bool Admit(string key, object entry)
    {
        var createdAt = GetStamp(entry);
        var stamp = loads.NextStamp(after: createdAt);

        // A factory that answers "not modified" reuses the tags of what was read, but makes a new entry.
        var origin = loads.FindOrigin(GetTags(entry));
        var read = origin?.Kind == LoadKind.Read && origin.CreatedAt == createdAt ? origin : null;
        if (IsTag(key))
        {
            StampTag(key, entry, stamp, isRead: read is not null);
        }

        if (read is not null)
        {
            loads.Origins.Remove(read.Tags!);
            return read.MayStayInFirstLevel;
        }

        var state = loads.Enter(key);
        var mayBeFill = !IsTag(key) && (state.Lock.CurrentCount == 0 || state.WasLockRefused);
        var isRefused = mayBeFill && SeemsOlder(createdAt, state.EvictedAtTimeOfDay);
        SetStamp(entry, mayBeFill && SeemsOlder(createdAt, _tagRemovedAtTimeOfDay) ? createdAt : stamp);
        state.SetAt = isRefused ? state.SetAt : GetStamp(entry);
        loads.Current.Value = new Load(LoadKind.Set, state, stamp)
        {
            Entry = entry,
            CreatedAt = createdAt,
            WasRefused = isRefused,
            MayBeFill = mayBeFill && state.WasLockRefused,
        };
        loads.Leave(state);
        return !isRefused;
    }

    /// <summary>A removal covers all that this member has seen, and nothing takes a removal back.</summary>
    private void StampTag(string key, object entry, long stamp, bool isRead)
    {
        var known = GetRemoval(key);
        var given = GetValue<long>(entry);

        // FusionCache's factory for tags returns 0 or the previous value.
        var isRemoval = !isRead && given != 0 && given != known;
        var removedAt = Math.Max(given, isRemoval ? stamp : known);
        SetValue(entry, removedAt);
        loads.NextStamp(after: removedAt);
        _tagRemovedAtTimeOfDay = isRemoval ? TimeOfDay : _tagRemovedAtTimeOfDay;
        if (Array.IndexOf(_clearTags, key[_tagPrefix.Length..]) is >= 0 and var clear)
        {
            _clearedAt[clear] = Math.Max(_clearedAt[clear], removedAt);
        }
    }

    /// <summary>Holds the value back until it's admitted.</summary>
    private sealed class PendingEntry(ICacheEntry target, LocalEntries owner) : ICacheEntry
    {
        public object Key => target.Key;

        public object? Value { get; set; }

        public DateTimeOffset? AbsoluteExpiration { get => target.AbsoluteExpiration; set => target.AbsoluteExpiration = value; }

        public TimeSpan? AbsoluteExpirationRelativeToNow
        {
            get => target.AbsoluteExpirationRelativeToNow;
            set => target.AbsoluteExpirationRelativeToNow = value;
        }

        public TimeSpan? SlidingExpiration { get => target.SlidingExpiration; set => target.SlidingExpiration = value; }

        public IList<IChangeToken> ExpirationTokens => target.ExpirationTokens;

        public IList<PostEvictionCallbackRegistration> PostEvictionCallbacks => target.PostEvictionCallbacks;

        public CacheItemPriority Priority { get => target.Priority; set => target.Priority = value; }

        public long? Size { get => target.Size; set => target.Size = value; }

        public void Dispose() => owner.Store(target, Value!);
    }

    /// <summary>The memory cache asks it with each read, and when it looks for expired entries.</summary>
    private sealed class Generation : IChangeToken
    {
        private volatile bool _hasEnded;

        public bool HasChanged => _hasEnded;

        public bool ActiveChangeCallbacks => false;

        public void End() => _hasEnded = true;

        public IDisposable RegisterChangeCallback(Action<object?> callback, object? state) => default(CancellationTokenRegistration);
    }
}
