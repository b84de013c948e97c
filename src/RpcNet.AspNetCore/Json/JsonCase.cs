using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RpcNet.AspNetCore.Json;

/// <summary>Lets the names of a type with [RpcJson] match in any case, as in a minimal API.</summary>
internal static class JsonCase
{
    /// <summary>Returns the type unchanged if the case of a name can matter anywhere in it.</summary>
    public static JsonTypeInfo Relax(JsonTypeInfo type) => NeedsCase(type, seen: [])
        ? type
        : new JsonSerializerOptions(type.Options) { PropertyNameCaseInsensitive = true }.GetTypeInfo(type.Type);

    private static bool NeedsCase(JsonTypeInfo type, HashSet<Type> seen)
    {
        var members = type.Properties;
        var hasTwins = members.DistinctBy(static m => m.Name, StringComparer.OrdinalIgnoreCase).Count() < members.Count;
        if (hasTwins || members.Any(static m => m.IsExtensionData))
        {
            return true;
        }

        IEnumerable<Type?> parts =
        [
            type.ElementType,
            .. members.Where(IsPlain).Select(static m => m.PropertyType),
            .. type.PolymorphismOptions?.DerivedTypes.Select(static derived => derived.DerivedType) ?? [],
            .. type.UnionCases.Select(static union => union.CaseType),
        ];
        return parts.OfType<Type>().Where(seen.Add).Any(part => type.Options.TryGetTypeInfo(part, out var info) && NeedsCase(info, seen));
    }

    /// <summary>An ignored member has no accessors, and its type may not be valid for JSON.</summary>
    private static bool IsPlain(JsonPropertyInfo member) => member.CustomConverter is null && member is not { Get: null, Set: null };
}
