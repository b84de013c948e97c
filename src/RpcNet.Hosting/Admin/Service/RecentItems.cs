namespace RpcNet.Hosting.Admin;

/// <summary>A bounded buffer that any number of readers follow, each with its own cursor. A slow reader misses the oldest items.</summary>
internal sealed class RecentItems<T>(int capacity)
{
    private readonly Lock _gate = new();
    private readonly Queue<T> _items = new();
    private long _added;

    /// <summary>The oldest item that is left, if older ones were dropped; otherwise the default.</summary>
    public T? FirstAfterGap
    {
        get
        {
            lock (_gate)
            {
                return _added > capacity ? _items.Peek() : default;
            }
        }
    }

    public void Add(T item)
    {
        lock (_gate)
        {
            if (_items.Count == capacity)
            {
                _items.Dequeue();
            }

            _items.Enqueue(item);
            _added++;
        }
    }

    /// <summary>Returns what was added after a cursor, which then moves to the end. A new reader begins with 0.</summary>
    public List<T> ReadAfter(ref long cursor)
    {
        lock (_gate)
        {
            var count = (int)Math.Min(_items.Count, _added - cursor);
            cursor = _added;
            return count <= 0 ? [] : [.. _items.Skip(_items.Count - count)];
        }
    }
}
