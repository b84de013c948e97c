using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using PolyType;
using PolyType.Abstractions;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>An array, list or set.</summary>
internal sealed class ListCodec<T, TItem, TComparer>(Func<MessageCodec<TItem>> item, Func<MessageItems<TItem>, TComparer?, T> create, TComparer? comparer)
    : CollectionCodec<T, TItem>(isMap: false)
    where TComparer : class
{
    private readonly CollectionFactory<T, TItem, TItem, TComparer> _factory = new(item, static i => i, Prepare, create, comparer);
    private readonly bool _isArray = typeof(T) == typeof(TItem[]);
    private readonly bool _isList = typeof(T).IsAssignableFrom(typeof(List<TItem>));

    private protected override MessageCodec<TItem> Item => field ??= item();

    public override void Write(ref MessageWriter writer, T value)
    {
        if (TryGetSpan(value, out var items))
        {
            WriteAll(ref writer, items, value);
        }
        else
        {
            base.Write(ref writer, value);
        }
    }

    public override T Read(ref MessageReader reader)
    {
        if (reader.TryReadNil())
        {
            return default!;
        }

        var count = reader.ReadHeader(isMap: false);
        var isLong = count > MaxPreallocation;
        if ((isLong && !reader.IsLimited) || !(_isArray || _isList))
        {
            return _factory.Create(ReadItems(ref reader, count), null);
        }

        if (isLong)
        {
            AllocationLimit.Check(planned: (long)count * Unsafe.SizeOf<TItem>());
        }

        if (_isArray)
        {
            var array = count == 0 ? [] : new TItem[count];
            ReadAll(ref reader, array);
            return (T)(object)array;
        }

        var list = new List<TItem>(count);
        CollectionsMarshal.SetCount(list, count);
        ReadAll(ref reader, CollectionsMarshal.AsSpan(list));
        return (T)(object)list;
    }

    public override MessageItems<TItem> ItemsOf(T value) => TryGetSpan(value, out var items) ? new(items) : value switch
    {
        null or ImmutableArray<TItem> or ArraySegment<TItem> => default,
        HashSet<TItem> set => Copy(set.GetEnumerator(), set.Count),
        _ => Copy(IteratorItems.Of((IEnumerable<TItem>)value).GetEnumerator(), 0),
    };

    public override T Create(MessageItems<TItem> items, T initial)
    {
        // An ICollection<T> that starts as a set stays one, unless the sender has put a list with duplicates there.
        if (_isList && !items.IsNull && initial is HashSet<TItem> { Comparer: var initialComparer })
        {
            var set = new HashSet<TItem>(items.Count, ReferenceEquals(initialComparer, EqualityComparer<TItem>.Default) ? new KeyComparer<TItem>(Item) : initialComparer);
            if ((items with { Prepare = Prepare }).Into(set).Count == items.Count)
            {
                items.Release();
                return (T)(object)set;
            }
        }

        return _factory.Create(items, ComparerOf(initial));
    }

    public override bool Fill(MessageItems<TItem> items, T target) => base.Fill(items with { Prepare = Prepare }, target);

    private protected override ITypeShape<T> CreateShape() => new SourceGenEnumerableTypeShape<T, TItem>
    {
        Provider = MessageShapes.Provider,
        AttributeFactory = MessageShapes.AttributesOf<T>,
        GetAssociatedTypeShape = MessageShapes.AssociatedWith<T>,
        ElementTypeFactory = () => Item.Shape,
        Rank = 1,
        GetEnumerable = static value => value switch
        {
            Memory<TItem> memory => MemoryMarshal.ToEnumerable<TItem>(memory),
            ReadOnlyMemory<TItem> memory => MemoryMarshal.ToEnumerable(memory),
            _ => IteratorItems.Of((IEnumerable<TItem>)value!),
        },
        SupportedComparer = _factory.Comparison,
        ConstructionStrategy = CollectionConstructionStrategy.Parameterized,
        ParameterizedConstructor = _factory.Create,
    };

    private static void Prepare(Span<TItem> items, object target)
    {
        if (target is HashSet<TItem> set)
        {
            KeyComparer<TItem>.CheckCollisions<TItem>(items, static i => i, set.Comparer, set.EnsureCapacity(items.Length));
        }
        else if (target is ISet<TItem> and not SortedSet<TItem>)
        {
            KeyComparer<TItem>.CheckHiddenTable<TItem>(items, static i => i, comparer: null);
        }
    }

    private static object? ComparerOf(T value) => value switch
    {
        HashSet<TItem> set => set.Comparer,
        SortedSet<TItem> set => set.Comparer,
        FrozenSet<TItem> set => set.Comparer,
        ImmutableHashSet<TItem> set => set.KeyComparer,
        ImmutableSortedSet<TItem> set => set.KeyComparer,
        _ => null,
    };

    private static bool TryGetSpan(T value, out ReadOnlySpan<TItem> items)
    {
        switch (value)
        {
            case List<TItem> list:
                items = CollectionsMarshal.AsSpan(list);
                return true;
            case TItem[] array:
                items = array;
                return true;
            case ImmutableArray<TItem> { IsDefault: false } array:
                items = array.AsSpan();
                return true;
            case ArraySegment<TItem> { Array: not null } segment:
                items = segment;
                return true;
            case Memory<TItem> memory:
                items = memory.Span;
                return true;
            case ReadOnlyMemory<TItem> memory:
                items = memory.Span;
                return true;
            default:
                items = default;
                return false;
        }
    }

    private void ReadAll(ref MessageReader reader, Span<TItem> items)
    {
        reader.Enter();
        var (codec, i) = (Item, 0);
        try
        {
            for (; i < items.Length; i++)
            {
                items[i] = codec.Read(ref reader);
                reader.CheckAllocationsAfter(i + 1);
            }
        }
        catch (Exception) when (reader.Path.AddIndex(i))
        {
            throw;
        }

        reader.Leave();
    }
}
