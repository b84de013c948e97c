using System.Reflection;
using Microsoft.Extensions.Caching.Distributed;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Internals.Distributed;
using ZiggyCreatures.Caching.Fusion.Serialization;
using static RpcNet.Caching.FusionInternals;

namespace RpcNet.Caching;

/// <summary>Applies the rule of <see cref="Loads"/> to the second level. Only a serializer sees its entries.</summary>
internal sealed class SecondLevel(
    IDistributedCache store,
    IFusionCacheSerializer serializer,
    Loads loads,
    LocalEntries entries,
    FusionCacheOptions settings,
    Func<string, int?, Task> retract) : IDistributedCache, IFusionCacheSerializer
{
    private const string Version = FusionCacheOptions.DistributedCacheWireFormatVersion;

    private readonly string _prefix = settings.DistributedCacheKeyModifierMode == CacheKeyModifierMode.Prefix
        ? Version + settings.InternalStrings.DistributedCacheWireFormatSeparator
        : "";

    private readonly string _suffix = settings.DistributedCacheKeyModifierMode == CacheKeyModifierMode.Suffix
        ? settings.InternalStrings.DistributedCacheWireFormatSeparator + Version
        : "";

    /// <summary>Tags share these slots, which bounds the memory. A collision costs one needless repair.</summary>
    private readonly long[] _newestStamps = new long[4096];
    private long _failedAt;

    /// <summary>Whether auto-recovery may still hold invalidations that it hasn't published.</summary>
    public bool IsRecovering => _failedAt != 0
        && TimeProvider.System.GetElapsedTime(_failedAt) - settings.DistributedCacheCircuitBreakerDuration
        < settings.AutoRecoveryDelay + TimeSpan.FromMinutes(1);

    /// <summary>The highest stamp of the entries with a tag that this member has read or written.</summary>
    public ref long NewestStamp(string tagKey) => ref _newestStamps[(uint)tagKey.GetHashCode() % _newestStamps.Length];

    public async Task<int?> ReadHashAsync(string key, CancellationToken token) =>
        await store.GetAsync(_prefix + key + _suffix, token).ConfigureAwait(false) is { } data ? Hash(data) : null;

    public byte[]? Get(string key) => ReadAsync(key, () => Task.FromResult(store.Get(key))).GetAwaiter().GetResult();

    public Task<byte[]?> GetAsync(string key, CancellationToken token) => ReadAsync(key, () => store.GetAsync(key, token));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        WriteAsync(key, value, async () => store.Set(key, value, options)).GetAwaiter().GetResult();

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token) =>
        WriteAsync(key, value, () => store.SetAsync(key, value, options, token));

    public void Remove(string key) => WriteAsync(key, null, async () => store.Remove(key)).GetAwaiter().GetResult();

    public Task RemoveAsync(string key, CancellationToken token) => WriteAsync(key, null, () => store.RemoveAsync(key, token));

    public void Refresh(string key) => store.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token) => store.RefreshAsync(key, token);

    public byte[] Serialize<T>(T? obj) => Link(PrepareWrite(obj!), serializer.Serialize(obj));

    public async ValueTask<byte[]> SerializeAsync<T>(T? obj, CancellationToken token) =>
        Link(PrepareWrite(obj!), await serializer.SerializeAsync(obj, token).ConfigureAwait(false));

    public T? Deserialize<T>(byte[] data) => NoteRead(data, serializer.Deserialize<T>(data));

    public async ValueTask<T?> DeserializeAsync<T>(byte[] data, CancellationToken token) =>
        NoteRead(data, await serializer.DeserializeAsync<T>(data, token).ConfigureAwait(false));

    private static int Hash(byte[]? data)
    {
        var hash = default(HashCode);
        hash.AddBytes(data);
        return hash.ToHashCode();
    }

    private async Task UseAsync(string key, Func<KeyState, Task> operation)
    {
        // The application can pass keys of its own, through IFusionCache.DistributedCache.
        var state = loads.Enter(key.Length < _prefix.Length + _suffix.Length ? key : key[_prefix.Length..^_suffix.Length]);
        try
        {
            await operation(state).ConfigureAwait(false);
        }
        catch
        {
            _failedAt = TimeProvider.System.GetTimestamp();
            throw;
        }
        finally
        {
            loads.Leave(state);
        }
    }

    private async Task<byte[]?> ReadAsync(string key, Func<Task<byte[]?>> read)
    {
        byte[]? copy = null;
        await UseAsync(key, async state =>
        {
            // A store may give the same array to all of its readers.
            var load = new Load(LoadKind.Read, state, loads.NextStamp());
            copy = await read().ConfigureAwait(false) is { } data ? Link(load, [.. data]) : null;
        }).ConfigureAwait(false);
        return copy;
    }

    private Task WriteAsync(string key, byte[]? data, Func<Task> write) => UseAsync(key, async state =>
    {
        var origin = loads.FindOrigin(data);
        if (origin is not { Kind: LoadKind.Fill } fill)
        {
            // This write replaces what earlier fills wrote.
            state.WrittenHash = null;
            origin?.WrittenHash = origin.MayBeFill ? Hash(data) : null;
            await write().ConfigureAwait(false);
        }
        else if (fill.MayStayInSecondLevel)
        {
            try
            {
                await write().ConfigureAwait(false);

                // Both arrays can live as long as the entry.
                loads.Origins.Remove(fill.Tags ?? []);
                loads.Origins.Remove(data!);
            }
            finally
            {
                // A write that failed may have arrived too.
                await retract(state.Key, EndWrite(fill, Hash(data))).ConfigureAwait(false);
            }
        }
    });

    private int? EndWrite(Load fill, int hash)
    {
        lock (loads.Gate)
        {
            fill.State.WrittenHash = fill.MayStayInSecondLevel ? hash : fill.State.WrittenHash;
            return fill.MayStayInSecondLevel ? null : hash;
        }
    }

    private byte[] Link(Load? load, byte[] data)
    {
        if (load is not null)
        {
            loads.Origins.AddOrUpdate(data, load);
        }

        return data;
    }

    private Load? PrepareWrite(object entry)
    {
        var stamp = GetStamp(entry);
        var load = loads.Current.Value is { } last && last.Owns(stamp) ? last : loads.FindOrigin(GetTags(entry));

        // FusionCache has counted the duration from the stamp, which can be far from the time of day.
        var createdAt = load?.CreatedAt ?? Math.Min(stamp, TimeOfDay);
        SetExpiration(entry, Math.Min(GetExpiration(entry) - stamp + createdAt, DateTime.MaxValue.Ticks));
        if (load is { CreatedAt: null })
        {
            var property = typeof(FusionCacheDistributedEntry<>).GetProperty(nameof(FusionCacheDistributedEntry<>.Timestamp))!;
            ((PropertyInfo)entry.GetType().GetMemberWithSameMetadataDefinitionAs(property)).SetValue(entry, load.Stamp);
        }

        // A removed tag outdates this load, but not the key's other loads.
        var removedAt = NoteTags(entry);
        if (load is { MayBeFill: true } && stamp <= removedAt)
        {
            // This write can't be skipped, because it may be a Set. So the key is removed after it.
            loads.Outdate(load.State.Key, inBothLevels: true);
        }

        return load?.Stamp <= removedAt ? load with { Stamp = 0 } : load;
    }

    private T? NoteRead<T>(byte[] data, T? entry)
    {
        if (entry is not null && loads.FindOrigin(data) is { } read)
        {
            read.CreatedAt = GetStamp(entry);
            loads.Mark(entry, read);
            NoteTags(entry);
            if (IsRecovering && !read.MayStayInFirstLevel)
            {
                // Auto-recovery copies what it has read into the existing entry, past the first level's check.
                entries.EvictLoaded(read.State.Key, keepsFallback: false);
            }
        }

        return entry;
    }

    /// <summary>Returns the stamp of the last removal of any of the entry's tags.</summary>
    private long NoteTags(object entry)
    {
        lock (loads.Gate)
        {
            loads.NextStamp(after: GetStamp(entry));
            var removedAt = 0L;
            foreach (var tagKey in entries.GetTagKeys(entry))
            {
                NewestStamp(tagKey) = Math.Max(NewestStamp(tagKey), GetStamp(entry));
                removedAt = Math.Max(removedAt, entries.GetRemoval(tagKey));
            }

            return removedAt;
        }
    }
}
