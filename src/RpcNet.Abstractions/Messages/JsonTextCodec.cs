using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>A type with [RpcJson].</summary>
internal interface IJsonTextCodec
{
    JsonTypeInfo Info { get; }
}

/// <summary>Sends JSON as text in an extension. As a map, a peer without the attribute would take it for the type's members.</summary>
/// <param name="context">The context that lists the type; null for none.</param>
/// <param name="converter">The type's own converter, for when there's neither a context nor reflection.</param>
internal sealed class JsonTextCodec<T>(JsonSerializerContext? context, JsonConverter? converter)
    : MessageCodec<T>, IJsonTextCodec, IJsonTypeInfoResolver
{
    private const string Advice = "Add a JsonConverter to a JsonSerializerContext with [RpcJson]";

    // Contracts with different options share this codec.
    private readonly JsonTypeInfo<T>?[] _infos = new JsonTypeInfo<T>?[MessageOptions.Combinations];
    private readonly JsonKeyCheck?[] _keyChecks = new JsonKeyCheck?[MessageOptions.Combinations];

    JsonTypeInfo IJsonTextCodec.Info => Info;

    private JsonTypeInfo<T> Info => _infos[MessageOptions.Current.Index] ??= CreateInfo(MessageOptions.Current);

    private JsonKeyCheck KeyCheck => _keyChecks[MessageOptions.Current.Index] ??= JsonKeyCheck.Create(Info);

    public override void Write(ref MessageWriter writer, T value)
    {
        if (value is null)
        {
            writer.WriteNil();
            return;
        }

        // System.Text.Json silently skips what it can't set, and only a trial shows what a converter does.
        var text = Format(value);
        var again = Format(Parse(text));
        if (!text.SequenceEqual(again) && FindDifference(JsonElement.Parse(text), JsonElement.Parse(again)) is { } path)
        {
            throw new NotSupportedException($"System.Text.Json doesn't read back what it writes for {typeof(T).Name}{path}. {Advice}");
        }

        writer.WriteExtension(JsonFormat.TextType, text);
    }

    public override T Read(ref MessageReader reader)
    {
        if (reader.TryReadNil())
        {
            return default(T) is null ? default! : Parse("null"u8);
        }

        return reader.NextType == MessagePackType.Extension
            ? ParseReceived(KeyCheck.Prepare(JsonFormat.ReadText(ref reader)))
            : throw reader.Unexpected("JSON text, because the type has [RpcJson] here");
    }

    JsonTypeInfo IJsonTypeInfoResolver.GetTypeInfo(Type type, JsonSerializerOptions options) => type == typeof(T) && converter is not null
        ? JsonMetadataServices.CreateValueInfo<T>(options, converter)
        : throw new NotSupportedException($"Reflection is off. List {typeof(T).Name} in a JsonSerializerContext of the contract's project");

    private protected override ITypeShape<T> CreateShape() => CodecConverter<T>.ShapeOf(this);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming turns the switch off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Native AOT turns the switch off.")]
    private static IJsonTypeInfoResolver? Reflection() =>
        JsonSerializer.IsReflectionEnabledByDefault ? JsonSerializerOptions.Default.TypeInfoResolver : null;

    /// <summary>What isn't written at all passes the trial: the members of a derived type, and state without a property.</summary>
    private static void AddChecks(JsonTypeInfo info)
    {
        if (info.Kind is not (JsonTypeInfoKind.None or JsonTypeInfoKind.Union))
        {
            info.OnDeserialized += static _ => AllocationLimit.Check();
        }

        if (info.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        var hidesState = info.Properties.Count == 0 && HasFields(info.Type);
        info.OnSerializing += value =>
        {
            if (hidesState || (value.GetType() != info.Type && info.PolymorphismOptions is null))
            {
                var written = hidesState ? "{}" : info.Type.Name;
                throw new NotSupportedException($"System.Text.Json would write {value.GetType().Name} as {written}. {Advice}");
            }
        };
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A struct's size is known even if its fields aren't.")]
    private static bool HasFields(Type? type) => type is not null
        && (type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Length > 0
            || (type.IsValueType ? RuntimeHelpers.SizeOf(type.TypeHandle) > 1 : HasFields(type.BaseType)));

    private static string? FindDifference(JsonElement sent, JsonElement read)
    {
        if (JsonElement.DeepEquals(sent, read))
        {
            return null;
        }

        if (sent.ValueKind != JsonValueKind.Object || read.ValueKind != JsonValueKind.Object)
        {
            return "";
        }

        // TryGetProperty would search the whole object for each name.
        var others = read.EnumerateObject().ToLookup(static p => p.Name, static p => p.Value);
        return sent.EnumerateObject()
            .Select(p => (p.Name, Below: others.Contains(p.Name) ? FindDifference(p.Value, others[p.Name].Last()) : ""))
            .Where(static p => p.Below is not null).Select(static p => $".{p.Name}{p.Below}").FirstOrDefault("");
    }

    private static T NotNull(T? value) => value ?? throw new InvalidDataException($"The JSON of a {typeof(T).Name} is read as null");

    private JsonTypeInfo<T> CreateInfo(MessageOptions ofContract)
    {
        var options = new JsonSerializerOptions(context?.Options ?? new())
        {
            TypeInfoResolver = (context ?? Reflection() ?? this).WithAddedModifier(AddChecks),
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            IncludeFields = true,
            WriteIndented = false,
            MaxDepth = MessagePath.MaxDepth,
        };
        ofContract.ApplyTo(options);
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }

    private ReadOnlySpan<byte> Format(T value)
    {
        var text = new LimitedBuffer();
        var options = new JsonWriterOptions { Encoder = Info.Options.Encoder, MaxDepth = MessagePath.MaxDepth, SkipValidation = true };
        using var json = new Utf8JsonWriter(text, options);
        JsonSerializer.Serialize(json, value, Info);
        return text.WrittenSpan;
    }

    /// <summary>The check after each object misses what grows without objects, such as a list of nullable structs.</summary>
    private T ParseReceived(ReadOnlySpan<byte> text)
    {
        if (text.Length <= Info.Options.DefaultBufferSize || !AllocationLimit.IsSet)
        {
            return Parse(text);
        }

        return NotNull(JsonSerializer.Deserialize(MeteredInput.CreateStream(text.ToArray()), Info));
    }

    private T Parse(ReadOnlySpan<byte> text) => NotNull(JsonSerializer.Deserialize(text, Info));
}
