using System.Runtime.CompilerServices;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Internals;
using ZiggyCreatures.Caching.Fusion.Serialization;

namespace RpcNet.Caching;

/// <summary>FusionCache orders entries and tags by the time of day, and has no public way to replace that clock.</summary>
internal static class FusionInternals
{
    private const string Namespace = "ZiggyCreatures.Caching.Fusion.Internals";
    private const string Entry = Namespace + ".IFusionCacheEntry, ZiggyCreatures.FusionCache";
    private const string MemoryEntry = Namespace + ".Memory.IFusionCacheMemoryEntry, ZiggyCreatures.FusionCache";

    public static Type EntryType { get; } = Type.GetType(Entry, throwOnError: true)!;

    public static long TimeOfDay => TimeProvider.System.GetUtcNow().UtcTicks;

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
}
