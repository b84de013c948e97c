using System.Runtime.CompilerServices;
using Microsoft.Extensions.Caching.Memory;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Internals;
using ZiggyCreatures.Caching.Fusion.Serialization;

namespace RpcNet.Caching;

/// <summary>FusionCache orders entries and tags by the time of day, and has no public way to replace that clock.</summary>
/// <remarks>Use the accessors only if <see cref="AreKnown"/>.</remarks>
internal static class FusionInternals
{
    private const string Namespace = "ZiggyCreatures.Caching.Fusion.Internals";
    private const string Entry = Namespace + ".IFusionCacheEntry, ZiggyCreatures.FusionCache";
    private const string MemoryEntry = Namespace + ".Memory.IFusionCacheMemoryEntry, ZiggyCreatures.FusionCache";

    private static readonly Type? EntryType = Type.GetType(Entry);

    public static Version? Version { get; } = typeof(FusionCache).Assembly.GetName().Version;

    /// <summary>The backplane also relies on the order of FusionCache's steps, which only the version can vouch for.</summary>
    public static bool AreKnown { get; } = Version is { Major: 2, Minor: 10 } && TryAccessors();

    public static long TimeOfDay => TimeProvider.System.GetUtcNow().UtcTicks;

    public static bool IsEntry(object? value) => EntryType!.IsInstanceOfType(value);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Timestamp")]
    public static extern long GetStamp([UnsafeAccessorType(Entry)] object entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "Touch")]
    public static extern void SetStamp([UnsafeAccessorType(MemoryEntry)] object entry, long? stamp);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_LogicalExpirationTimestamp")]
    public static extern long GetExpiration([UnsafeAccessorType(Entry)] object entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_LogicalExpirationTimestamp")]
    public static extern void SetExpiration([UnsafeAccessorType(Entry)] object entry, long ticks);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Tags")]
    public static extern string[]? GetTags([UnsafeAccessorType(Entry)] object entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_Tags")]
    public static extern void SetTags([UnsafeAccessorType(Entry)] object entry, string[]? tags);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Metadata")]
    public static extern FusionCacheEntryMetadata? GetMetadata([UnsafeAccessorType(Entry)] object entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern T GetValue<T>([UnsafeAccessorType(Entry)] object entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern void SetValue<T>([UnsafeAccessorType(Entry)] object entry, T value);

    [UnsafeAccessor(UnsafeAccessorKind.Field)]
    public static extern ref long ClearRemoveTimestamp(FusionCache cache);

    [UnsafeAccessor(UnsafeAccessorKind.Field)]
    public static extern ref long ClearExpireTimestamp(FusionCache cache);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_serializer")]
    public static extern ref IFusionCacheSerializer Serializer(FusionCache cache);

    /// <summary>The runtime binds an accessor at its first call, so this calls each one.</summary>
    private static bool TryAccessors()
    {
        const string Name = "rpcnet-check";
        try
        {
            using var memory = new MemoryCache(new MemoryCacheOptions());
            using var cache = new FusionCache(new FusionCacheOptions { CacheName = Name, EnableBestPracticesAdvisor = false }, memory);

            // The application may have changed FusionCache's global defaults.
            cache.Set(Name, 0L, new FusionCacheEntryOptions(TimeSpan.MaxValue) { SkipMemoryCacheWrite = false, EnableAutoClone = false });
            var entry = memory.Get(Name)!;
            SetStamp(entry, 1);
            SetExpiration(entry, 2);
            SetValue(entry, 3L);
            SetTags(entry, [Name]);
            _ = GetMetadata(entry);
            _ = Serializer(cache);
            return (GetStamp(entry), GetExpiration(entry), GetValue<long>(entry), GetTags(entry)) is (1, 2, 3, [Name])
                && (ClearRemoveTimestamp(cache), ClearExpireTimestamp(cache)) is (-1, -1);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }
}
