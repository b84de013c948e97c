using System.Collections;
using System.Runtime.CompilerServices;

namespace RpcNet.Messages;

/// <summary>Keeps the items of each iterator that a codec reads, so that several messages can contain it. Not thread-safe.</summary>
internal sealed class IteratorItems
{
    [ThreadStatic]
    private static IteratorItems? _current;

    [ThreadStatic]
    private static HashSet<IEnumerable>? _written;

    private ConditionalWeakTable<object, Lazy<Array>>? _items;

    /// <summary>The set that this thread has passed to <see cref="Use"/>, if any.</summary>
    public static HashSet<IEnumerable>? Written => _written;

    /// <summary>Returns what a codec enumerates for a sequence.</summary>
    public static IEnumerable<T> Of<T>(IEnumerable<T> sequence)
    {
        if (_current is not { } current || sequence is null or ICollection<T> or IReadOnlyCollection<T>)
        {
            return sequence!;
        }

        // If the iterator fails, Lazy throws its exception again. Another enumeration would give only the remaining items.
        current._items ??= [];
        var items = current._items.GetValue(sequence, static key => new(() => ((IEnumerable<T>)key).ToArray())).Value;
        if (items.Length > 0)
        {
            _written?.Add(sequence);
        }

        return items.Cast<T>();
    }

    /// <summary>Reads an iterator whose items are kept once more, and returns whether it gives equal ones.</summary>
    public bool IsRepeatable(IEnumerable iterator) =>
        _items?.TryGetValue(iterator, out var kept) == true && kept.Value.Cast<object>().SequenceEqual(iterator.Cast<object>());

    /// <summary>Applies to the messages that this thread writes, until the result is disposed.</summary>
    /// <param name="written">Gets the iterators of those messages that have items.</param>
    public Usage Use(HashSet<IEnumerable>? written = null)
    {
        var usage = new Usage(_current, _written);
        _current = this;
        _written = written ?? _written;
        return usage;
    }

    public readonly struct Usage(IteratorItems? outer, HashSet<IEnumerable>? outerWritten) : IDisposable
    {
        public void Dispose()
        {
            _current = outer;
            _written = outerWritten;
        }
    }
}
