using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.AI;

namespace RpcNet.AI.Json;

/// <summary>Converts the types of Microsoft.Extensions.AI to JSON and back, as their own attributes say, with <see cref="TypedValues"/>.</summary>
internal static class AIJson
{
    private static readonly JsonSerializerOptions s_options = new(AIJsonUtilities.DefaultOptions)
    {
        WriteIndented = false,
        TypeInfoResolver = AIJsonUtilities.DefaultOptions.TypeInfoResolver!.WithAddedModifier(TypedValues.Extend),
    };

    /// <exception cref="ArgumentException">The value contains something that has no JSON form.</exception>
    public static byte[] Write<T>(T value)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(value, TypeInfo<T>());
        }
        catch (Exception e) when (e is NotSupportedException or JsonException)
        {
            throw new ArgumentException(
                $"A part of {typeof(T).Name} can't be sent, because it has no JSON form. Use text, numbers, lists or JsonElement there: {e.Message}", e);
        }
    }

    /// <exception cref="RpcFaultException">InvalidArgument: the JSON is malformed.</exception>
    public static T Read<T>(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, TypeInfo<T>())
                ?? throw new RpcFaultException(RpcStatusCode.InvalidArgument, $"The call has null instead of a {typeof(T).Name}.");
        }
        catch (Exception e) when (e is NotSupportedException or JsonException)
        {
            throw new RpcFaultException(RpcStatusCode.InvalidArgument, $"The call has a malformed {typeof(T).Name}: {e.Message}", innerException: e);
        }
    }

    /// <summary>Writes the properties that have a JSON form. The others are meant for code in this process. Returns null if there are none.</summary>
    /// <remarks>They travel as the arguments of a call, because that dictionary can have keys that differ only in case.</remarks>
    public static byte[]? WriteProperties(IEnumerable<KeyValuePair<string, object?>>? properties) =>
        properties?.Where(HasJsonForm).ToDictionary() is { Count: > 0 } kept ? Write(new FunctionCallContent("", "", kept)) : null;

    /// <inheritdoc cref="Read"/>
    public static AdditionalPropertiesDictionary? ReadProperties(byte[]? json) => ReadProperties(json, StringComparer.OrdinalIgnoreCase) is { } values ? new(values) : null;

    /// <inheritdoc cref="Read"/>
    public static Dictionary<string, object?>? ReadProperties(byte[]? json, StringComparer comparer) =>
        json is null ? null : Read<FunctionCallContent>(json).Arguments?.DistinctBy(static p => p.Key, comparer).ToDictionary(comparer);

    /// <summary>Replaces numbers, text and truth values in JSON by those of .NET, which is what models look for.</summary>
    public static void Unwrap(AdditionalPropertiesDictionary? properties)
    {
        foreach (var (key, value) in properties?.ToList() ?? [])
        {
            if (value is JsonElement element)
            {
                properties![key] = element.ValueKind switch
                {
                    JsonValueKind.String => element.GetString(),
                    JsonValueKind.True => true,
                    JsonValueKind.False => false,
                    JsonValueKind.Number when element.TryGetInt32(out var small) => small,
                    JsonValueKind.Number when element.TryGetInt64(out var large) => large,
                    JsonValueKind.Number => element.GetDouble(),
                    _ => element,
                };
            }
        }
    }

    private static bool HasJsonForm(KeyValuePair<string, object?> property)
    {
        try
        {
            Write(property.Value);
            return true;
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            return false;
        }
    }

    private static JsonTypeInfo<T> TypeInfo<T>() => (JsonTypeInfo<T>)s_options.GetTypeInfo(typeof(T));
}
