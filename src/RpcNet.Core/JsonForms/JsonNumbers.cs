using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;
using RpcNet.Input;

namespace RpcNet.JsonForms;

/// <summary>Reads the numbers of arguments. A number has JSON's form, also in a text, so a comma is refused. So is a number that its type would change.</summary>
internal static partial class JsonNumbers
{
    private const int MaxWholeDigits = 40;

    /// <summary>Rounds a fraction to the nearest value, as a compiler does. A whole number must stay as it is, since it may be an id.</summary>
    /// <exception cref="FormatException">The text isn't a number.</exception>
    public static Reading<T> ReadFloat<T>(string text)
        where T : IFloatingPointIeee754<T>, IMinMaxValue<T>
    {
        var value = T.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
        if (!text.AsSpan().ContainsAnyInRange('1', '9'))
        {
            // Zero, or a word such as "NaN".
            return new(value);
        }

        var written = Normalize(text);
        return !T.IsFinite(value) ? Reading.Refuse<T>($"The type holds at most {Format(T.MaxValue)}")
            : T.IsZero(value) && written?.Digits != "" ? Reading.Refuse<T>("It would become 0")
            : !text.AsSpan().ContainsAny(".eE") && written != Normalize(Format(value)) && written != Normalize(Format(value, "F0"))
                ? Reading.Refuse<T>($"It would become {Format(value, "F0")}")
            : new(value);
    }

    /// <exception cref="FormatException">The text isn't a number.</exception>
    public static Reading<decimal> ReadDecimal(string text) =>
        !decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            ? Reading.Refuse<decimal>(Normalize(text) is null ? "" : $"The type holds at most {Format(decimal.MaxValue)}")
            : Normalize(text) == Normalize(Format(value)) ? new(value)
            : Reading.Refuse<decimal>($"It has too many digits and would become {Format(value)}");

    /// <summary>Writes "10.0" and "1e3" as digits, since scripts print whole numbers that way. Other texts stay, also "1.000", which can be a thousand.</summary>
    public static string ToWhole(string text) =>
        text.AsSpan().ContainsAny(".eE") && !Thousands().IsMatch(text) && Normalize(text) is ({ } sign, { } digits, >= 0 and <= MaxWholeDigits and var zeros)
            ? digits.Length == 0 ? "0" : sign + digits + new string('0', (int)zeros)
            : text;

    /// <summary>Returns the same for all ways to write a number; null for other texts.</summary>
    private static (string Sign, string Digits, long Exponent)? Normalize(string text)
    {
        if (Number().Match(text) is not { Success: true, Groups: var parts })
        {
            return null;
        }

        var all = (parts["whole"].Value + parts["fraction"].Value).TrimStart('0');
        var digits = all.TrimEnd('0');
        var exponent = parts["exponent"].Success ? long.Parse(parts["exponent"].Value, CultureInfo.InvariantCulture) : 0;
        return digits.Length == 0 ? ("", "", 0) : (parts["minus"].Value, digits, exponent - parts["fraction"].Length + all.Length - digits.Length);
    }

    private static string Format<T>(T value, string? format = null)
        where T : IFormattable => value.ToString(format, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"^\s*(\+|(?<minus>-))?(?=\.?[0-9])(?<whole>[0-9]*)(\.(?<fraction>[0-9]*))?([eE](?<exponent>[+-]?[0-9]{1,15}))?\s*$")]
    private static partial Regex Number();

    [GeneratedRegex(@"^\s*[+-]?[1-9][0-9]{0,2}\.[0-9]{3}\s*$")]
    private static partial Regex Thousands();
}
