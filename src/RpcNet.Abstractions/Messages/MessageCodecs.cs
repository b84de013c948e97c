using System.Buffers;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>Creates and registers codecs. For generated code only. Parts are passed as functions, because a type can contain itself.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MessageCodecs
{
    /// <summary>Adds the codecs of an assembly. The function returns null for other types.</summary>
    public static void Register(Func<Type, MessageCodec?> find) => MessageRegistry.Add(find);

    /// <summary>Notes that an assembly sends messages without a contract, so that they get that assembly's formats.</summary>
    /// <param name="owner">A type of the assembly.</param>
    /// <param name="api">What the assembly calls: "MapUnary", "CallAsync" or "AddClusterTopic".</param>
    /// <param name="method">The method's name on the wire; null for a topic, and for a name that isn't a constant.</param>
    /// <param name="types">The type arguments of the call.</param>
    public static void RegisterUse(Type owner, string api, string? method, params Type[] types) =>
        MessageUses.Add(owner.Assembly, api, method, types);

    /// <summary>Notes that PolyType's shape of the type would lose something that the codec keeps.</summary>
    public static MessageCodec ExceedingShape(MessageCodec codec)
    {
        codec.ExceedsShape = true;
        return codec;
    }

    /// <summary>Keeps the code for types that only have a shape of PolyType in a native program.</summary>
    public static void KeepShapes() => ShapeSerializer.Keep();

    /// <summary>For any number, string, date or other type that Nerdbank.MessagePack knows.</summary>
    public static MessageCodec<T> Scalar<T>() =>
        BuiltInCodecs.Find<T>() is ScalarCodec<T> ? Plain<T>() : new LibraryCodec<T>(MessageShapes.WithoutMembers<T>);

    /// <summary>For one of the common scalars, which need no converter of Nerdbank.MessagePack.</summary>
    public static MessageCodec<T> Plain<T>() => new ScalarCodec<T>();

    /// <summary>For the elements, documents and nodes of System.Text.Json.</summary>
    public static MessageCodec<T> Json<T>() => JsonCodec<T>.Instance;

    /// <summary>For a type with [RpcJson], with the context that lists it and its own converter, if any.</summary>
    public static MessageCodec<T> JsonText<T>(JsonSerializerContext? context, JsonConverter? converter) =>
        new JsonTextCodec<T>(context, converter);

    /// <summary>For object.</summary>
    public static MessageCodec<object?> Untyped() => UntypedCodec.Instance;

    /// <summary>For a message of Google.Protobuf. Without <paramref name="write"/>, it's written by its members.</summary>
    public static MessageCodec<T> Protobuf<T>(
        MessageCodec<T> members, Func<T, byte[]>? write, Func<ReadOnlySequence<byte>, T> parse, Func<(string, string)[]> fields) =>
        new ProtobufCodec<T>(members, write, parse, fields);

    /// <summary>Returns a buffer for a part of the message that's being written. Throws if the part exceeds the message's limit.</summary>
    public static byte[] CreateBuffer(int length)
    {
        SizeLimit.Check(written: length, sizeHint: 0);
        return new byte[length];
    }

    /// <summary>Throws if the objects of the message that's being read would exceed their limit with that many further bytes.</summary>
    public static void CheckAllocation(long plannedBytes) => AllocationLimit.Check(plannedBytes);

    /// <summary>For a type that travels as its string.</summary>
    public static MessageCodec<T> Text<T>(Func<string, T> parse) => Surrogate(new TextMarshaler<T>(parse), Plain<string>);

    /// <summary>For an enum. The names are for serializers that write them.</summary>
    public static MessageCodec<T> Enum<T, TNumber>(Func<Dictionary<string, TNumber>> names)
        where T : struct, Enum
        where TNumber : unmanaged => new EnumCodec<T, TNumber>(names);

    /// <summary>For a nullable value type.</summary>
    public static MessageCodec<T?> Nullable<T>(MessageCodec<T> element)
        where T : struct => new NullableCodec<T>(element);

    /// <summary>For an array, list or set, with the comparer that a member names, if any.</summary>
    public static CollectionCodec<T, TItem> List<T, TItem, TComparer>(
        Func<MessageCodec<TItem>> item, Func<MessageItems<TItem>, TComparer?, T> create, TComparer? comparer)
        where TComparer : class => new ListCodec<T, TItem, TComparer>(item, create, comparer);

    /// <summary>For a dictionary, with the comparer that a member names, if any.</summary>
    public static CollectionCodec<T, KeyValuePair<TKey, TValue>> Dictionary<T, TKey, TValue, TComparer>(
        Func<MessageCodec<TKey>> key, Func<MessageCodec<TValue>> value, Func<MessageItems<KeyValuePair<TKey, TValue>>, TComparer?, T> create, TComparer? comparer)
        where TKey : notnull
        where TComparer : class => new DictionaryCodec<T, TKey, TValue, TComparer>(key, value, create, comparer);

    /// <summary>For an array of several dimensions.</summary>
    public static MessageCodec<T> Grid<T, TItem>(Func<MessageCodec<TItem>> item) => new LibraryCodec<T>(() => new SourceGenEnumerableTypeShape<T, TItem>
    {
        Provider = MessageShapes.Provider,
        ElementTypeFactory = () => item().Shape,
        Rank = typeof(T).GetArrayRank(),
        GetEnumerable = static value => ((Array)(object)value!).Cast<TItem>(),
        SupportedComparer = CollectionComparerOptions.None,
        ConstructionStrategy = CollectionConstructionStrategy.None,
    });

    /// <summary>For a type with a marshaler.</summary>
    public static MessageCodec<T> Surrogate<T, TSurrogate>(IMarshaler<T, TSurrogate> marshaler, Func<MessageCodec<TSurrogate>> surrogate) =>
        new SurrogateCodec<T, TSurrogate>(marshaler, surrogate);

    /// <summary>For a type or member with a converter.</summary>
    public static MessageCodec<T> Converted<T>([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] Type converter) =>
        new LibraryCodec<T>(() => MessageShapes.WithConverter<T>(converter), () => (MessagePackConverter<T>)Activator.CreateInstance(converter)!);

    /// <summary>For a type with the attributes of MessagePack-CSharp.</summary>
    public static MessageCodec<T> Attributed<T>() => new AttributedCodec<T>();

    /// <summary>
    /// Throws if a value of a derived type would lose members that no build has warned about. For the formatters of such types.
    /// </summary>
    public static void CheckDerivedType<T>(Type actual) => DerivedValues<T>.Check(actual);

    /// <summary>For a type that travels only if PolyType has a shape for it.</summary>
    public static MessageCodec<T> Opaque<T>() => new LibraryCodec<T>(MessageShapes.Declared<T>);

    /// <summary>Lets Nerdbank.MessagePack do the work, for its callbacks, its unused data and its vector code for arrays of numbers.</summary>
    public static MessageCodec<T> ByLibrary<T>(MessageCodec<T> codec) => new LibraryCodec<T>(() => codec.Shape);
}
