using System.Collections.Concurrent;

namespace RpcNet.Threading;

/// <summary>A bounded pool of the objects that unary calls need. There's one for each type.</summary>
/// <remarks>An I/O thread usually ends the calls that it has started. So each thread keeps some objects.</remarks>
/// <param name="maxShared">The number of objects that are kept for all threads.</param>
/// <param name="maxPerThread">The number of objects that each thread keeps for itself.</param>
internal sealed class CallPool<T>(int maxShared = 1024, int maxPerThread = 2)
    where T : class, new()
{
    [ThreadStatic]
    private static Stack<Entry>? t_own;

    private readonly ConcurrentQueue<T> _shared = new();
    private int _sharedCount;

    public T Rent()
    {
        // Only threads that rent keep objects.
        if ((t_own ??= new(maxPerThread)).TryPop(out var entry))
        {
            return entry.Item;
        }

        if (!_shared.TryDequeue(out var item))
        {
            return new T();
        }

        Interlocked.Decrement(ref _sharedCount);
        return item;
    }

    public void Return(T item)
    {
        if (t_own is { } own && own.Count < maxPerThread)
        {
            own.Push(new Entry(item));
        }
        else if (Volatile.Read(ref _sharedCount) < maxShared)
        {
            Interlocked.Increment(ref _sharedCount);
            _shared.Enqueue(item);
        }
    }

    // Storing a struct in an array needs no type check.
    private readonly record struct Entry(T Item);
}
