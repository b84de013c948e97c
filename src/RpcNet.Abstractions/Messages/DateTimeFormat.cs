using System.ComponentModel;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>The MessagePack of a <see cref="DateTime"/> (design/wire-protocol.md, section 6). For serializers only.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DateTimeFormat
{
    /// <summary>The size of the longest form.</summary>
    public const int MaxLength = MaxHeader + ClockTime.MaxLength;

    /// <summary>The extension for a local time that stands for an instant. As a string, it would stand for a clock time.</summary>
    internal const sbyte LocalType = 21;

    private const int MaxHeader = 3;

    /// <summary>Writes a time into a buffer of <see cref="MaxLength"/> bytes, and returns its length.</summary>
    public static int Write(DateTime time, Span<byte> buffer) =>
        Write(ClockTime.Of(time), MessageOptions.Current.PreserveDateTime, buffer);

    /// <summary>Reads a time in any of its forms.</summary>
    /// <exception cref="InvalidDataException">The value isn't a time, or would change.</exception>
    public static DateTime Read(ReadOnlyMemory<byte> value)
    {
        var reader = new MessageReader(value);
        return Read(ref reader);
    }

    internal static int Write(ClockTime time, bool preservesClock, Span<byte> buffer)
    {
        int header;
        if (time.Clock.Kind == DateTimeKind.Utc && !preservesClock)
        {
            MessagePackPrimitives.TryWrite(buffer, time.Clock, out header);
            return header;
        }

        var text = time.Format(stackalloc byte[ClockTime.MaxLength]);
        if (time.Clock.Kind == DateTimeKind.Local && !preservesClock)
        {
            MessagePackPrimitives.TryWriteExtensionHeader(buffer, new(LocalType, (uint)text.Length), out header);
        }
        else
        {
            MessagePackPrimitives.TryWriteStringHeader(buffer, (uint)text.Length, out header);
        }

        text.CopyTo(buffer[header..]);
        return header + text.Length;
    }

    internal static DateTime Read(ref MessageReader reader)
    {
        var isString = reader.NextType == MessagePackType.String;
        var time = ReadAsWritten(ref reader);
        if (!isString)
        {
            return time.ToSameInstant();
        }

        // A caller with JSON writes such a string, too, for a type that it has no description of. It means the instant.
        if (!MessageOptions.Current.PreserveDateTime && !time.FitsThisZone)
        {
            throw new InvalidDataException(
                "A local time of another zone can keep its clock time or its instant. Send it as UTC, or set "
                + "PreserveDateTime = true in the contract's [RpcService] on both sides");
        }

        return time.SameClock;
    }

    /// <summary>Reads a time without moving it to this machine's zone.</summary>
    internal static ClockTime ReadAsWritten(ref MessageReader reader)
    {
        if (reader.NextType == MessagePackType.String)
        {
            return ClockTime.Parse(reader.ReadUtf8());
        }

        return ExtensionOf(reader) == LocalType
            ? ClockTime.Parse(reader.ReadExtension(out _))
            : new(reader.ReadTimestamp(), TimeSpan.Zero);
    }

    /// <summary>Whether the next value can only be a time.</summary>
    internal static bool IsNext(in MessageReader reader) =>
        ExtensionOf(reader) is LocalType or ReservedMessagePackExtensionTypeCode.DateTime;

    private static sbyte? ExtensionOf(in MessageReader reader) =>
        MessagePackPrimitives.TryReadExtensionHeader(reader.Ahead, out var header, out _) == MessagePackPrimitives.DecodeResult.Success
            ? header.TypeCode
            : null;
}
