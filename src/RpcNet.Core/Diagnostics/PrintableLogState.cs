using System.Collections;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace RpcNet.Diagnostics;

/// <summary>The values and the message of a log event or scope, made printable. Each value has its own limit, so a long one displaces no other.</summary>
internal sealed partial class PrintableLogState : IReadOnlyList<KeyValuePair<string, object?>>
{
    private const string TemplateKey = "{OriginalFormat}";

    private readonly KeyValuePair<string, object?>[] _values;
    private readonly string _message;

    private PrintableLogState(KeyValuePair<string, object?>[] values, object original)
    {
        _values = values;
        _message = Find(TemplateKey) is string template ? Placeholder.Replace(template, Fill) : RpcText.ToPrintable(original.ToString() ?? "");
    }

    public int Count => _values.Length;

    [GeneratedRegex(@"\{\{|\}\}|\{(?<name>[^{},:]+)(?<format>[^{}]*)\}")]
    private static partial Regex Placeholder { get; }

    public KeyValuePair<string, object?> this[int index] => _values[index];

    /// <summary>Returns a replacement for the state, or null if it's printable as it is.</summary>
    public static object? Replace(object? state)
    {
        if (state is not IEnumerable<KeyValuePair<string, object?>> values)
        {
            return ReplaceValue(state);
        }

        return values.Any(static v => v.Key != TemplateKey && ReplaceValue(v.Value) is not null)
            ? new PrintableLogState([.. values.Select(static v => KeyValuePair.Create(v.Key, ReplaceValue(v.Value) ?? v.Value))], state)
            : null;
    }

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => _values.AsEnumerable().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => _message;

    private static string? ReplaceValue(object? value)
    {
        if (value is null or int or long or ulong or double or Enum or TimeSpan or IPEndPoint)
        {
            return null;
        }

        var text = Convert.ToString(Flatten(value), CultureInfo.InvariantCulture);
        var printable = RpcText.ToPrintable(text);
        return printable == text ? null : printable;
    }

    /// <summary>Shows null and collections as Microsoft.Extensions.Logging does.</summary>
    private static object Flatten(object? value) => value is IEnumerable items and not string ? string.Join(", ", items.Cast<object?>()) : value ?? "(null)";

    private object? Find(string name) => Array.Find(_values, v => v.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;

    private string Fill(Match placeholder) => placeholder.Groups["name"] is { Success: true } name
        ? string.Format(CultureInfo.InvariantCulture, $"{{0{placeholder.Groups["format"].Value}}}", Flatten(Find(name.Value)))
        : placeholder.Value[..1];
}
