using System.Globalization;
using System.Text.Json;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>An enum as its name. A number is accepted too, and written if it has no name.</summary>
internal sealed class EnumForm : JsonForm
{
    /// <summary>
    /// Finding the flags in a number takes as many steps. No enum has more than 64 flags, but some have names for several.
    /// </summary>
    private const int MaxFlags = 256;

    private readonly Dictionary<string, Int128> _numbers = new(StringComparer.Ordinal);

    /// <summary>Null where two values have names that differ only in case.</summary>
    private readonly Dictionary<string, Int128?> _numbersInAnyCase = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<Int128, string> _names = [];
    private readonly List<(string Name, Int128 Number)> _flags = [];

    public EnumForm(IEnumerable<(string Name, Int128 Number)> constants, bool isFlags)
    {
        foreach (var (name, number) in constants)
        {
            _numbers.TryAdd(name, number);
            _numbersInAnyCase[name] = _numbersInAnyCase.GetValueOrDefault(name, number) == number ? number : null;
            _names.TryAdd(number, name);
        }

        IsFlags = isFlags;
        if (isFlags)
        {
            var largestFirst = _names.Where(static n => n.Key > 0).OrderByDescending(static n => n.Key);
            _flags = [.. largestFirst.Take(MaxFlags).Select(static n => (n.Value, n.Key))];
        }
    }

    public bool IsFlags { get; }

    public Int128 Least { get; init; } = long.MinValue;

    public Int128 Most { get; init; } = ulong.MaxValue;

    public IEnumerable<string> Names => _names.Values;

    public override bool IsText => true;

    public override string Expected =>
        string.Join(" or ", Names.Select(static n => $"\"{n}\"")) + (IsFlags ? ", or several with commas" : "");

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        var text = IsString(json) || json.TokenType == JsonTokenType.Number
            ? payload.GetText(json)
            : throw payload.Unexpected(json, Expected);
        payload.WriteInteger(TryParse(text, out var number) ? number : throw payload.Unexpected(json, Expected, reason: ""));
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var number = ReadInteger(ref payload);
        var isText = dialect.WritesWideIntegersAsText && (IsFlags || Most > uint.MaxValue);
        if ((NameOf(number) ?? (isText ? Format(number) : null)) is { } name)
        {
            json.WriteStringValue(name);
        }
        else
        {
            json.WriteNumberValue((decimal)number);
        }
    }

    /// <summary>Reads a name or a number; of flags, several with commas.</summary>
    private bool TryParse(string text, out Int128 number)
    {
        number = 0;
        foreach (var part in text.AsSpan().Split(IsFlags ? "," : ""))
        {
            if (Find(text[part].Trim()) is not { } value)
            {
                return false;
            }

            number |= value;
        }

        return number >= Least && number <= Most;
    }

    /// <summary>Returns the name, or several with commas; null if the number has none.</summary>
    private string? NameOf(Int128 number)
    {
        if (_names.TryGetValue(number, out var exact))
        {
            return exact;
        }

        var parts = new List<string>();
        foreach (var flag in _flags)
        {
            if ((flag.Number & number) == flag.Number)
            {
                parts.Add(flag.Name);
                number &= ~flag.Number;
            }
        }

        parts.Reverse();
        return parts.Count > 0 && number == 0 ? string.Join(", ", parts) : null;
    }

    private Int128? Find(string text) =>
        _numbers.TryGetValue(text, out var number)
            || Int128.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number)
            ? number
            : _numbersInAnyCase.GetValueOrDefault(text);
}
