using System.Runtime.CompilerServices;
using PolyType.Abstractions;

namespace RpcNet.Messages;

/// <summary>Creates a collection with the right comparer: the one that the member names, else that of its initial value, else a keyed one.</summary>
/// <typeparam name="T">The collection.</typeparam>
/// <typeparam name="TItem">Its item.</typeparam>
/// <typeparam name="TKey">The part of an item that's compared.</typeparam>
/// <typeparam name="TComparer">IEqualityComparer or IComparer of the key; object if the collection takes neither.</typeparam>
internal sealed class CollectionFactory<T, TItem, TKey, TComparer>(
    Func<MessageCodec<TKey>> key, Func<TItem, TKey> keyOf, Action<Span<TItem>, object> prepare,
    Func<MessageItems<TItem>, TComparer?, T> create, TComparer? named)
    where TComparer : class
{
    /// <summary>A node of a balanced tree, without its item.</summary>
    private const long NodeBytes = 40;

    /// <summary>These collections defend themselves against colliding strings, and are faster without a comparer.</summary>
    private readonly bool _needsComparer = typeof(TComparer) == typeof(IEqualityComparer<TKey>)
        && (typeof(TKey) != typeof(string) || typeof(T).Namespace == "System.Collections.Frozen");

    /// <summary>The immutable collections are built in one step, and all but the array have a node for each item.</summary>
    private readonly bool _hasNodes = typeof(T).Namespace == "System.Collections.Immutable" && !typeof(T).IsValueType;

    private TComparer? _keyed;

    public CollectionComparerOptions Comparison { get; } =
        typeof(TComparer) == typeof(IEqualityComparer<TKey>) ? CollectionComparerOptions.EqualityComparer
        : typeof(TComparer) == typeof(IComparer<TKey>) ? CollectionComparerOptions.Comparer
        : CollectionComparerOptions.None;

    public T Create(MessageItems<TItem> items, object? initialComparer)
    {
        if (items.IsNull)
        {
            return default!;
        }

        if (_hasNodes)
        {
            AllocationLimit.Check(planned: items.Count * (NodeBytes + Unsafe.SizeOf<TItem>()));
        }

        var comparer = named ?? (ReferenceEquals(initialComparer, EqualityComparer<TKey>.Default) ? null : initialComparer as TComparer);
        if (comparer is null && _needsComparer)
        {
            comparer = _keyed ??= new KeyComparer<TKey>(key()) as TComparer;
        }

        // A sender can't aim keyed hash codes at a bucket, so they need no second check against the size of the table.
        KeyComparer<TKey>.CheckCollisions(items.Span, keyOf, comparer, buckets: null);
        var value = create(comparer is KeyComparer<TKey> ? items : items with { Prepare = prepare }, comparer);
        items.Release();
        LostItems.Check<T, TItem>(value, items.Count);
        return value;
    }

    public T Create(ReadOnlySpan<TItem> items, in CollectionConstructionOptions<TKey> options)
    {
        // The library's own buffer has counted for these items already.
        MessageItems<TItem> copy;
        using (new AllocationLimit.Exemption())
        {
            copy = new MessageItems<TItem>(items);
        }

        return Create(copy, options.EqualityComparer ?? (object?)options.Comparer);
    }
}
