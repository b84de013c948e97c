using System.Globalization;

namespace RpcNet.Input;

/// <summary>Reads durations: "30s", "1h 30min", "PT30S", and "[days.]hours:minutes:seconds".</summary>
internal static class DurationText
{
    private const string Rule = "must be a duration, such as \"500ms\", \"30s\" or \"00:00:02.5\" (hours:minutes:seconds)";

    /// <param name="text">The text.</param>
    /// <param name="bareUnit">The unit of a number that has none; null refuses such a number, except for zero.</param>
    public static Reading<TimeSpan> Read(string text, TimeSpan? bareUnit = null)
    {
        text = TypedText.Clean(text);
        if (text.Contains(':', StringComparison.Ordinal))
        {
            return ReadClock(text);
        }

        if (NumberText.ReadExact(text, Rule) is { IsValid: true } bare)
        {
            return bare.Value == 0 ? new(TimeSpan.Zero)
                : bareUnit is { } unit ? Add(TimeSpan.Zero, bare.Value, unit.Ticks)
                : Reading.Refuse<TimeSpan>($"{Rule}. The number has no unit");
        }

        return text is ['P' or 'p', .. var iso] ? ReadIso(iso.ToUpperInvariant()) : ReadUnits(text, GetTicks);
    }

    private static Reading<TimeSpan> ReadClock(string text)
    {
        // TimeSpan.Parse takes "24:00:00" for 24 days.
        if (text.Split(':') is [var hours, var minutes, var seconds] && IsDigits(hours) && IsDigits(minutes)
            && seconds.Split('.', ',') is { Length: <= 2 } parts && parts.All(IsDigits))
        {
            var hasOverflow = (IsOver59(minutes) && !IsZero(hours)) || (IsOver59(parts[0]) && !IsZero(hours + minutes));
            return hasOverflow ? Reading.Refuse<TimeSpan>(Rule) : ReadUnits($"{hours}h{minutes}m{string.Join('.', parts)}s", GetTicks);
        }

        if (!TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var value))
        {
            return Reading.Refuse<TimeSpan>(Rule);
        }

        return text.Split(':') is [var first, var second] && IsDigits(first) && value != TimeSpan.Zero
            ? new(value, Warning: string.Create(
                CultureInfo.InvariantCulture,
                $"is read as hours:minutes, which is {value.TotalMinutes} min. Write \"{value.TotalMinutes}min\", or \"00:{first}:{second}\" for minutes:seconds"))
            : new(value);
    }

    /// <summary>Years and months have no fixed length, so they're refused.</summary>
    private static Reading<TimeSpan> ReadIso(string text) =>
        text.Split('T') is { Length: <= 2 } parts && parts[0] is "" or [.., 'D'] && parts[0].Count(char.IsLetter) <= 1
            ? ReadUnits(string.Concat(parts), static unit => unit is "D" or "H" or "M" or "S" ? GetTicks(unit.ToLowerInvariant()) : 0)
            : Reading.Refuse<TimeSpan>(Rule);

    /// <summary>Reads amounts with their units, the largest unit first.</summary>
    private static Reading<TimeSpan> ReadUnits(string text, Func<string, long> getTicks)
    {
        var total = Reading.Refuse<TimeSpan>(Rule);
        var previous = long.MaxValue;
        while (text.Length > 0)
        {
            var amount = NumberText.ReadExact(Take(ref text, static c => char.IsAsciiDigit(c) || c is '.' or ',' or '_'), Rule);
            var ticks = getTicks(Take(ref text, char.IsLetter));
            if (!amount.IsValid || ticks == 0 || ticks >= previous)
            {
                return Reading.Refuse<TimeSpan>(amount.Problem ?? Rule);
            }

            (total, previous) = (Add(total.Value, amount.Value, ticks), ticks);
            if (!total.IsValid)
            {
                break;
            }
        }

        return total;
    }

    private static Reading<TimeSpan> Add(TimeSpan total, decimal amount, long ticks) => Math.Abs(amount) > (decimal)(long.MaxValue - 1 - total.Ticks) / ticks
        ? Reading.Refuse<TimeSpan>("must be a shorter duration")
        : new(total + TimeSpan.FromTicks((long)Math.Round(amount * ticks)));

    /// <summary>Returns the length of a unit; 0 if it isn't one. "M" could be months.</summary>
    private static long GetTicks(string unit) => unit == "M" ? 0 : unit.ToLowerInvariant() switch
    {
        "us" or "µs" or "μs" or "microsecond" or "microseconds" => TimeSpan.TicksPerMicrosecond,
        "ms" or "msec" or "millisecond" or "milliseconds" => TimeSpan.TicksPerMillisecond,
        "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.TicksPerSecond,
        "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
        "h" or "hr" or "hrs" or "hour" or "hours" => TimeSpan.TicksPerHour,
        "d" or "day" or "days" => TimeSpan.TicksPerDay,
        "w" or "week" or "weeks" => 7 * TimeSpan.TicksPerDay,
        _ => 0,
    };

    private static string Take(ref string text, Func<char, bool> belongs)
    {
        var taken = string.Concat(text.TakeWhile(belongs));
        text = text[taken.Length..].TrimStart();
        return taken;
    }

    private static bool IsDigits(string text) => text.Length > 0 && text.All(char.IsAsciiDigit);

    private static bool IsZero(string digits) => digits.All(static c => c == '0');

    private static bool IsOver59(string digits) => !int.TryParse(digits, CultureInfo.InvariantCulture, out var value) || value > 59;
}
