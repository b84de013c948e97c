using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Utilities;

namespace RpcNet;

/// <summary>Empties the caches of Nerdbank.MessagePack when an assembly unloads. They fill again as they're used.</summary>
/// <remarks>
/// Dropping a serializer isn't enough: its cache is a weak table whose entries refer back to it, so a key such as typeof(string) keeps
/// it alive. The library has no method for this. If a version has other fields, the assembly stays loaded.
/// </remarks>
internal static class ConverterCaches
{
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly ConditionalWeakTable<object, object?> Caches = [];
    private static readonly PropertyInfo? Cache = typeof(MessagePackSerializer).GetProperty("ConverterCache", Hidden);

    public static MessagePackSerializer Track(MessagePackSerializer serializer)
    {
        if (Cache?.GetValue(serializer) is { } cache)
        {
            Caches.TryAdd(cache, null);
        }

        return serializer;
    }

    public static void ClearAtUnloadOf(Assembly assembly)
    {
        if (Fields.Known is { } fields && AssemblyLoadContext.GetLoadContext(assembly) is { } context)
        {
            context.Unloading -= fields.ClearAll;
            context.Unloading += fields.ClearAll;
        }
    }

    private sealed class Fields
    {
        private const string CacheType = "Nerdbank.MessagePack.ConverterCache, Nerdbank.MessagePack";

        private readonly FieldInfo? _converters = Type.GetType(CacheType)?.GetField("cachedConverters", Hidden);
        private readonly FieldInfo? _recent = Type.GetType(CacheType)?.GetField("lastConverters", Hidden);
        private readonly FieldInfo? _last = Type.GetType(CacheType)?.GetField("lastConverter", Hidden);
        private readonly FieldInfo? _byProvider = typeof(MultiProviderTypeCache).GetField("_providerCaches", Hidden);
        private readonly FieldInfo? _byType = typeof(TypeCache).GetField("_cache", Hidden);

        /// <summary>Null unless all fields are there, because a cache that is cleared in part may be inconsistent.</summary>
        public static Fields? Known { get; } = Find();

        private bool HaveKnownTypes => _converters?.FieldType == typeof(MultiProviderTypeCache)
            && _converters.DeclaringType == Cache?.PropertyType
            && _last is { FieldType.IsClass: true }
            && _recent?.FieldType.GetElementType() == _last.FieldType
            && _byProvider?.FieldType == typeof(ConditionalWeakTable<ITypeShapeProvider, TypeCache>)
            && _byType?.FieldType.HasSameMetadataDefinitionAs(typeof(ConditionalWeakTable<,>)) == true;

        public void ClearAll(AssemblyLoadContext context)
        {
            foreach (var (cache, _) in Caches)
            {
                if (_converters!.GetValue(cache) is { } converters)
                {
                    Clear(_byProvider!.GetValue(converters) as ConditionalWeakTable<ITypeShapeProvider, TypeCache> ?? []);
                    Array.Clear(_recent!.GetValue(cache) as object[] ?? []);
                    _last!.SetValue(cache, null);
                }
            }
        }

        private static Fields? Find()
        {
            if (new Fields() is { HaveKnownTypes: true } fields)
            {
                return fields;
            }

            // This runs in a module initializer, which has no logger.
            Trace.TraceWarning(
                "RpcNet can't clear the caches of Nerdbank.MessagePack {0} and PolyType {1}, so plugins may stay loaded. "
                    + "Update RpcNet, or use the versions that it depends on.",
                typeof(MessagePackSerializer).Assembly.GetName().Version,
                typeof(TypeCache).Assembly.GetName().Version);
            return null;
        }

        private void Clear(ConditionalWeakTable<ITypeShapeProvider, TypeCache> byProvider)
        {
            var clear = typeof(ConditionalWeakTable<,>).GetMethod(nameof(byProvider.Clear))!;
            foreach (var (_, cache) in byProvider)
            {
                if (_byType!.GetValue(cache) is { } table)
                {
                    ((MethodInfo)table.GetType().GetMemberWithSameMetadataDefinitionAs(clear)).Invoke(table, null);
                }
            }
        }
    }
}
