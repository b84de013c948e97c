using System.Runtime.CompilerServices;
using MessagePack;
using MessagePack.Formatters;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>Lets RpcNet's codecs fill the collections for which a sender could make MessagePack-CSharp take quadratic time.</summary>
internal sealed class KeyCheckResolver(IFormatterResolver inner) : IFormatterResolver
{
    public IMessagePackFormatter<T>? GetFormatter<T>()
    {
        var formatter = inner.GetFormatter<T>();
        if (!RuntimeFeature.IsDynamicCodeSupported || formatter?.GetType() is not { IsGenericType: true } type || !IsBuiltOnKeys(typeof(T)))
        {
            return formatter;
        }

        var kind = type.GetGenericTypeDefinition();
        var parts = type.GenericTypeArguments;
        var checking = kind == typeof(SortedListFormatter<,>) || kind == typeof(GenericDictionaryFormatter<,,>)
            ? typeof(MapFormatter<,,>).MakeGenericType(typeof(T), parts[0], parts[1])
            : kind == typeof(GenericCollectionFormatter<,>) ? typeof(SetFormatter<,>).MakeGenericType(typeof(T), parts[0]) : null;
        return checking is null ? formatter : (IMessagePackFormatter<T>?)Activator.CreateInstance(checking, formatter);
    }

    /// <summary>Only for these base types is it certain that Clear and Add work as the codecs expect.</summary>
    private static bool IsBuiltOnKeys(Type? type) => type is not null
        && (type.Name is "SortedList`2" or "HashSet`1" or "Dictionary`2" or "OrderedDictionary`2" or "ConcurrentDictionary`2"
            || IsBuiltOnKeys(type.BaseType));

    /// <summary>The original formatter writes the collection, and creates it empty with the right comparer.</summary>
    private abstract class Formatter<T, TItem>(
        IMessagePackFormatter<T> original, byte[] empty, IMessagePackFormatter<List<TItem>?> list,
        CollectionCodec<IEnumerable<TItem>, TItem> codec) : IMessagePackFormatter<T>
        where T : IEnumerable<TItem>
    {
        public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options) =>
            original.Serialize(ref writer, value, options);

        public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
        {
            if (list.Deserialize(ref reader, options) is not { } items)
            {
                return default!;
            }

            var nothing = new MessagePackReader(empty);
            var collection = original.Deserialize(ref nothing, options);
            return codec.Fill(codec.ItemsOf(items), collection) ? collection : throw new NotSupportedException($"{typeof(T)} is read-only");
        }
    }

    private sealed class SetFormatter<T, TItem>(IMessagePackFormatter<T> original) : Formatter<T, TItem>(
        original, [MessagePackCode.MinFixArray], new ListFormatter<TItem>(),
        MessageCodecs.List<IEnumerable<TItem>, TItem, object>(MessageCodecs.Attributed<TItem>, static (items, _) => items.ToArray(), null))
        where T : IEnumerable<TItem>;

    private sealed class MapFormatter<T, TKey, TValue>(IMessagePackFormatter<T> original) : Formatter<T, KeyValuePair<TKey, TValue>>(
        original, [MessagePackCode.MinFixMap], new PairsFormatter<TKey, TValue>(),
        MessageCodecs.Dictionary<IEnumerable<KeyValuePair<TKey, TValue>>, TKey, TValue, object>(
            MessageCodecs.Attributed<TKey>, MessageCodecs.Attributed<TValue>, static (items, _) => items.ToArray(), null))
        where T : IEnumerable<KeyValuePair<TKey, TValue>>
        where TKey : notnull;

    private sealed class PairsFormatter<TKey, TValue>
        : DictionaryFormatterBase<TKey, TValue, List<KeyValuePair<TKey, TValue>>, List<KeyValuePair<TKey, TValue>>>
        where TKey : notnull
    {
        protected override List<KeyValuePair<TKey, TValue>> Create(int count, MessagePackSerializerOptions options) => [];

        protected override void Add(
            List<KeyValuePair<TKey, TValue>> collection, int index, TKey key, TValue value, MessagePackSerializerOptions options) =>
            collection.Add(new(key, value));

        protected override List<KeyValuePair<TKey, TValue>> Complete(List<KeyValuePair<TKey, TValue>> intermediateCollection) =>
            intermediateCollection;
    }
}
