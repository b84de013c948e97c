using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Lets codecs call the converters of Nerdbank.MessagePack in the middle of a message.</summary>
internal static class MessageLibrary
{
    private const DeserializeDefaultValuesPolicy Lenient = DeserializeDefaultValuesPolicy.AllowNullValuesForNonNullableProperties
        | DeserializeDefaultValuesPolicy.AllowMissingValuesForRequiredProperties;

    private static readonly Contexts Unscoped = new();

    /// <summary>Converters need a context that a serializer has started. It holds nothing of the call, so one serves a whole scope.</summary>
    public static SerializationContext Context => Current.Strict.Value;

    /// <summary>The context for a reader with <see cref="MessageReader.IsLenient"/>.</summary>
    public static SerializationContext LenientContext => Current.Lenient.Value;

    /// <summary>The library caches converters by type, so scopes can't share a serializer.</summary>
    private static Contexts Current => MessageScope.Current is { } scope ? scope.LibraryContexts ??= new() : Unscoped;

    /// <summary>Creates a serializer with the options that generated code follows. It still needs <see cref="Extend"/>.</summary>
    /// <param name="isLenient">See <see cref="MessageReader.IsLenient"/>.</param>
    public static MessagePackSerializer Create(bool isLenient) =>
        new MessagePackSerializer { DeserializeDefaultValues = isLenient ? Lenient : default };

    /// <summary>Adds what the shapes of generated codecs and the types of MessagePack-CSharp need. The copy has its own converters.</summary>
    public static MessagePackSerializer Extend(MessagePackSerializer serializer, MessageOptions options)
    {
        var comparers = serializer.ComparerProvider;
        return ConverterCaches.Track(Apply(options, serializer) with
        {
            ConverterFactories = [.. serializer.ConverterFactories, AttributedTypeConverters.Instance, DateTimeConverter.Instance],
            ComparerProvider = comparers is SecureComparerProvider ? CodecComparers.Instance : comparers,
        });
    }

    private static MessagePackSerializer Apply(MessageOptions options, MessagePackSerializer serializer)
    {
        if (options.AllowNullMembers)
        {
            var policy = serializer.DeserializeDefaultValues | DeserializeDefaultValuesPolicy.AllowNullValuesForNonNullableProperties;
            serializer = serializer with { DeserializeDefaultValues = policy };
        }

        if (options.PreserveDateTime)
        {
            var others = serializer.Converters.Where(static c => c is not MessagePackConverter<DateTime>);
            return serializer with { Converters = [.. others, DateTimeConverter.Instance] };
        }

        return serializer with { Converters = [.. serializer.Converters.Select(DateTimeConverter.Extend)] };
    }

    private static SerializationContext Start(bool isLenient)
    {
        var serializer = Extend(Create(isLenient), MessageOptions.Current);
        var probe = new Probe();
        serializer.Serialize(probe, MessageShapes.WithConverter<Probe>(typeof(Probe)));
        return probe.Context;
    }

    public sealed class Contexts
    {
        public Lazy<SerializationContext> Strict { get; } = new(static () => Start(isLenient: false));

        public Lazy<SerializationContext> Lenient { get; } = new(static () => Start(isLenient: true));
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
