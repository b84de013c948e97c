using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.AI;

namespace RpcNet.AI.Json;

/// <summary>Names the types of values that are declared as object, and gives such values their types back.</summary>
/// <remarks>
/// The clients of models test these types: a string is a tool's text, but a JsonElement with the same string is JSON. The list is closed, so that a peer can't
/// choose which types this process creates.
/// </remarks>
internal static class ValueKinds
{
    /// <summary>Begins the kind of a value that has a text but no JSON, such as OpenAI's ChatImageDetailLevel. The text follows.</summary>
    private const string TextPrefix = "text:";

    private static readonly (string Name, Type? Type)[] Kinds =
    [
        ("string", typeof(string)),
        ("bool", typeof(bool)),
        ("char", typeof(char)),
        ("byte", typeof(byte)),
        ("sbyte", typeof(sbyte)),
        ("short", typeof(short)),
        ("ushort", typeof(ushort)),
        ("int", typeof(int)),
        ("uint", typeof(uint)),
        ("long", typeof(long)),
        ("ulong", typeof(ulong)),
        ("float", typeof(float)),
        ("double", typeof(double)),
        ("decimal", typeof(decimal)),
        ("Guid", typeof(Guid)),
        ("Uri", typeof(Uri)),
        ("DateTime", typeof(DateTime)),
        ("DateTimeOffset", typeof(DateTimeOffset)),
        ("TimeSpan", typeof(TimeSpan)),
        ("bytes", typeof(byte[])),
        ("string[]", typeof(string[])),
        ("strings", typeof(List<string>)),
        ("content", typeof(AIContent)),
        ("contents", typeof(IEnumerable<AIContent>)),
        ("objects", typeof(List<Dictionary<string, JsonElement>>)),
        ("anthropic-cache", Type.GetType("Anthropic.Models.Messages.CacheControlEphemeral, Anthropic")),
        ("anthropic-beta-cache", Type.GetType("Anthropic.Models.Beta.Messages.BetaCacheControlEphemeral, Anthropic")),
    ];

    /// <summary>Returns null for a value that arrives as a JsonElement.</summary>
    public static string? Of(object? value, JsonSerializerOptions options)
    {
        if (value is null or JsonElement)
        {
            return null;
        }

        foreach (var (name, type) in Kinds)
        {
            if (type?.IsInstanceOfType(value) == true)
            {
                return name;
            }
        }

        return value switch
        {
            IEnumerable<string> => "string[]",
            ValueType when options.GetTypeInfo(value.GetType()) is { Kind: JsonTypeInfoKind.Object, Properties.Count: 0 } =>
                TextPrefix + Convert.ToString(value, CultureInfo.InvariantCulture),
            _ => null,
        };
    }

    /// <summary>Returns the value itself if this process doesn't know its kind.</summary>
    /// <exception cref="JsonException">The value isn't of that kind.</exception>
    public static object? Restore(object? value, string kind, JsonSerializerOptions options) =>
        kind.StartsWith(TextPrefix, StringComparison.Ordinal) ? kind[TextPrefix.Length..]
        : value is JsonElement json && Array.Find(Kinds, k => k.Name == kind).Type is { } type && options.TryGetTypeInfo(type, out var info) ? json.Deserialize(info)
        : value;
}
