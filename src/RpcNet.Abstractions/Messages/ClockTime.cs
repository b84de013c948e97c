using System.Buffers.Text;
using System.Globalization;

namespace RpcNet.Messages;

/// <summary>
/// A date and time as System.Text.Json writes it: what a clock shows, then "Z" for UTC, the offset of a local time, or
/// nothing.
/// </summary>
/// <param name="Clock">The time, in the zone of its writer.</param>
/// <param name="Offset">That zone's offset from UTC. Zero unless the time is local.</param>
internal readonly record struct ClockTime(DateTime Clock, TimeSpan Offset)
{
    public const int MaxLength = ClockLength + OffsetLength;

    private const int SecondsLength = 19, ClockLength = 27, OffsetLength = 6;

    /// <summary>Whether this machine's clock shows the same time at that instant.</summary>
    public bool FitsThisZone => Clock.Kind != DateTimeKind.Local || TimeZoneInfo.Local.GetUtcOffset(SameClock) == Offset;

    /// <summary>The same clock time and kind, whatever this machine's zone is.</summary>
    public DateTime SameClock
    {
        get
        {
            // An hour occurs twice when daylight saving time ends. Only a conversion tells a DateTime which it is.
            var isRepeated = Clock.Kind == DateTimeKind.Local && TimeZoneInfo.Local.IsAmbiguousTime(Clock)
                && TimeZoneInfo.Local.GetAmbiguousTimeOffsets(Clock).Contains(Offset);
            return isRepeated ? Convert() : Clock;
        }
    }

    public static ClockTime Of(DateTime time) =>
        new(time, time.Kind == DateTimeKind.Local ? TimeZoneInfo.Local.GetUtcOffset(time) : TimeSpan.Zero);

    /// <summary>Reads what <see cref="Format"/> writes.</summary>
    /// <exception cref="InvalidDataException">The text has another format.</exception>
    public static ClockTime Parse(ReadOnlySpan<byte> text) => TryParse(text, out var time)
        ? time
        : throw new InvalidDataException("Expected a date and time such as 2026-01-31T12:00:00");

    public static bool TryParse(ReadOnlySpan<byte> text, out ClockTime time)
    {
        time = default;
        var kind = DateTimeKind.Unspecified;
        var offset = TimeSpan.Zero;
        if (text is [.., (byte)'Z'])
        {
            kind = DateTimeKind.Utc;
            text = text[..^1];
        }
        else if (text is [.., (byte)'+' or (byte)'-', _, _, (byte)':', _, _])
        {
            if (!TryParseOffset(text[^OffsetLength..], out offset))
            {
                return false;
            }

            kind = DateTimeKind.Local;
            text = text[..^OffsetLength];
        }

        // .NET's fast parser wants all seven digits of the second. Without the "Z", it would use this machine's zone.
        Span<byte> padded = stackalloc byte[ClockLength + 1];
        "0000-00-00T00:00:00.0000000Z"u8.CopyTo(padded);
        if (text.Length < SecondsLength || !text.TryCopyTo(padded[..ClockLength])
            || !Utf8Parser.TryParse(padded, out DateTime clock, out _, 'O'))
        {
            return false;
        }

        time = new(DateTime.SpecifyKind(clock, kind), offset);
        return true;
    }

    /// <summary>Returns the same instant and kind. A local time moves to this machine's zone.</summary>
    /// <exception cref="InvalidDataException">No local time stands for that instant.</exception>
    public DateTime ToSameInstant() => FitsThisZone ? SameClock : Convert();

    /// <summary>Writes the text into a buffer of <see cref="MaxLength"/> bytes, and returns it.</summary>
    public Span<byte> Format(Span<byte> buffer)
    {
        Utf8Formatter.TryFormat(DateTime.SpecifyKind(Clock, DateTimeKind.Unspecified), buffer, out _, 'O');
        var length = buffer[..ClockLength].TrimEnd((byte)'0').TrimEnd((byte)'.').Length;
        if (Clock.Kind == DateTimeKind.Utc)
        {
            buffer[length++] = (byte)'Z';
        }
        else if (Clock.Kind == DateTimeKind.Local)
        {
            buffer[length] = (byte)(Offset < TimeSpan.Zero ? '-' : '+');
            Offset.TryFormat(buffer[(length + 1)..], out _, @"hh\:mm", CultureInfo.InvariantCulture);
            length += OffsetLength;
        }

        return buffer[..length];
    }

    private static bool TryParseOffset(ReadOnlySpan<byte> text, out TimeSpan offset)
    {
        offset = default;
        if (!byte.TryParse(text[1..3], NumberStyles.None, CultureInfo.InvariantCulture, out var hours)
            || !byte.TryParse(text[4..], NumberStyles.None, CultureInfo.InvariantCulture, out var minutes))
        {
            return false;
        }

        offset = new TimeSpan(hours, minutes, 0) * (text[0] == '-' ? -1 : 1);
        return hours < 24 && minutes < 60;
    }

    /// <summary>ToLocalTime silently stops at the ends of the range, so the result is checked.</summary>
    private DateTime Convert()
    {
        var ticks = Clock.Ticks - Offset.Ticks;
        var local = new DateTime(Math.Clamp(ticks, 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc).ToLocalTime();
        if (local.Ticks - TimeZoneInfo.Local.GetUtcOffset(local).Ticks != ticks)
        {
            throw new InvalidDataException("The local time has no equal in the receiver's time zone. Send it as UTC");
        }

        return local;
    }
}
