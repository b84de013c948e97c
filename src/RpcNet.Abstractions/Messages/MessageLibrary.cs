using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Lets codecs call the converters of Nerdbank.MessagePack in the middle of a message.</summary>
internal static class MessageLibrary
{
    private const DeserializeDefaultValuesPolicy Lenient = DeserializeDefaultValuesPolicy.AllowNullValuesForNonNullableProperties
        | DeserializeDefaultValuesPolicy.AllowMissingValuesForRequiredProperties;

    /// <summary>Converters need a context that a serializer has started. It holds nothing of the call, so one serves all.</summary>
    public static SerializationContext Context => Contexts.Strict.Value;

    /// <summary>The context for a reader with <see cref="MessageReader.IsLenient"/>.</summary>
    public static SerializationContext LenientContext => Contexts.Lenient.Value;

    /// <summary>Creates a serializer with the options that generated code follows.</summary>
    /// <param name="isLenient">See <see cref="MessageReader.IsLenient"/>.</param>
    public static MessagePackSerializer Create(bool isLenient) => Extend(
        new MessagePackSerializer { DeserializeDefaultValues = isLenient ? Lenient : default }.WithAssumedDateTimeKind(DateTimeKind.Utc));

    /// <summary>Adds what the shapes of generated codecs and the types of MessagePack-CSharp need.</summary>
    public static MessagePackSerializer Extend(MessagePackSerializer serializer) => ConverterCaches.Track(serializer with
    {
        ConverterFactories = [.. serializer.ConverterFactories, AttributedTypeConverters.Instance],
        ComparerProvider = serializer.ComparerProvider is SecureComparerProvider ? CodecComparers.Instance : serializer.ComparerProvider,
    });

    private static SerializationContext Start(bool isLenient)
    {
        var serializer = Create(isLenient);
        var probe = new Probe();
        serializer.Serialize(probe, MessageShapes.WithConverter<Probe>(typeof(Probe)));
        return probe.Context;
    }

    private static class Contexts
    {
        public static readonly Lazy<SerializationContext> Strict = new(static () => Start(isLenient: false));
        public static readonly Lazy<SerializationContext> Lenient = new(static () => Start(isLenient: true));
    }

    private sealed class Probe : MessagePackConverter<Probe>
    {
        public SerializationContext Context { get; private set; }

        public override void Write(ref MessagePackWriter writer, in Probe? value, SerializationContext context)
        {
            value!.Context = context;
            writer.WriteNil();
        }

        public override Probe? Read(ref MessagePackReader reader, SerializationContext context)
        {
            reader.ReadNil();
            return null;
        }
    }
}
