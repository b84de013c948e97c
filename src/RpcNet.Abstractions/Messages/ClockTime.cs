using System.ComponentModel;
using System.Globalization;

namespace RpcNet.Messages;

/// <summary>
/// The format of a <see cref="DateTime"/> with <see cref="RpcServiceAttribute.PreserveDateTime"/>: the ISO 8601 text that
/// System.Text.Json writes. It ends with "Z" for UTC, and with the sender's offset for a local time. For serializers only.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClockTime
{
    private const string ClockFormat = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF";

    /// <summary>Whether the contract whose message this thread writes or reads has this format.</summary>
    public static bool IsPreserved => MessageOptions.Current.PreserveDateTime;

    /// <summary>Returns the text of a time.</summary>
    public static string Format(DateTime time) => time.ToString(ClockFormat + "K", CultureInfo.InvariantCulture);

    /// <summary>Reads what <see cref="Format"/> writes. Unlike .NET's parsers, it doesn't convert to this machine's time zone.</summary>
    /// <exception cref="InvalidDataException">The text has another format.</exception>
    public static DateTime Parse(string? text)
    {
        if (!TryParse(text, out var time))
        {
            throw new InvalidDataException("Expected a date and time such as 2026-01-31T12:00:00");
        }

        return time;
    }

    /// <summary>Creates the error for a time that has the format of the option's other value.</summary>
    public static InvalidDataException CreateMismatch()
    {
        var found = IsPreserved ? "a date and time as text, but found a timestamp" : "a timestamp, but found a string";
        return new($"Expected {found}. Set PreserveDateTime = true in the contract's [RpcService] on both sides, or on neither");
    }

    internal static bool TryParse(ReadOnlySpan<char> text, out DateTime time)
    {
        time = default;
        switch (text)
        {
            case [.. var clock, 'Z']:
                return TryParseClock(clock, DateTimeKind.Utc, out time);
            case [.. var clock, ('+' or '-') and var sign, _, _, ':', _, _]:
                if (!TimeSpan.TryParseExact(text[(clock.Length + 1)..], @"hh\:mm", CultureInfo.InvariantCulture, out var offset)
                    || !TryParseClock(clock, DateTimeKind.Local, out time))
                {
                    return false;
                }

                time = ResolveRepeatedHour(time, sign == '-' ? -offset : offset);
                return true;
            default:
                return TryParseClock(text, DateTimeKind.Unspecified, out time);
        }
    }

    private static bool TryParseClock(ReadOnlySpan<char> text, DateTimeKind kind, out DateTime time)
    {
        var isValid = DateTime.TryParseExact(text, ClockFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out var clock);
        time = DateTime.SpecifyKind(clock, kind);
        return isValid;
    }

    /// <summary>An hour occurs twice when daylight saving time ends. Only a conversion from UTC tells a DateTime which it is.</summary>
    private static DateTime ResolveRepeatedHour(DateTime local, TimeSpan offset)
    {
        var zone = TimeZoneInfo.Local;
        if (zone.IsAmbiguousTime(local) && zone.GetAmbiguousTimeOffsets(local).Contains(offset))
        {
            return DateTime.SpecifyKind(local - offset, DateTimeKind.Utc).ToLocalTime();
        }

        return local;
    }
}
