using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using PolyType;
using PolyType.Abstractions;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>A dictionary, which travels as a map.</summary>
internal sealed class DictionaryCodec<T, TKey, TValue, TComparer>(
    Func<MessageCodec<TKey>> keys, Func<MessageCodec<TValue>> values, Func<MessageItems<KeyValuePair<TKey, TValue>>, TComparer?, T> create, TComparer? comparer)
    : CollectionCodec<T, KeyValuePair<TKey, TValue>>(isMap: true)
    where TKey : notnull
    where TComparer : class
{
    private readonly CollectionFactory<T, KeyValuePair<TKey, TValue>, TKey, TComparer> _factory =
        new(keys, static p => p.Key, Prepare, create, comparer);

    private protected override MessageCodec<KeyValuePair<TKey, TValue>> Item => field ??= new Entry(keys(), values());

    public override MessageItems<KeyValuePair<TKey, TValue>> ItemsOf(T value) => value switch
    {
        null => default,
        Dictionary<TKey, TValue> dictionary => Copy(dictionary.GetEnumerator(), dictionary.Count),
        _ => Copy(((IEnumerable<KeyValuePair<TKey, TValue>>)value).GetEnumerator(), 0),
    };

    public override T Create(MessageItems<KeyValuePair<TKey, TValue>> items, T initial) => _factory.Create(items, ComparerOf(initial));

    public override bool Fill(MessageItems<KeyValuePair<TKey, TValue>> items, T target) =>
        base.Fill(items with { Prepare = Prepare }, target);

    private protected override ITypeShape<T> CreateShape() => new SourceGenDictionaryTypeShape<T, TKey, TValue>
    {
        Provider = MessageShapes.Provider,
        AttributeFactory = MessageShapes.AttributesOf<T>,
        GetAssociatedTypeShape = MessageShapes.AssociatedWith<T>,
        KeyTypeFactory = () => keys().Shape,
        ValueTypeFactory = () => values().Shape,
        GetDictionary = static value => value as IReadOnlyDictionary<TKey, TValue> ?? ((IDictionary<TKey, TValue>)value!).AsReadOnly(),
        SupportedComparer = _factory.Comparison,
        ConstructionStrategy = CollectionConstructionStrategy.Parameterized,
        ParameterizedConstructor = _factory.Create,
    };

    private static void Prepare(Span<KeyValuePair<TKey, TValue>> items, object target)
    {
        if (target is SortedList<TKey, TValue> list)
        {
            // It moves all later entries for each new one.
            items.Sort(ByKey(list.Comparer));
            return;
        }

        var buckets = (target as Dictionary<TKey, TValue>)?.EnsureCapacity(items.Length)
            ?? (target as OrderedDictionary<TKey, TValue>)?.EnsureCapacity(items.Length);
        KeyComparer<TKey>.CheckCollisions<KeyValuePair<TKey, TValue>>(items, static p => p.Key, ComparerOf(target), buckets);
        if (buckets is null)
        {
            KeyComparer<TKey>.CheckHiddenTable<KeyValuePair<TKey, TValue>>(items, static p => p.Key, ComparerOf(target));
        }
    }

    private static Comparison<KeyValuePair<TKey, TValue>> ByKey(IComparer<TKey> comparer) => (a, b) => comparer.Compare(a.Key, b.Key);

    private static object? ComparerOf(object? value) => value switch
    {
        null => null,
        Dictionary<TKey, TValue> dictionary => dictionary.Comparer,
        OrderedDictionary<TKey, TValue> dictionary => dictionary.Comparer,
        ConcurrentDictionary<TKey, TValue> dictionary => dictionary.Comparer,
        SortedDictionary<TKey, TValue> dictionary => dictionary.Comparer,
        SortedList<TKey, TValue> dictionary => dictionary.Comparer,
        FrozenDictionary<TKey, TValue> dictionary => dictionary.Comparer,
        ImmutableDictionary<TKey, TValue> dictionary => dictionary.KeyComparer,
        ImmutableSortedDictionary<TKey, TValue> dictionary => dictionary.KeyComparer,
        _ => null,
    };

    private sealed class Entry(MessageCodec<TKey> keys, MessageCodec<TValue> values) : MessageCodec<KeyValuePair<TKey, TValue>>
    {
        public override void Write(ref MessageWriter writer, KeyValuePair<TKey, TValue> value)
        {
            keys.Write(ref writer, value.Key);
            values.Write(ref writer, value.Value);
        }

        public override KeyValuePair<TKey, TValue> Read(ref MessageReader reader) => new(keys.Read(ref reader), values.Read(ref reader));
    }
}
