using System.Globalization;
using System.Text.RegularExpressions;
using RpcNet.Input;

namespace RpcNet.JsonForms;

/// <summary>
/// Reads the dates and times of arguments. .NET's parsers guess the order of day and month, and take missing parts from the clock. So they only
/// get texts that have all parts, in an order that's certain.
/// </summary>
internal static partial class JsonTimes
{
    private const string Clock = @"[0-9]{1,2}((:[0-9]{1,2}){1,2}([.,][0-9]+)?(\s*[AP]M)?|\s*[AP]M)";
    private const string MonthName = @"(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*\.?";

    /// <summary>A time without an offset is UTC, as for the serializer.</summary>
    /// <exception cref="FormatException">The text isn't a date.</exception>
    public static Reading<DateTime> ReadUtc(string text) => ReadWithOffset(text).Select(static time => time.UtcDateTime) with { Warning = null };

    /// <summary>Keeps the clock time. The offset only gives the kind.</summary>
    /// <exception cref="FormatException">The text isn't a date.</exception>
    public static Reading<DateTime> ReadClockTime(string text)
    {
        var kind = Timestamp().Match(text).Groups["offset"].Value switch
        {
            "" => DateTimeKind.Unspecified,
            ['+' or '-', ..] => DateTimeKind.Local,
            _ => DateTimeKind.Utc,
        };
        return ReadWithOffset(text).Select(time => DateTime.SpecifyKind(time.DateTime, kind)) with { Warning = null };
    }

    /// <exception cref="FormatException">The text isn't a date.</exception>
    public static Reading<DateTimeOffset> ReadWithOffset(string text)
    {
        if (Timestamp().Match(text) is not { Success: true, Groups: var parts })
        {
            return Reading.Refuse<DateTimeOffset>("");
        }

        if (parts["month"].Success && !IsMonthFirst(Number(parts["month"]), Number(parts["day"])))
        {
            return Reading.Refuse<DateTimeOffset>("The order of day and month differs between countries");
        }

        var time = DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
        return new(time, Warning: parts["offset"].Success ? null : "has no offset and is read as UTC. Add Z, or an offset such as +01:00");

        static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);

        static bool IsMonthFirst(int month, int day) => month <= 12 && (day > 12 || day == month);
    }

    /// <exception cref="FormatException">The text isn't a time of day.</exception>
    public static Reading<TimeOnly> ReadTimeOfDay(string text) =>
        TimeOfDay().IsMatch(text) ? new(TimeOnly.Parse(text, CultureInfo.InvariantCulture)) : Reading.Refuse<TimeOnly>("");

    /// <summary>Reads a duration as settings have it.</summary>
    public static Reading<TimeSpan> ReadDuration(string text) => DurationText.Read(text) is { IsValid: true } duration ? duration : Reading.Refuse<TimeSpan>("");

    [GeneratedRegex(
        @"^\s*((Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]*,?\s+)?"
        + @"([0-9]{4}[-/.][0-9]{1,2}[-/.][0-9]{1,2}|[0-9]{4}-[0-9]{2}|(?<month>[0-9]{1,2})[-/.](?<day>[0-9]{1,2})[-/.][0-9]{4}"
        + @"|([0-9]{1,2}\.?[- ]?" + MonthName + "|" + MonthName + @" [0-9]{1,2}),?[- ][0-9]{4})"
        + @"((T|,?\s+)" + Clock + @"(\s*(?<offset>Z|GMT|[+-][0-9]{1,2}(:?[0-9]{2})?))?|(?<offset>Z|[+-][0-9]{2}:[0-9]{2}))?\s*$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Timestamp();

    [GeneratedRegex(@"^\s*" + Clock + @"\s*$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex TimeOfDay();
}
