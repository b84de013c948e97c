using System.Globalization;
using System.Text.Json;

namespace RpcNet.Descriptions.Internal;

/// <summary>The names and numbers of an enum. Immutable.</summary>
internal sealed class EnumNames
{
    /// <summary>Finding the flags in a number takes as many steps. No enum has more than 64 flags, but some have names for several.</summary>
    private const int MaxFlags = 256;

    private readonly Dictionary<string, Int128> _numbers = new(StringComparer.Ordinal);

    /// <summary>Null where two values have names that differ only in case.</summary>
    private readonly Dictionary<string, Int128?> _numbersInAnyCase = new(StringComparer.OrdinalIgnoreCase);
    private readonly bool _isFlags;
    private readonly Dictionary<Int128, string> _names = [];
    private readonly List<(string Name, Int128 Number)> _flags = [];

    public EnumNames(JsonElement numbers, bool isFlags)
    {
        foreach (var name in numbers.EnumerateObject())
        {
            var number = (Int128)name.Value.GetDecimal();
            _numbers.TryAdd(name.Name, number);
            _numbersInAnyCase[name.Name] = _numbersInAnyCase.GetValueOrDefault(name.Name, number) == number ? number : null;
            _names.TryAdd(number, name.Name);
        }

        _isFlags = isFlags;
        if (isFlags)
        {
            _flags = [.. _names.Where(static n => n.Key > 0).OrderByDescending(static n => n.Key).Take(MaxFlags).Select(static n => (n.Value, n.Key))];
        }
    }

    public IEnumerable<string> All => _names.Values;

    /// <summary>What a person must write.</summary>
    public string Expected => string.Join(" or ", All.Select(static n => $"\"{n}\"")) + (_isFlags ? ", or several with commas" : "");

    /// <summary>Reads a name or a number; of flags, several with commas.</summary>
    public bool TryParse(string text, out Int128 number)
    {
        number = 0;
        foreach (var part in _isFlags ? text.Split(',', StringSplitOptions.TrimEntries) : [text.Trim()])
        {
            if (Find(part) is not { } value)
            {
                return false;
            }

            number |= value;
        }

        return number >= long.MinValue && number <= ulong.MaxValue;
    }

    /// <summary>Returns the name, or several with commas; null if the number has none.</summary>
    public string? Format(Int128 number)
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
        _numbers.TryGetValue(text, out var number) || Int128.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number)
            ? number
            : _numbersInAnyCase.GetValueOrDefault(text);
}
