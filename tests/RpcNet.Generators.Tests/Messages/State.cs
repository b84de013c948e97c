using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>Prints all that's in a value, with private fields, the order of items and string comparers. It knows nothing of RpcNet.</summary>
internal static class State
{
    public static string Of(object? value) => value switch
    {
        null => "null",
        _ when !RuntimeHelpers.TryEnsureSufficientExecutionStack() => throw new InvalidDataException("The value has a cycle."),
        Delegate or MemberInfo or Pointer => value.ToString()!,
        Enum constant => constant.ToString("D"),
        string text => $"\"{text}\"",
        JsonElement { ValueKind: JsonValueKind.Undefined } => "undefined",
        JsonElement or JsonDocument or JsonNode => "json " + JsonSerializer.Serialize(value),

        // The JSON converters of some packages read every time as UTC, and one that's unset has no zone to keep.
        DateTime { Ticks: 0 } => "unset",
        DateTime or DateTimeOffset or TimeOnly => ((IFormattable)value).ToString("O", CultureInfo.InvariantCulture),

        // These have several inner forms for one value.
        IEnumerable items when value.GetType().Namespace == "Google.Protobuf.Collections" => Items(items),
        _ when value.GetType().FullName == "k8s.Models.ResourceQuantity" => value.ToString()!,
        _ when value.GetType().GetInterface("Stripe.IStripeEntity") is not null => JsonSerializer.Serialize(value),
        _ when !IsOfFramework(value.GetType()) => Fields(value) + (value is IEnumerable own ? Items(own) : ""),
        IFormattable or System.Net.EndPoint or bool => Convert.ToString(value, CultureInfo.InvariantCulture)!,
        IEnumerable items => Items(items),
        _ when value.GetType().Name.EndsWith("Memory`1", StringComparison.Ordinal) => Of(value.GetType().GetMethod("ToArray")!.Invoke(value, null)),
        _ => Fields(value),
    };

    private static bool IsOfFramework(Type type) => type.IsArray || type.Name[0] == '<' || type.Namespace?.StartsWith("System", StringComparison.Ordinal) == true;

    private static string Items(IEnumerable items)
    {
        var type = items.GetType();
        var isUnordered = !type.IsArray && new[] { "Frozen", "ImmutableHashSet", "ImmutableDictionary", "ConcurrentDictionary", "ConcurrentBag" }.Any((type.Namespace + type.Name).Contains);
        var all = items.Cast<object>().Select(Of);
        var ignoresCase = type.GetProperty("Comparer")?.GetValue(items) is IEqualityComparer<string> comparer && comparer.Equals("a", "A");
        return $"{(ignoresCase ? "ignoring case " : "")}[{string.Join(", ", isUnordered ? all.Order(StringComparer.Ordinal) : all)}]";
    }

    private static string Fields(object value)
    {
        var fields = new List<FieldInfo>();
        for (var type = value.GetType(); type == value.GetType() || type is not null && !IsOfFramework(type); type = type.BaseType!)
        {
            fields.AddRange(type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly));
        }

        return $"{value.GetType().Name} {{{string.Join(", ", fields.Select(f => $"{f.Name}: {Of(f.GetValue(value))}"))}}}";
    }
}
