using System.Collections.Concurrent;

namespace RpcNet.Client.Internal;

/// <summary>A bounded pool of the objects that unary calls need.</summary>
internal sealed class CallPool<T>
    where T : class, new()
{
    private const int MaxPooled = 1024;

    private readonly ConcurrentQueue<T> _queue = new();
    private int _queued;

    /// <summary>Callers often start the next call as soon as one has ended, so most objects never reach the queue.</summary>
    private T? _last;

    public T Rent()
    {
        if (Interlocked.Exchange(ref _last, null) is { } last)
        {
            return last;
        }

        if (!_queue.TryDequeue(out var item))
        {
            return new T();
        }

        Interlocked.Decrement(ref _queued);
        return item;
    }

    public void Return(T item)
    {
        if (Volatile.Read(ref _last) is null)
        {
            // A race only leaves an object to the garbage collector.
            Volatile.Write(ref _last, item);
        }
        else if (Volatile.Read(ref _queued) < MaxPooled)
        {
            Interlocked.Increment(ref _queued);
            _queue.Enqueue(item);
        }
    }
}
