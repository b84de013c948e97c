using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace RpcNet.Messages;

/// <summary>A type that a value declared as object can have.</summary>
internal abstract class UntypedKind(string name, Type type) : MessageCodec<object?>
{
    public string Name => name;

    public Type Type => type;

    public UntypedKind? Key { get; init; }

    public UntypedKind? Element { get; init; }
}

/// <summary>The list of kinds. It's closed, so that a peer can't make this process load a type, and native AOT has code for each.</summary>
internal static class UntypedKinds
{
    private static readonly UntypedKind Any = Leaf(UntypedCodec.Instance);
    private static readonly UntypedKind Text = Leaf(new ScalarCodec<string>());

    private static readonly UntypedKind[] All =
    [
        .. ThreeLevels<object>(Any), .. ThreeLevels<string>(Text),
        .. Scalar<bool>(), .. Scalar<char>(), .. Scalar<sbyte>(), .. Scalar<byte>(), .. Scalar<short>(), .. Scalar<ushort>(),
        .. Scalar<int>(), .. Scalar<uint>(), .. Scalar<long>(), .. Scalar<ulong>(), .. Scalar<Int128>(), .. Scalar<UInt128>(),
        .. Scalar<BigInteger>(), .. Scalar<Half>(), .. Scalar<float>(), .. Scalar<double>(), .. Scalar<decimal>(), .. Scalar<Rune>(),
        .. Scalar<DateTime>(), .. Scalar<DateTimeOffset>(), .. Scalar<DateOnly>(), .. Scalar<TimeOnly>(), .. Scalar<TimeSpan>(),
        .. Scalar<Guid>(), .. Scalar<Uri>(), .. Scalar<Version>(), .. Scalar<byte[]>(),
        .. Json<JsonElement>(), .. Json<JsonDocument>(), .. Json<JsonNode>(), .. Json<JsonObject>(), .. Json<JsonArray>(),
        .. Json<JsonValue>(),
        .. KeyedBy(new ScalarCodec<int>()), .. KeyedBy(new ScalarCodec<long>()), .. KeyedBy(new ScalarCodec<Guid>()),
        .. KeyedBy<object>(UntypedCodec.Instance!),
    ];

    /// <summary>The last kind of a type wins, so that byte[] is a scalar and not an array.</summary>
    private static readonly Dictionary<Type, UntypedKind> ByType =
        All.Where(static k => k != Any).Reverse().DistinctBy(static k => k.Type).ToDictionary(static k => k.Type);

    private static readonly Dictionary<string, UntypedKind> ByName = ByType.Values.ToDictionary(static k => k.Name);

    public static UntypedKind? Find(string name) => ByName.GetValueOrDefault(name);

    public static UntypedKind? Of(object value) => ByType.GetValueOrDefault(value is JsonValue ? typeof(JsonValue) : value.GetType());

    private static UntypedKind[] Scalar<T>() => TwoLevels<T>(Leaf(new ScalarCodec<T>()));

    private static UntypedKind[] Json<T>() => TwoLevels<T>(Leaf(JsonCodec<T>.Instance));

    private static UntypedKind[] KeyedBy<TKey>(MessageCodec<TKey> key)
        where TKey : notnull =>
        [Map<TKey, object>(Leaf(key), Any, new(key)), Map<TKey, string>(Leaf(key), Text, new(key))];

    // Each level has its own method, because the AOT compiler would never finish one that calls itself with a longer type.
    private static UntypedKind[] ThreeLevels<T>(UntypedKind item) =>
        [item, .. TwoLevels<T[]>(Array<T>(item)), .. TwoLevels<List<T>>(List<T>(item)), .. TwoLevels<Dictionary<string, T>>(Map<T>(item))];

    private static UntypedKind[] TwoLevels<T>(UntypedKind item) =>
        [item, .. OneLevel<T[]>(Array<T>(item)), .. OneLevel<List<T>>(List<T>(item)), .. OneLevel<Dictionary<string, T>>(Map<T>(item))];

    private static UntypedKind[] OneLevel<T>(UntypedKind item) => [item, Array<T>(item), List<T>(item), Map<T>(item)];

    private static Boxed<T> Leaf<T>(MessageCodec<T> codec) => new(codec);

    private static UntypedCollection Array<T>(UntypedKind item) =>
        new($"array {item.Name}", typeof(T[]), static () => new List<T>(), static list => ((List<T>)list).ToArray()) { Element = item };

    private static UntypedCollection List<T>(UntypedKind item) =>
        new($"list {item.Name}", typeof(List<T>), static () => new List<T>()) { Element = item };

    private static UntypedCollection Map<T>(UntypedKind item) => Map<string, T>(Text, item, comparer: null);

    private static UntypedCollection Map<TKey, T>(UntypedKind key, UntypedKind item, KeyComparer<TKey>? comparer)
        where TKey : notnull =>
        new($"map {key.Name} {item.Name}", typeof(Dictionary<TKey, T>), () => new Dictionary<TKey, T>(comparer))
        { Key = key, Element = item };

    private sealed class Boxed<T>(MessageCodec<T> codec) : UntypedKind(typeof(T).Name, typeof(T))
    {
        public override void Write(ref MessageWriter writer, object? value) => codec.Write(ref writer, (T)value!);

        public override object? Read(ref MessageReader reader) => codec.Read(ref reader);

        public override int Hash(object? value) => codec.Hash((T)value!);
    }
}
