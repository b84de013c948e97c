using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace RpcNet.Threading;

/// <summary>
/// Runs work items on the thread pool. If items arrive faster than a thread starts, one thread runs several of them, which saves the pool's
/// cost for each item.
/// </summary>
/// <remarks>
/// Items can block. Before an item runs, the queue requests another thread if more items are waiting, so they don't wait for each other.
/// </remarks>
/// <param name="clock">With one, a thread returns to the pool after a millisecond, so that long items don't starve the I/O.</param>
internal sealed class DispatchQueue(TimeProvider? clock = null) : IThreadPoolWorkItem
{
    /// <summary>The number of items that a thread runs before it returns to the pool, so that other work isn't delayed.</summary>
    private const int MaxRun = 128;

    private readonly ConcurrentQueue<IThreadPoolWorkItem> _items = new();
    private int _requested;

    /// <summary>Queues an item, unless the calling thread is an I/O thread that will run it (<see cref="InlineDispatcher"/>).</summary>
    public void Enqueue(IThreadPoolWorkItem item)
    {
        if (!InlineDispatcher.TryAdd(item))
        {
            EnqueueToPool(item);
        }
    }

    public void EnqueueToPool(IThreadPoolWorkItem item)
    {
        _items.Enqueue(item);
        Request();
    }

    /// <summary>Code that awaits the queue continues as one of its items.</summary>
    public Turn GetAwaiter() => new(this);

    /// <summary>Makes the waiting items run soon, even if the pool is blocked.</summary>
    public void Hurry(StallMonitor stalls)
    {
        for (var left = _items.Count; left > 0 && _items.TryDequeue(out var item); left--)
        {
            stalls.QueueUrgent(item.Execute);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        // Reset first: an item that arrives after the last TryDequeue must request a thread again.
        Interlocked.Exchange(ref _requested, 0);
        var clean = ExecutionContext.Capture()!;
        var until = clock?.GetTimestamp() + (clock?.TimestampFrequency / 1000);
        for (var i = 0; i < MaxRun && _items.TryDequeue(out var item); i++)
        {
            if (!_items.IsEmpty)
            {
                Request();
            }

            item.Execute();
            ExecutionContext.Restore(clean);
            if ((i < 4 || i % 4 == 0) && !_items.IsEmpty && clock?.GetTimestamp() > until)
            {
                break;
            }
        }

        if (!_items.IsEmpty)
        {
            Request();
        }
    }

    private void Request()
    {
        if (Volatile.Read(ref _requested) == 0 && Interlocked.Exchange(ref _requested, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    internal sealed class Turn(DispatchQueue queue) : INotifyCompletion, IQueuedWork
    {
        private Action? _continuation;

        public DispatchQueue Queue => queue;

        public bool IsCompleted { get; private set; }

        public void GetResult() => IsCompleted = true;

        public void OnCompleted(Action continuation)
        {
            _continuation = continuation;
            queue.Enqueue(this);
        }

        public void Execute() => _continuation!();
    }
}

/// <summary>A work item that waits for the pool only in its own queue, so that its owner can hurry it.</summary>
internal interface IQueuedWork : IThreadPoolWorkItem
{
    DispatchQueue Queue { get; }
}
