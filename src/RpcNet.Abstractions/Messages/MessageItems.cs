using System.Buffers;
using System.Collections.Concurrent;
using System.ComponentModel;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace RpcNet.Messages;

/// <summary>The items of a collection in a pooled buffer. For generated code only. The default value stands for null.</summary>
/// <typeparam name="T">The type of an item.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct MessageItems<T>
{
    /// <summary>The pool would keep a larger buffer of each size for each type and thread.</summary>
    private const int MaxPooledBytes = 1 << 20;

    private T[]? _buffer;

    internal MessageItems(int capacity) => _buffer = Rent(capacity);

    internal MessageItems(ReadOnlySpan<T> items)
        : this(items.Length)
    {
        items.CopyTo(_buffer);
        Count = items.Length;
    }

    /// <summary>The number of items.</summary>
    public int Count { readonly get; private set; }

    /// <summary>Sorts or refuses the items before they're put into a collection, if adding them would take quadratic time.</summary>
    internal Action<Span<T>, object>? Prepare { get; init; }

    internal readonly bool IsNull => _buffer is null;

    internal readonly ReadOnlySpan<T> Span => new(_buffer, 0, Count);

    /// <summary>A power of two, like the sizes in the pool. A shared pool never lets its type's assembly unload.</summary>
    private static int MaxPooledItems => MessageRegistry.HasCollectible && typeof(T).IsCollectible
        ? -1
        : 1 << BitOperations.Log2((uint)Math.Max(16, MaxPooledBytes / Unsafe.SizeOf<T>()));

    /// <summary>Copies the items.</summary>
    public readonly T[] ToArray() => Span.ToArray();

    /// <summary>Replaces the content of a collection, so that it enumerates the items in their order.</summary>
    public readonly TCollection Into<TCollection>(TCollection collection)
        where TCollection : class => TryFill(collection) ? collection : throw new NotSupportedException($"{typeof(TCollection).Name} is read-only");

    internal readonly bool TryFill(object? target)
    {
        switch (target)
        {
            case List<T> list:
                list.Clear();
                list.AddRange(Span);
                return true;
            case ICollection<T> { IsReadOnly: false } collection:
                if (collection.Count > 0)
                {
                    collection.Clear();
                }

                Prepare?.Invoke(_buffer.AsSpan(0, Count), collection);
                return AddAll(collection, static (c, item) => c.Add(item), backwards: false);
            case Queue<T> queue:
                queue.Clear();
                return AddAll(queue, static (c, item) => c.Enqueue(item), backwards: false);
            case Stack<T> stack:
                stack.Clear();
                return AddAll(stack, static (c, item) => c.Push(item), backwards: true);
            case IProducerConsumerCollection<T> concurrent:
                while (concurrent.TryTake(out _))
                {
                }

                return AddAll(concurrent, static (c, item) => c.TryAdd(item), backwards: concurrent is not ConcurrentQueue<T>);
            default:
                return false;
        }
    }

    internal void Add(T item)
    {
        if (Count == _buffer!.Length)
        {
            var larger = Rent(Math.Max(16, checked(2 * Count)));
            Span.CopyTo(larger);
            Release();
            _buffer = larger;
        }

        _buffer[Count++] = item;
    }

    /// <summary>Returns the buffer to the pool. No copy of this value may be used afterwards.</summary>
    internal readonly void Release()
    {
        if (_buffer is not null && _buffer.Length <= MaxPooledItems)
        {
            Array.Clear(_buffer, 0, Count);
            ArrayPool<T>.Shared.Return(_buffer);
        }
    }

    private static T[] Rent(int capacity)
    {
        if (capacity <= MaxPooledItems)
        {
            return ArrayPool<T>.Shared.Rent(capacity);
        }

        AllocationLimit.Check(planned: (long)capacity * Unsafe.SizeOf<T>());
        return GC.AllocateUninitializedArray<T>(capacity);
    }

    private readonly bool AddAll<TCollection>(TCollection collection, Action<TCollection, T> add, bool backwards)
    {
        for (var i = 0; i < Count; i++)
        {
            add(collection, _buffer![backwards ? Count - 1 - i : i]);
            if ((i + 1) % AllocationLimit.ItemsPerCheck == 0)
            {
                AllocationLimit.Check();
            }
        }

        return true;
    }
}
