using System.Globalization;
using System.Text.RegularExpressions;
using RpcNet.Input;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>
/// Reads the dates and times of arguments, in ISO 8601. .NET's parsers guess other forms, so a pattern checks the text first. TryParseExact
/// can't do that, because it refuses the nine digits of a second that Go and Java write.
/// </summary>
internal static partial class JsonTimes
{
    private const string Clock = "[0-9]{1,2}:[0-9]{2}(:[0-9]{2}([.,][0-9]+)?)?";
    private const string Offset = "(?<offset>Z|[+-][0-9]{2}(:?[0-9]{2})?)";

    /// <exception cref="FormatException">The text isn't a date.</exception>
    public static Reading<ClockTime> ReadClockTime(string text)
    {
        var kind = Timestamp().Match(text).Groups["offset"].Value switch
        {
            "" => DateTimeKind.Unspecified,
            ['+' or '-', ..] => DateTimeKind.Local,
            _ => DateTimeKind.Utc,
        };
        var reading = ReadWithOffset(text) with { Warning = null };
        return reading.Select(time => new ClockTime(DateTime.SpecifyKind(time.DateTime, kind), time.Offset));
    }

    /// <exception cref="FormatException">The text isn't a date.</exception>
    public static Reading<DateTimeOffset> ReadWithOffset(string text)
    {
        if (Timestamp().Match(text) is not { Success: true, Groups: var parts })
        {
            return Reading.Refuse<DateTimeOffset>("");
        }

        var time = DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
        return new(time, Warning: parts["offset"].Success ? null : "has no offset and is read as UTC. Add Z, or an offset such as +01:00");
    }

    /// <exception cref="FormatException">The text isn't a time of day.</exception>
    public static Reading<TimeOnly> ReadTimeOfDay(string text) =>
        TimeOfDay().IsMatch(text) ? new(TimeOnly.Parse(text, CultureInfo.InvariantCulture)) : Reading.Refuse<TimeOnly>("");

    /// <summary>Reads a duration as settings have it.</summary>
    public static Reading<TimeSpan> ReadDuration(string text) => DurationText.Read(text) is { IsValid: true } duration ? duration : Reading.Refuse<TimeSpan>("");

    [GeneratedRegex(
        "^[0-9]{4}-[0-9]{2}(-[0-9]{2}([T ]" + Clock + Offset + "?)?)?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Timestamp();

    [GeneratedRegex("^" + Clock + "$", RegexOptions.ExplicitCapture)]
    private static partial Regex TimeOfDay();
}
