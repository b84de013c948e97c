using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json.Nodes;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;
using RpcNet.Messages;

namespace RpcNet.Descriptions.Internal;

/// <summary>
/// Describes message types as JSON Schema (draft 2020-12). The members are those that Nerdbank.MessagePack serializes. Why it isn't that
/// library's own schema: docs/decisions/0021-descriptions-are-json-schema-for-people.md.
/// </summary>
internal sealed class SchemaBuilder
{
    private static readonly Dictionary<Type, Func<JsonObject>> Simple = new()
    {
        [typeof(bool)] = static () => new() { ["type"] = "boolean" },
        [typeof(string)] = static () => new() { ["type"] = "string" },
        [typeof(sbyte)] = static () => Integer(sbyte.MinValue, sbyte.MaxValue),
        [typeof(byte)] = static () => Integer(byte.MinValue, byte.MaxValue),
        [typeof(short)] = static () => Integer(short.MinValue, short.MaxValue),
        [typeof(ushort)] = static () => Integer(ushort.MinValue, ushort.MaxValue),
        [typeof(int)] = static () => Integer(int.MinValue, int.MaxValue),
        [typeof(uint)] = static () => Integer(uint.MinValue, uint.MaxValue),
        [typeof(long)] = static () => Integer(long.MinValue, long.MaxValue),
        [typeof(ulong)] = static () => Integer(ulong.MinValue, ulong.MaxValue),
        [typeof(float)] = static () => new() { ["type"] = "number", ["format"] = "float" },
        [typeof(double)] = static () => new() { ["type"] = "number" },
        [typeof(Half)] = static () => Scalar("number", "half"),
        [typeof(decimal)] = static () => Scalar("number", "decimal"),
        [typeof(BigInteger)] = static () => Scalar("integer", "bigint"),
        [typeof(Int128)] = static () => Scalar("integer", "int128"),
        [typeof(UInt128)] = static () => Scalar("integer", "uint128"),
        [typeof(char)] = static () => Scalar("string", "char"),
        [typeof(Rune)] = static () => Scalar("string", "rune"),
        [typeof(DateTime)] = static () => Scalar("string", "timestamp", "date-time"),
        [typeof(DateTimeOffset)] = static () => Scalar("string", "timestamp-offset", "date-time"),
        [typeof(TimeSpan)] = static () => Scalar("string", "duration"),
        [typeof(TimeOnly)] = static () => Scalar("string", "time"),
        [typeof(DateOnly)] = static () => Scalar("string", "date", "date"),
        [typeof(Guid)] = static () => Scalar("string", "uuid", "uuid"),
        [typeof(Uri)] = static () => new() { ["type"] = "string", ["format"] = "uri-reference" },
        [typeof(Version)] = static () => new() { ["type"] = "string", ["format"] = "version" },
        [typeof(byte[])] = Binary,
        [typeof(Memory<byte>)] = Binary,
        [typeof(ReadOnlyMemory<byte>)] = Binary,
    };

    private readonly Dictionary<(Type Type, bool IsUnion), string> _names = [];

    /// <summary>The types that schemas refer to, by name.</summary>
    public JsonObject Definitions { get; } = [];

    public static JsonObject RawBytes() => new() { ["type"] = "string", ["contentEncoding"] = "base64", [Keywords.Type] = Keywords.Raw };

    /// <summary>Describes a type.</summary>
    /// <param name="isNotNull">Whether a reference type is declared without "?".</param>
    public JsonObject Describe<T>(bool isNotNull) =>
        RpcAttributedTypes.Find<T>() is null && MessageShapes.Find<T>() is { } shape ? Describe(shape, isNotNull) : Unknown(typeof(T));

    /// <summary>Returns the members of an object that travel.</summary>
    public static IEnumerable<(IPropertyShape Property, bool IsRequired, bool IsNotNull)> ListMembers(IObjectTypeShape shape)
    {
        var parameters = shape.Constructor?.Parameters ?? [];
        foreach (var property in shape.Properties)
        {
            var parameter = parameters.FirstOrDefault(p => p.Name == property.Name)
                ?? parameters.FirstOrDefault(p => p.Name.Equals(property.Name, StringComparison.OrdinalIgnoreCase));
            if (property.HasSetter || parameter is not null || IsFilled(property))
            {
                yield return (property, parameter?.IsRequired == true, parameter?.IsNonNullable ?? (property.HasSetter ? property.IsSetterNonNullable : property.IsGetterNonNullable));
            }
        }
    }

    private static JsonObject Integer<T>(T least, T most)
        where T : struct, IFormattable => new() { ["type"] = "integer", ["minimum"] = JsonValue.Create(Number(least)), ["maximum"] = JsonValue.Create(Number(most)) };

    private static decimal Number<T>(T value)
        where T : struct, IFormattable => decimal.Parse(value.ToString(null, CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    private static JsonObject Scalar(string type, string name, string? format = null)
    {
        var schema = new JsonObject { ["type"] = type };
        if (format is not null)
        {
            schema["format"] = format;
        }

        schema[Keywords.Type] = name;
        return schema;
    }

    private static JsonObject Binary() => new() { ["type"] = "string", ["contentEncoding"] = "base64", [Keywords.Type] = "binary" };

    /// <summary>A type with a converter of its own: any value, whose JSON has the form of its MessagePack.</summary>
    private static JsonObject Unknown(Type type) => new() { ["description"] = $"{type.Name}, in a format of its own" };

    private static JsonObject OrNull(JsonObject schema)
    {
        if (schema["type"]?.GetValueKind() == System.Text.Json.JsonValueKind.String && !schema.ContainsKey("enum"))
        {
            schema["type"] = new JsonArray(schema["type"]!.GetValue<string>(), "null");
            return schema;
        }

        return new JsonObject { ["anyOf"] = new JsonArray(schema, new JsonObject { ["type"] = "null" }) };
    }

    private JsonObject Describe(ITypeShape shape, bool isNotNull) => shape switch
    {
        IOptionalTypeShape optional => OrNull(Describe(optional.ElementType)),
        _ => isNotNull || shape.Type.IsValueType ? Describe(shape) : OrNull(Describe(shape)),
    };

    private JsonObject Describe(ITypeShape shape)
    {
        shape = MessageShapes.Resolve(shape);
        if (shape is { Provider: MessageShapes, Kind: TypeShapeKind.Object, Type.Namespace: "System.Text.Json" or "System.Text.Json.Nodes" })
        {
            return new() { ["description"] = "Any JSON", [Keywords.Type] = Keywords.Json };
        }

        if (Simple.TryGetValue(shape.Type, out var simple))
        {
            return simple();
        }

        return shape switch
        {
            _ when HasOwnConverter(shape.AttributeProvider) || shape.Invoke(Attributed.Instance) is true => Unknown(shape.Type),
            IOptionalTypeShape optional => Describe(optional, isNotNull: false),
            ISurrogateTypeShape surrogate => Describe(surrogate.SurrogateType),
            IEnumTypeShape @enum => Refer(shape, () => DescribeEnum(@enum)),
            IUnionTypeShape union => Refer(shape, () => DescribeUnion(union)),
            IDictionaryTypeShape dictionary => ReferIfOwn(shape, () => DescribeDictionary(dictionary)),
            IEnumerableTypeShape enumerable => ReferIfOwn(shape, () => DescribeList(enumerable)),
            IObjectTypeShape { IsTupleType: true } tuple => DescribeTuple(tuple),
            IObjectTypeShape { Properties.Count: > 0 } or IObjectTypeShape { Constructor: not null } => Refer(shape, () => DescribeObject((IObjectTypeShape)shape)),
            _ => Unknown(shape.Type),
        };
    }

    private static bool HasOwnConverter(IGenericCustomAttributeProvider attributes) => attributes.IsDefined<MessagePackConverterAttribute>(inherit: false);

    /// <summary>Only a collection class of the application can contain itself.</summary>
    private JsonObject ReferIfOwn(ITypeShape shape, Func<JsonObject> describe) =>
        shape.Type.IsArray || shape.Type.Namespace?.StartsWith("System", StringComparison.Ordinal) == true ? describe() : Refer(shape, describe);

    /// <summary>Adds a definition before it's described, so that a type can refer to itself.</summary>
    private JsonObject Refer(ITypeShape shape, Func<JsonObject> describe)
    {
        var key = (shape.Type, shape is IUnionTypeShape);
        if (!_names.TryGetValue(key, out var name))
        {
            var wanted = NameOf(shape.Type);
            name = wanted;
            for (var i = 2; Definitions.ContainsKey(name); i++)
            {
                name = FormattableString.Invariant($"{wanted}{i}");
            }

            _names[key] = name;
            Definitions[name] = null;
            Definitions[name] = describe();
        }

        return new JsonObject { [Keywords.Reference] = Keywords.ReferencePrefix + name };
    }

    /// <summary>The type's name without characters that references would have to escape: "PageOfOrder".</summary>
    private static string NameOf(Type type) => type switch
    {
        { IsArray: true } => $"ArrayOf{NameOf(type.GetElementType()!)}",
        { IsGenericType: true } => $"{type.Name.Split('`')[0]}Of{string.Join("And", type.GenericTypeArguments.Select(NameOf))}",
        _ => type.Name,
    };

    private static JsonObject DescribeEnum(IEnumTypeShape shape)
    {
        var names = Enum.GetNames(shape.Type);
        var values = Enum.GetValuesAsUnderlyingType(shape.Type);
        var numbers = new JsonObject();
        for (var i = 0; i < names.Length; i++)
        {
            numbers[names[i]] = JsonValue.Create(Convert.ToDecimal(values.GetValue(i), CultureInfo.InvariantCulture));
        }

        var schema = new JsonObject { ["type"] = "string" };
        if (shape.IsFlags)
        {
            schema["description"] = $"Any of {string.Join(", ", names)}, separated by commas";
        }
        else
        {
            schema["enum"] = new JsonArray([.. names.Select(static n => (JsonNode)n)]);
        }

        schema[Keywords.Enum] = numbers;
        return schema;
    }

    private JsonObject DescribeUnion(IUnionTypeShape union)
    {
        var cases = new JsonArray();
        foreach (var derived in union.UnionCases)
        {
            var schema = Describe(derived.UnionCaseType);
            schema["properties"] = new JsonObject { [Keywords.Discriminator] = new JsonObject { ["const"] = derived.Name } };
            schema["required"] = new JsonArray(Keywords.Discriminator);
            schema[Keywords.Tag] = derived.IsTagSpecified ? derived.Tag : derived.Name;
            cases.Add((JsonNode)schema);
        }

        if (!union.BaseType.Type.IsAbstract)
        {
            var schema = Describe(union.BaseType);
            schema[Keywords.Tag] = null;
            cases.Add((JsonNode)schema);
        }

        return new JsonObject { ["oneOf"] = cases };
    }

    private JsonObject DescribeDictionary(IDictionaryTypeShape dictionary)
    {
        var schema = new JsonObject { ["type"] = "object" };
        if (dictionary.KeyType.Type != typeof(string))
        {
            var key = Describe(dictionary.KeyType);

            // The names in JSON are texts, whatever the keys are.
            if (key["type"]?.GetValue<string>() is { } type && type != "string")
            {
                key = Scalar("string", key[Keywords.Type]?.GetValue<string>() ?? type);
            }

            schema["propertyNames"] = key;
        }

        schema["additionalProperties"] = Describe(dictionary.ValueType, isNotNull: true);
        return schema;
    }

    /// <summary>Arrays with several dimensions are arrays of arrays.</summary>
    private JsonObject DescribeList(IEnumerableTypeShape list)
    {
        var schema = Describe(list.ElementType, isNotNull: true);
        for (var i = 0; i < list.Rank; i++)
        {
            schema = new JsonObject { ["type"] = "array", ["items"] = schema };
        }

        return schema;
    }

    private JsonObject DescribeTuple(IObjectTypeShape tuple)
    {
        var items = tuple.Properties.Select(p => (JsonNode)Describe(p.PropertyType, isNotNull: false)).ToArray();
        return new JsonObject { ["type"] = "array", ["prefixItems"] = new JsonArray(items), ["minItems"] = items.Length, ["maxItems"] = items.Length };
    }

    private JsonObject DescribeObject(IObjectTypeShape shape)
    {
        var properties = new JsonObject();
        var required = new JsonArray();
        foreach (var (property, isRequired, isNotNull) in ListMembers(shape))
        {
            var schema = HasOwnConverter(property.AttributeProvider) ? Unknown(property.PropertyType.Type) : Describe(property.PropertyType, isNotNull);
            if (property.AttributeProvider.GetCustomAttribute<KeyAttribute>(inherit: false) is { } key)
            {
                schema[Keywords.Key] = key.Index;
            }

            properties[property.Name] = schema;
            if (isRequired)
            {
                required.Add((JsonNode)property.Name);
            }
        }

        var result = new JsonObject { ["type"] = "object", ["properties"] = properties };
        if (required.Count > 0)
        {
            result["required"] = required;
        }

        return result;
    }

    /// <summary>Whether the serializer fills the collection that the property already has.</summary>
    private static bool IsFilled(IPropertyShape property) => property.HasGetter && property.PropertyType switch
    {
        IDictionaryTypeShape dictionary => dictionary.ConstructionStrategy == CollectionConstructionStrategy.Mutable,
        IEnumerableTypeShape list => list.ConstructionStrategy == CollectionConstructionStrategy.Mutable,
        _ => false,
    };

    private sealed class Attributed : ITypeShapeFunc
    {
        public static readonly Attributed Instance = new();

        public object? Invoke<T>(ITypeShape<T> typeShape, object? state = null) => RpcAttributedTypes.Find<T>() is not null;
    }
}
