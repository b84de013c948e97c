using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;
using RpcNet.Descriptions.Internal;
using RpcNet.JsonForms;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>Builds the forms of one method's types from their shapes, and from the attributes of System.Text.Json. Not for concurrent use.</summary>
/// <remarks>Its methods throw <see cref="NotSupportedException"/> for a type that JSON can't carry, with the end of a sentence.</remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class FormBuilder(ILogger logger)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly byte[] Nil = [MessagePackCode.Nil];

    private readonly Dictionary<(Type Type, bool IsUnion, bool IsReadByLibrary), JsonForm> _known = [];

    /// <summary>The shapes that are being built, each with the number of forms that were known when it began.</summary>
    private readonly HashSet<(Type Type, TypeShapeKind Kind, int Known)> _open = [];

    /// <summary>Whether Nerdbank.MessagePack reads the current type, because it reads one around it.</summary>
    private bool _isReadByLibrary;

    public NullabilityInfoContext Nullability { get; } = new();

    public static string ToJsonName(string name) => JsonNamingPolicy.CamelCase.ConvertName(name);

    /// <summary>Returns the name of a member in JSON. As in System.Text.Json, a type doesn't inherit a naming policy.</summary>
    public static string ToJsonName(Type owner, MemberInfo? member, string name)
    {
        var stated = member?.GetCustomAttribute<JsonNamingPolicyAttribute>(inherit: false)
            ?? owner.GetCustomAttribute<JsonNamingPolicyAttribute>(inherit: false);
        return member?.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? stated?.NamingPolicy.ConvertName(name) ?? ToJsonName(name);
    }

    public static byte[] Serialize<T>(T value)
    {
        if (value is null)
        {
            return Nil;
        }

        var bytes = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(bytes, value);
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Finds the property or field of a member by its name on the wire.</summary>
    public static MemberInfo? FindDeclaration(Type owner, string name)
    {
        var members = Ancestors(owner).SelectMany(static t => t.GetProperties(Declared).Concat<MemberInfo>(t.GetFields(Declared))).ToList();
        return members.Find(m => (m.GetCustomAttribute<PropertyShapeAttribute>()?.Name ?? m.GetCustomAttribute<DataMemberAttribute>()?.Name) == name)
            ?? members.Find(m => m.Name == name);
    }

    /// <summary>Returns when JSON leaves a member out. An attribute on the member that it overrides or implements counts too.</summary>
    public static JsonIgnoreCondition FindIgnoreCondition(Type owner, MemberInfo? member) => Ancestors(owner)
        .SelectMany(type => member is null ? [] : type.GetMember(member.Name, MemberTypes.Property | MemberTypes.Field, Declared))
        .Select(static m => m.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition)
        .FirstOrDefault(static condition => condition is not null) ?? JsonIgnoreCondition.Never;

    /// <param name="isNotNull">Whether a reference type is declared without "?".</param>
    /// <param name="annotations">Says which elements can be null; null if that's unknown.</param>
    public JsonForm Build<T>(bool isNotNull, NullabilityInfo? annotations) =>
        RpcAttributedTypes.Find<T>() is not null ? OrNull(new LibraryForm<T>(converter: null), !isNotNull && default(T) is null)
        : Build(MessageShapes.Find<T>() ?? throw new NotSupportedException($"only the application's own serializer knows {typeof(T).Name}"), isNotNull, annotations);

    private static IEnumerable<Type> Ancestors(Type type) =>
        type.BaseType is { } parent ? Ancestors(parent).Prepend(type).Union(type.GetInterfaces()) : type.GetInterfaces().Prepend(type);

    private static JsonForm OrNull(JsonForm form, bool allowsNull)
    {
        (form as LibraryForm)?.AllowsNull = allowsNull;
        return allowsNull && form is not NullableForm ? new NullableForm(form) : form;
    }

    private static bool HasOwnConverter(IGenericCustomAttributeProvider attributes) => attributes.IsDefined<MessagePackConverterAttribute>(inherit: false);

    private static bool HasMemberWith<TAttribute>(Type type) => Ancestors(type).SelectMany(static t => t.GetMembers(Declared)).Any(static m => m.IsDefined(typeof(TAttribute)));

    private static Type? OwnerOf(ITypeShape shape) => SchemaBuilder.IsOwnCollection(shape.Type) ? shape.Type : null;

    /// <summary>Returns the types that a value can have, each with the tags before it. A derived type can have derived types itself.</summary>
    private static IEnumerable<(ITypeShape Type, string? Name, byte[] Prefix)> ListCases(ITypeShape shape, string? name, byte[] prefix)
    {
        if (MessageShapes.Resolve(shape) is not IUnionTypeShape union)
        {
            return [(shape, name, prefix)];
        }

        var derived = union.UnionCases.SelectMany(c => c.UnionCaseType.Type == union.Type
            ? [(union.BaseType, c.Name, Extend(c))]
            : ListCases(c.UnionCaseType, c.Name, Extend(c)));
        return union.Type.IsAbstract ? derived : derived.Append((union.BaseType, name, UnionForm.Extend(prefix, tag: null)));

        byte[] Extend(IUnionCaseShape known) => UnionForm.Extend(prefix, known.IsTagSpecified ? (long)known.Tag : known.Name);
    }

    /// <summary>Returns the form for the converter that a member names. That for enums only asks for what their form does anyway.</summary>
    private static JsonForm? BuildConverted(MemberInfo? member, ITypeShape shape, bool isNotNull)
    {
        if (member is null || GuardedConverters.Find(member, shape.Type) is not { } converter
            || (converter.GetType().Assembly == typeof(JsonConverter).Assembly
                && converter.GetType().Name.StartsWith(nameof(JsonStringEnumConverter), StringComparison.Ordinal)))
        {
            return null;
        }

        var converted = shape is IOptionalTypeShape optional && !converter.CanConvert(shape.Type) ? optional.ElementType : shape;
        var form = (JsonForm)converted.Invoke(new Typed(Typed.Question.LibraryForm), converter)!;
        return OrNull(form, shape.Type.IsValueType ? shape is IOptionalTypeShape : !isNotNull);
    }

    private static EnumForm BuildEnum(Type type)
    {
        var range = (IntegerForm)ScalarForms.Find(type.GetEnumUnderlyingType())!;
        var constants = type.GetFields(BindingFlags.Public | BindingFlags.Static).Select(static constant => (
            Name: constant.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? constant.Name,
            (Int128)Convert.ToDecimal(constant.GetRawConstantValue(), CultureInfo.InvariantCulture)));
        var isFlags = type.IsDefined(typeof(FlagsAttribute));
        return new EnumForm(constants.DistinctBy(static c => c.Name), isFlags) { Type = type, Least = range.Least, Most = range.Most };
    }

    private JsonForm Build(ITypeShape shape, bool isNotNull, NullabilityInfo? annotations) => OrNull(Build(shape, annotations), !isNotNull && !shape.Type.IsValueType);

    private JsonForm Build(ITypeShape shape, NullabilityInfo? annotations)
    {
        shape = MessageShapes.Resolve(shape);

        // Only a known form ends a cycle. If a shape comes again and no form has become known since, it would come forever.
        var step = (shape.Type, shape.Kind, _known.Count);
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack() || !_open.Add(step))
        {
            throw new NotSupportedException("one of its types travels as a collection of itself");
        }

        var wasReadByLibrary = _isReadByLibrary;
        try
        {
            _isReadByLibrary |= shape.Invoke(new Typed(Typed.Question.IsReadByLibrary)) is true;
            return BuildResolved(shape, annotations);
        }
        finally
        {
            _isReadByLibrary = wasReadByLibrary;
            _open.Remove(step);
        }
    }

    private JsonForm BuildResolved(ITypeShape shape, NullabilityInfo? annotations)
    {
        if (ScalarForms.Find(shape.Type) is { } scalar)
        {
            return scalar;
        }

        if (shape is { Kind: TypeShapeKind.Object, Type.Namespace: "System.Text.Json" or "System.Text.Json.Nodes" })
        {
            return shape.Type == typeof(JsonElement) ? AnyForm.OfElement : AnyForm.WithoutNull;
        }

        var isOpaque = HasOwnConverter(shape.AttributeProvider);
        if ((shape.Type.IsDefined(typeof(JsonConverterAttribute), inherit: false) && !shape.Type.IsEnum)
            || ((isOpaque || shape is ISurrogateTypeShape) && HasMemberWith<JsonIgnoreAttribute>(shape.Type))
            || MessageShapes.CodecOf<IJsonTextCodec>(shape) is not null
            || HasMemberWith<JsonExtensionDataAttribute>(shape.Type)
            || shape.Invoke(new Typed(Typed.Question.IsAttributed)) is true)
        {
            return (JsonForm)shape.Invoke(new Typed(Typed.Question.LibraryForm))!;
        }

        return shape switch
        {
            _ when MessageShapes.CodecOf<UntypedCodec>(shape) is not null => UntypedForm.Instance,
            _ when isOpaque => AnyForm.WithoutNull,
            _ when _known.TryGetValue((shape.Type, shape is IUnionTypeShape, _isReadByLibrary), out var known) => known,
            IOptionalTypeShape optional => OrNull(Build(optional.ElementType, annotations), allowsNull: true),
            ISurrogateTypeShape surrogate => Build(surrogate.SurrogateType, annotations: null).NotNull,
            IEnumTypeShape => BuildEnum(shape.Type),
            IUnionTypeShape union => BuildUnion(union),
            IDictionaryTypeShape dictionary => BuildDictionary(dictionary, annotations),
            IEnumerableTypeShape list => BuildList(list, annotations),
            IObjectTypeShape { IsTupleType: true } tuple =>
                new ListForm { Places = [.. tuple.Properties.Select(p => BuildElement(p.PropertyType, annotations))] },
            IObjectTypeShape { Properties.Count: > 0 } or IObjectTypeShape { Constructor: not null } => BuildObject((IObjectTypeShape)shape),
            _ => AnyForm.WithoutNull,
        };
    }

    private JsonForm BuildElement(ITypeShape element, NullabilityInfo? ofCollection)
    {
        var candidates = ofCollection?.ElementType is { } ofArray ? [ofArray] : Array.FindAll(ofCollection?.GenericTypeArguments ?? [], a => a.Type == element.Type);
        var isNotNull = candidates.Length > 0 && Array.TrueForAll(candidates, static c => c.ReadState == NullabilityState.NotNull);
        return Build(element, isNotNull && !MessageOptions.Current.AllowNullMembers, candidates.LastOrDefault());
    }

    private TForm Remember<TForm>(ITypeShape shape, TForm form, bool canContainItself = true)
        where TForm : JsonForm
    {
        if (canContainItself)
        {
            _known[(shape.Type, shape is IUnionTypeShape, _isReadByLibrary)] = form;
        }

        return form;
    }

    private ListForm BuildList(IEnumerableTypeShape shape, NullabilityInfo? annotations)
    {
        var owner = OwnerOf(shape);
        var list = Remember(shape, new ListForm { Type = owner, IgnoresRepeatOf = SetItems.FindRepeatTest(shape) }, owner is not null);
        var element = BuildElement(shape.ElementType, owner is null ? annotations : null);
        for (var rank = 1; rank < shape.Rank; rank++)
        {
            element = new ListForm { Items = element };
        }

        list.Items = element;
        return list;
    }

    private DictionaryForm BuildDictionary(IDictionaryTypeShape shape, NullabilityInfo? annotations)
    {
        var owner = OwnerOf(shape);
        var keys = Build(shape.KeyType, annotations: null) is { IsText: true } text
            ? text
            : throw new NotSupportedException($"{shape.KeyType.Type.Name} can't be the name in a JSON object, so it can't be a dictionary's key");
        var dictionary = Remember(shape, new DictionaryForm(keys) { Type = owner }, owner is not null);
        dictionary.Values = BuildElement(shape.ValueType, owner is null ? annotations : null);
        return dictionary;
    }

    private UnionForm BuildUnion(IUnionTypeShape shape)
    {
        var discriminator = shape.Type.GetCustomAttribute<JsonPolymorphicAttribute>()?.TypeDiscriminatorPropertyName;
        var union = Remember(shape, new UnionForm(discriminator ?? UnionForm.DefaultDiscriminator) { Type = shape.Type });
        var names = shape.Type.GetCustomAttributes<JsonDerivedTypeAttribute>().ToLookup(static a => a.DerivedType, static a => a.TypeDiscriminator);
        union.Cases =
        [
            .. ListCases(shape, name: null, prefix: []).Select(found => Build(found.Type, annotations: null) is ObjectForm members
                ? new UnionForm.Case(names[found.Type.Type].FirstOrDefault() ?? found.Name, found.Prefix, members, members)
                {
                    IsRead = SettableMembers.CanChoose(shape.Type, found.Type.Type),
                }
                : throw new NotSupportedException(
                    $"{found.Type.Type.Name}, which derives from {shape.Type.Name}, has a format of its own")),
        ];
        if (MessageShapes.UnionOf(shape.Type)?.FallbackType is { } fallback)
        {
            union.Fallback = Array.Find(union.Cases, c => c.Form.Type == fallback);
        }

        return union.Cases.GroupBy(static c => c.Name).FirstOrDefault(static same => same.DistinctBy(static c => c.Form).Count() > 1) is { } twice
            ? throw new NotSupportedException($"two types that derive from {shape.Type.Name} have the name \"{twice.Key}\"")
            : union;
    }

    private ObjectForm BuildObject(IObjectTypeShape shape)
    {
        var form = Remember(shape, new ObjectForm { Type = shape.Type });
        form.Protobuf = MessageRegistry.FindAs<IProtobufCodec>(shape.Type)?.Fields;
        var input = new ObjectInput(shape, _isReadByLibrary, logger);
        var members = SchemaBuilder.ListMembers(shape).ToList();
        form.Members = new MemberIndex([.. members.Select(m => BuildMember(input, m.Property, m.IsRequired, m.IsNotNull))]);
        var all = form.Members.All;
        form.Complete = input.FindCompletion(
            all, codec => [.. members.Select((m, i) => new MemberValue(m.Property, all[i].Declaration, m.IsNotNull, codec))]);
        return form;
    }

    private JsonMember BuildMember(ObjectInput input, IPropertyShape property, bool isRequired, bool isNotNull)
    {
        var owner = input.Type;
        var declaration = FindDeclaration(owner, property.Name);
        var ignore = FindIgnoreCondition(owner, declaration);
        var annotations = declaration switch
        {
            PropertyInfo known => Nullability.Create(known),
            FieldInfo known => Nullability.Create(known),
            _ => null,
        };
        var form = ignore == JsonIgnoreCondition.Always ? null
            : BuildConverted(declaration, property.PropertyType, isNotNull) is { } converted ? converted
            : !HasOwnConverter(property.AttributeProvider) ? Build(property.PropertyType, isNotNull, annotations)
            : HasMemberWith<JsonIgnoreAttribute>(property.PropertyType.Type) ? throw new NotSupportedException($"the converter of {owner.Name}.{property.Name} would show members with [JsonIgnore]")
            : OrNull(AnyForm.WithoutNull, !isNotNull);
        var isHidden = ignore is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading;
        var isRead = !isHidden && input.CanSet(property);
        var name = ToJsonName(owner, declaration, property.Name);
        var mayBeMissing = !isRead || form is NullableForm || ignore == JsonIgnoreCondition.WhenWritingDefault;
        return new JsonMember(name, WireNameOf(property), form)
        {
            IsRequired = isRead && ((isRequired && !mayBeMissing) || declaration?.IsDefined(typeof(JsonRequiredAttribute)) == true),
            IsRead = isRead,
            IsWritten = ignore is not (JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting),
            Substitute = isRequired && mayBeMissing ? CreateEmpty(property.PropertyType, isNotNull, open: []) ?? Nil : null,
            OnIgnored = isRead || isHidden ? null : input.CreateNotice(property),
            Omitted = ignore == JsonIgnoreCondition.WhenWritingNull ? Nil
                : ignore == JsonIgnoreCondition.WhenWritingDefault ? CreateEmpty(property.PropertyType, isNotNull: false, open: [])
                : null,
            Declaration = declaration,
        };
    }

    private static object WireNameOf(IPropertyShape property) =>
        property.AttributeProvider.GetCustomAttribute<KeyAttribute>(inherit: false) is { } key ? (long)key.Index : property.Name;

    /// <summary>Returns a type's default value or, where that's a forbidden null, an empty one; null if none is finite.</summary>
    /// <param name="open">The types that the value is in.</param>
    private static byte[]? CreateEmpty(ITypeShape shape, bool isNotNull, Type[] open) => MessageShapes.Resolve(shape) switch
    {
        _ when !isNotNull || shape.Type.IsValueType => (byte[])shape.Invoke(new Typed(Typed.Question.Default))!,
        _ when shape.Type == typeof(string) || shape.Type == typeof(Uri) => Serialize(""),
        _ when shape.Type == typeof(Version) => Serialize("0.0"),
        _ when shape.Type == typeof(byte[]) => [MessagePackCode.Bin8, 0],
        _ when open.Contains(shape.Type) => null,
        IEnumerableTypeShape => [MessagePackCode.MinFixArray],
        ISurrogateTypeShape surrogate => CreateEmpty(surrogate.SurrogateType, isNotNull: true, [.. open, shape.Type]),
        IUnionTypeShape union => ListCases(union, name: null, prefix: []).Reverse()
            .Select(c => CreateObject(c.Type, [.. open, shape.Type]) is { } value ? (byte[])[.. c.Prefix, .. value] : null)
            .FirstOrDefault(static value => value is not null),
        var other => CreateObject(other, open),
    };

    private static byte[]? CreateObject(ITypeShape shape, Type[] open)
    {
        var members = MessageShapes.Resolve(shape) is IObjectTypeShape known ? SchemaBuilder.ListMembers(known) : [];
        var required = members.Where(static m => m.IsRequired).ToList();
        List<byte> bytes = [MessagePackCode.Map16, (byte)(required.Count >> 8), (byte)required.Count];
        foreach (var (property, _, isNotNull) in required)
        {
            if (CreateEmpty(property.PropertyType, isNotNull, [.. open, shape.Type]) is not { } value)
            {
                return null;
            }

            bytes.AddRange([.. JsonForm.PackName(WireNameOf(property)), .. value]);
        }

        return [.. bytes];
    }

    /// <summary>Answers what needs a shape's type as a type argument.</summary>
    private sealed class Typed(Typed.Question question) : ITypeShapeFunc
    {
        public enum Question
        {
            IsAttributed,
            IsReadByLibrary,
            LibraryForm,
            Default,
        }

        public object? Invoke<T>(ITypeShape<T> typeShape, object? state = null) => question switch
        {
            Question.IsAttributed => RpcAttributedTypes.Find<T>() is not null,
            Question.IsReadByLibrary => MessageRegistry.Find<T>() is null or LibraryCodec<T>,
            Question.LibraryForm => new LibraryForm<T>((JsonConverter?)state),
            _ => Serialize(default(T)),
        };
    }
}
