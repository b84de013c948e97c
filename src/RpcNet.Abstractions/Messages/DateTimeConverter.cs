using System.Buffers;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary><see cref="DateTimeFormat"/> for the types that Nerdbank.MessagePack writes.</summary>
/// <param name="chosen">A converter of the library that the application has chosen, which then writes; null for none.</param>
internal sealed class DateTimeConverter(MessagePackConverter<DateTime>? chosen)
    : MessagePackConverter<DateTime>, IMessagePackConverterFactory
{
    /// <summary>As the last factory, it comes after all converters of the application.</summary>
    public static DateTimeConverter Instance { get; } = new(chosen: null);

    /// <summary>Lets the converters of WithAssumedDateTimeKind and WithHiFiDateTime read what other peers send.</summary>
    public static MessagePackConverter Extend(MessagePackConverter converter) =>
        converter is MessagePackConverter<DateTime> times && times.GetType().Assembly == typeof(MessagePackConverter).Assembly
            ? new DateTimeConverter(times)
            : converter;

    public MessagePackConverter? CreateConverter(Type type, ITypeShape? shape, in ConverterContext context) =>
        type == typeof(DateTime) ? this : null;

    public override void Write(ref MessagePackWriter writer, in DateTime value, SerializationContext context)
    {
        if (chosen is null)
        {
            writer.Advance(DateTimeFormat.Write(value, writer.GetSpan(DateTimeFormat.MaxLength)));
        }
        else
        {
            chosen.Write(ref writer, value, context);
        }
    }

    public override DateTime Read(ref MessagePackReader reader, SerializationContext context)
    {
        if (chosen is not null && reader.NextMessagePackType == MessagePackType.Array)
        {
            return chosen.Read(ref reader, context);
        }

        ReadOnlySequence<byte> raw = reader.ReadRaw(context);
        return DateTimeFormat.Read(raw.IsSingleSegment ? raw.First : raw.ToArray());
    }
}
