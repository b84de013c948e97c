using System.Collections;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace AspNetCore.Tests.GrpcAndHttp.Values;

/// <summary>Shows all that a value must keep, which is more than Equals compares. The text is the same in every zone.</summary>
internal static class ValueText
{
    public static string Of(object? value) => value switch
    {
        null => "null",
        string text => JsonSerializer.Serialize(text),
        DateTime { Kind: DateTimeKind.Local } time => Invariant($"local {time.Ticks - TimeZoneInfo.Local.GetUtcOffset(time).Ticks}"),
        DateTime or DateTimeOffset or DateOnly or TimeOnly => Invariant($"{value:O}"),
        Uri uri => $"{uri.OriginalString} {uri.IsAbsoluteUri}",
        Complex number => $"({Of(number.Real)}, {Of(number.Imaginary)})",
        JsonElement or JsonNode => JsonSerializer.Serialize(value),
        Enum constant => constant.ToString("X"),
        IFormattable or bool => Invariant($"{value.GetType().Name} {value}"),
        ITuple tuple => Join(Enumerable.Range(0, tuple.Length).Select(i => Of(tuple[i]))),
        int[,] grid => Invariant($"{grid.GetLength(0)}x{grid.GetLength(1)} {Of(grid.Cast<int>())}"),
        IDictionary or IReadOnlySet<string> or IReadOnlySet<long> or IReadOnlySet<Chore> =>
            Join(((IEnumerable)value).Cast<object>().Select(Of).Order(StringComparer.Ordinal)),
        IEnumerable items => Join(items.Cast<object>().Select(Of)),
        _ => Join(
            from property in value.GetType().GetProperties(BindingFlags.Instance | BindingFlags.Public)
            let member = property.GetValue(value)
            where member is not null
            select $"{property.Name}: {Of(member)}"),
    };

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static string Join(IEnumerable<string> parts) => $"[{string.Join(", ", parts)}]";
}
