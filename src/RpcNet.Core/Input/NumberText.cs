using System.Globalization;

namespace RpcNet.Input;

/// <summary>Reads numbers, with the same result in every culture.</summary>
/// <remarks>
/// It takes a decimal point or comma, an exponent (Helm writes large numbers that way), and groups of digits. It refuses "1,500", whose comma
/// could be either.
/// </remarks>
internal static class NumberText
{
    private const string Number = "must be a number, such as 0.25";
    private const string WholeNumber = "must be a whole number";

    public static Reading<double> ReadFraction(string text) => ToInvariant(text, Number) switch
    {
        { IsValid: false } refused => Reading.Refuse<double>(refused.Problem),
        var invariant when double.TryParse(invariant.Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) => new(number),
        _ => Reading.Refuse<double>(Number),
    };

    public static Reading<long> ReadWhole(string text, long min = int.MinValue, long max = int.MaxValue)
    {
        if (IsOneGroup(TypedText.Clean(text), '.'))
        {
            return Reading.Refuse<long>($"{WholeNumber}, without a separator");
        }

        var number = ReadExact(text, WholeNumber);
        return !number.IsValid ? Reading.Refuse<long>(number.Problem)
            : !decimal.IsInteger(number.Value) ? Reading.Refuse<long>(WholeNumber)
            : number.Value < min ? Reading.Refuse<long>(string.Create(CultureInfo.InvariantCulture, $"{WholeNumber} of at least {min}"))
            : number.Value > max ? Reading.Refuse<long>(string.Create(CultureInfo.InvariantCulture, $"{WholeNumber} of at most {max}"))
            : new((long)number.Value);
    }

    /// <param name="text">The text.</param>
    /// <param name="rule">The problem of a text that isn't a number.</param>
    public static Reading<decimal> ReadExact(string text, string rule) => ToInvariant(text, rule) switch
    {
        { IsValid: false } refused => Reading.Refuse<decimal>(refused.Problem),
        var invariant when decimal.TryParse(invariant.Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) => new(number),
        _ => Reading.Refuse<decimal>(rule),
    };

    private static Reading<string> ToInvariant(string text, string rule)
    {
        text = TypedText.Clean(text);
        if (IsOneGroup(text, ','))
        {
            return Reading.Refuse<string>($"{rule}. The comma is ambiguous: write {text.Replace(",", "", StringComparison.Ordinal)} or {text.Replace(',', '.')}");
        }

        var groups = text.Split('_', ',');
        var isGrouped = groups.Length > 1 && IsLeadingGroup(groups[0]) && groups.Skip(1).All(IsGroup);
        return new(isGrouped ? string.Concat(groups) : text.Replace(',', '.'));
    }

    /// <summary>Whether the separator could stand for thousands, as in "1,500", but also for a fraction.</summary>
    private static bool IsOneGroup(string text, char separator) => text.Split(separator) is [var first, var second] && IsLeadingGroup(first) && IsGroup(second);

    private static bool IsLeadingGroup(string text) =>
        text.TrimStart('+', '-') is { Length: >= 1 and <= 3 } and [not '0', ..] and var digits && digits.All(char.IsAsciiDigit);

    private static bool IsGroup(string text) => text.Length == 3 && text.All(char.IsAsciiDigit);
}
