using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>Makes System.Text.Json follow the rules of the other forms.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only MapRpcService leads here, and it warns.")]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only MapRpcService leads here, and it warns.")]
internal static class LibraryOptions
{
    private const string IgnoreMember = "MessagePack.IgnoreMemberAttribute";

    private static readonly JsonSerializerOptions?[] ByContractOptions = new JsonSerializerOptions?[MessageOptions.Combinations];

    private static JsonSerializerOptions Instance { get; } = new(JsonSerializerDefaults.Web)
    {
        IncludeFields = true,
        AllowDuplicateProperties = false,
        RespectNullableAnnotations = true,
        NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters =
        {
            new JsonStringEnumConverter(), new WideConverter<long>(), new WideConverter<ulong>(), new LibraryGaps(), new GuardedConverters(),
        },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { FollowMembers, LibraryGaps.Repair } },
    };

    private static JsonSchemaExporterOptions Schemas { get; } =
        new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = FollowForms };

    /// <param name="converter">The converter that a member names; null for the type's own.</param>
    public static JsonTypeInfo<T> GetTypeInfo<T>(JsonConverter? converter)
    {
        // Equal options share their cache of types, which would keep a collectible assembly loaded.
        var isCollectible = typeof(T).IsCollectible || converter?.GetType().IsCollectible == true;
        var ofContract = ByContractOptions[MessageOptions.Current.Index] ??= CreateForContract();
        var defaults = isCollectible ? new JsonSerializerOptions(ofContract) { Converters = { new GuardedConverters() } } : ofContract;
        if (converter is null)
        {
            var own = MessageRegistry.FindAs<IJsonTextCodec>(typeof(T))?.Info;
            return (JsonTypeInfo<T>)(own is null ? defaults.GetTypeInfo(typeof(T)) : JsonCase.Relax(own));
        }

        var guarded = new GuardedConverters(converter);
        if (!guarded.CanConvert(typeof(T)))
        {
            // It converts the parts of the member that it can, such as the elements of a list.
            var options = new JsonSerializerOptions(ofContract);
            options.Converters.Insert(0, guarded);
            return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
        }

        // The options don't have the converter, so it can pass its value on to the serializer.
        var info = JsonMetadataServices.CreateValueInfo<T>(defaults, guarded.CreateConverter(typeof(T), defaults));
        info.PolymorphismOptions = null;
        return info;
    }

    /// <summary>Returns a type's JSON Schema, or that of any value if the exporter fails.</summary>
    public static JsonObject Describe(JsonTypeInfo type)
    {
        try
        {
            return WithStandardTimes(type).GetJsonSchemaAsNode(Schemas) as JsonObject ?? [];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // It passes default values to converters, which can throw any exception. The rest of the document is still needed.
            return [];
        }
    }

    private static JsonSerializerOptions CreateForContract()
    {
        var options = new JsonSerializerOptions(Instance);
        MessageOptions.Current.ApplyTo(options);
        return options;
    }

    /// <summary>The exporter knows only its own converter for times, which writes the same JSON.</summary>
    private static JsonTypeInfo WithStandardTimes(JsonTypeInfo type)
    {
        if (type.Kind == JsonTypeInfoKind.None || !type.Options.Converters.Contains(ClockTimeJsonConverter.Instance))
        {
            return type;
        }

        var options = new JsonSerializerOptions(type.Options);
        options.Converters.Remove(ClockTimeJsonConverter.Instance);
        options.MakeReadOnly();
        return options.GetTypeInfo(type.Type);
    }

    /// <summary>The exporter's references would be wrong within a larger document, and nobody knows what a converter writes.</summary>
    private static JsonNode FollowForms(JsonSchemaExporterContext context, JsonNode schema)
    {
        var type = Nullable.GetUnderlyingType(context.TypeInfo.Type) ?? context.TypeInfo.Type;
        var isConverted = context.PropertyInfo?.CustomConverter is not null || context.TypeInfo.Converter is IGuardedConverter;
        var followsForms = context.TypeInfo.Options.TypeInfoResolver == Instance.TypeInfoResolver;
        if (followsForms && type.IsValueType && !isConverted && ScalarForms.Find(type) is { } scalar)
        {
            return new SchemaSet().Describe(type == context.TypeInfo.Type ? scalar : new NullableForm(scalar));
        }

        return schema is JsonObject known && !known.ContainsKey("$ref") ? schema : new JsonObject();
    }

    private static void FollowMembers(JsonTypeInfo type)
    {
        if (type.Kind is not (JsonTypeInfoKind.None or JsonTypeInfoKind.Union))
        {
            type.OnDeserialized += static _ => AllocationLimit.Check();
        }

        foreach (var property in type.Kind == JsonTypeInfoKind.Object ? type.Properties.ToList() : [])
        {
            if (property.AttributeProvider is MemberInfo member
                && member.CustomAttributes.Any(static a => a.AttributeType.FullName == IgnoreMember))
            {
                type.Properties.Remove(property);
            }
            else if (type.Type.IsValueType)
            {
                LibraryGaps.RestoreArgument(type.Type, property);
            }
        }
    }

    private sealed class WideConverter<T> : JsonConverter<T>
        where T : IBinaryInteger<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType is JsonTokenType.String or JsonTokenType.Number
                && T.TryParse(reader.ValueSpan, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
                ? value
                : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString(null, CultureInfo.InvariantCulture));
    }
}
