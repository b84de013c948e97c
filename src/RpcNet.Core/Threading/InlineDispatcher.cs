namespace RpcNet.Threading;

/// <summary>
/// Lets an I/O thread run the work items that its packets have caused, which saves waking the thread pool. Items may be slow or block. Then
/// the others go to the pool, and so do the next ones for a while.
/// </summary>
/// <remarks>
/// The I/O thread calls <see cref="Attach"/> once, and <see cref="Run"/> while it holds no lock. Its owner has another thread ready, which
/// calls <see cref="TryRelieve"/> if a run doesn't end, and then becomes the I/O thread.
/// </remarks>
internal sealed class InlineDispatcher(TimeProvider time)
{
    /// <summary>An item that takes longer is slow. Waking a thread of the pool costs about half of this.</summary>
    public static readonly TimeSpan Budget = TimeSpan.FromMicroseconds(250);

    /// <summary>Each item earns one credit, and a slow one costs this many. So at most one in this many items delays the I/O.</summary>
    public const int Penalty = 512;

    private const int MaxCredit = 4 * Penalty;

    [ThreadStatic]
    private static InlineDispatcher? t_current;

    private readonly Lock _gate = new();
    private readonly Queue<IThreadPoolWorkItem> _items = new();
    private readonly DispatchQueue _pool = new();
    private readonly long _budget = (long)(Budget.TotalSeconds * time.TimestampFrequency);
    private int _credit = 1;
    private bool _isRunning;
    private bool _isRelieved;

    /// <summary>Whether there's something to run. I/O thread.</summary>
    public bool HasItems => _items.Count > 0;

    /// <summary>Keeps an item for the calling thread, if that's an I/O thread that can afford it. Otherwise the caller has to queue it.</summary>
    public static bool TryAdd(IThreadPoolWorkItem item) => t_current?.TryKeep(item) == true;

    /// <summary>Makes the calling thread keep its items here. It must have started without an execution context.</summary>
    public void Attach() => t_current = this;

    /// <summary>Runs the items, and those that they add. Returns false if another thread has become the I/O thread meanwhile.</summary>
    /// <param name="watch">Called before the first item, when <see cref="TryRelieve"/> has become possible.</param>
    public bool Run(Action watch)
    {
        lock (_gate)
        {
            _isRunning = true;
        }

        watch();
        var clean = ExecutionContext.Capture()!;
        var collections = GC.CollectionCount(0);
        var started = time.GetTimestamp();
        var (last, isSlow) = (started, false);
        for (var done = 0; ; done++)
        {
            IThreadPoolWorkItem? item;
            lock (_gate)
            {
                _credit -= isSlow ? Penalty : 0;
                if (isSlow || IsTooMuch(last - started, done))
                {
                    HandOver();
                }

                if (!_items.TryDequeue(out item))
                {
                    var isIoThread = !_isRelieved;
                    _isRunning = _isRelieved = false;
                    return isIoThread;
                }
            }

            item.Execute();
            Restore(clean);
            var now = time.GetTimestamp();

            // A garbage collection stops all threads, so it says nothing about the item.
            isSlow = now - last > _budget && GC.CollectionCount(0) == collections;
            last = now;
        }
    }

    /// <summary>Passes the waiting items to the thread pool, if a run is in progress. Returns whether the caller is the I/O thread now.</summary>
    public bool TryRelieve()
    {
        lock (_gate)
        {
            if (_isRunning)
            {
                _isRelieved = true;
                HandOver();
            }

            return _isRunning;
        }
    }

    /// <summary>Passes the items to the thread pool, instead of <see cref="Run"/>.</summary>
    public void PassToPool()
    {
        lock (_gate)
        {
            HandOver();
        }
    }

    /// <summary>Undoes what an item may have left on the thread, as the thread pool does.</summary>
    private static void Restore(ExecutionContext clean)
    {
        ExecutionContext.Restore(clean);
        SynchronizationContext.SetSynchronizationContext(null);
    }

    /// <summary>Whether the run should end: it has used its time, and other processors would finish the rest sooner.</summary>
    private bool IsTooMuch(long elapsed, int done) => elapsed > _budget && (elapsed > 3 * _budget || elapsed * _items.Count > _budget * done);

    private bool TryKeep(IThreadPoolWorkItem item)
    {
        lock (_gate)
        {
            var keeps = _credit > 0 && !_isRelieved;
            _credit = Math.Min(_credit + 1, MaxCredit);
            if (keeps)
            {
                _items.Enqueue(item);
            }

            return keeps;
        }
    }

    private void HandOver()
    {
        while (_items.TryDequeue(out var item))
        {
            _pool.EnqueueToPool(item);
        }
    }
}
