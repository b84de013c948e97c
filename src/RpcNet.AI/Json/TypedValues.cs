using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.AI;

namespace RpcNet.AI.Json;

/// <summary>Adds what their own JSON loses to the types of Microsoft.Extensions.AI: the kinds of values, and whether a function has failed.</summary>
/// <remarks>The added properties come last, so the values are there when they're read.</remarks>
internal static class TypedValues
{
    public static void Extend(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object || type.Type.Assembly != typeof(AIContent).Assembly)
        {
            return;
        }

        var options = type.Options;
        foreach (var property in type.Properties.ToList())
        {
            var (name, get, set) = ($"{property.Name}.kind", property.Get, property.Set);
            if (get is not null && set is not null && property.PropertyType == typeof(object))
            {
                Add<string>(type, name, o => ValueKinds.Of(get(o), options), (o, kind) => set(o, ValueKinds.Restore(get(o), kind, options)));
            }
            else if (get is not null && typeof(IDictionary<string, object?>).IsAssignableFrom(property.PropertyType))
            {
                Add<JsonArray>(
                    type, name, o => KindsOf((IDictionary<string, object?>?)get(o), options), (o, kinds) => Restore((IDictionary<string, object?>?)get(o), kinds, options));
            }
        }

        // Only the fact travels. The exception's text may hold secrets, and no model gets it.
        if (type.Type == typeof(FunctionResultContent))
        {
            Add<string>(
                type, "failed", static o => ((FunctionResultContent)o).Exception is null ? null : "The function failed.",
                static (o, text) => ((FunctionResultContent)o).Exception = new InvalidOperationException(text));
        }
        else if (type.Type == typeof(FunctionCallContent))
        {
            Add<string>(
                type, "failed", static o => ((FunctionCallContent)o).Exception is null ? null : "The arguments of the function can't be read.",
                static (o, text) => ((FunctionCallContent)o).Exception = new InvalidOperationException(text));
        }
    }

    /// <summary>Returns keys and kinds in turns. A JsonObject would take keys that differ only in case for the same.</summary>
    private static JsonArray? KindsOf(IDictionary<string, object?>? values, JsonSerializerOptions options)
    {
        JsonArray? kinds = null;
        foreach (var (key, value) in values ?? Enumerable.Empty<KeyValuePair<string, object?>>())
        {
            if (ValueKinds.Of(value, options) is { } kind)
            {
                (kinds ??= []).Add((JsonNode)key);
                kinds.Add((JsonNode)kind);
            }
        }

        return kinds;
    }

    private static void Restore(IDictionary<string, object?>? values, JsonArray kinds, JsonSerializerOptions options)
    {
        for (var i = 0; i + 1 < kinds.Count; i += 2)
        {
            var key = $"{kinds[i]}";
            if (values is not null && values.TryGetValue(key, out var value))
            {
                values[key] = ValueKinds.Restore(value, $"{kinds[i + 1]}", options);
            }
        }
    }

    /// <summary>Unlike JsonTypeInfo.CreateJsonPropertyInfo, this works with Native AOT.</summary>
    private static void Add<T>(JsonTypeInfo type, string name, Func<object, T?> get, Action<object, T> set)
        where T : class => type.Properties.Add(JsonMetadataServices.CreatePropertyInfo(type.Options, new JsonPropertyInfoValues<T>
        {
            IsProperty = true,
            IsPublic = true,
            DeclaringType = type.Type,
            PropertyName = name,
            JsonPropertyName = name,
            Getter = get,
            Setter = (owner, value) =>
            {
                if (value is not null)
                {
                    set(owner, value);
                }
            },
        }));
}
