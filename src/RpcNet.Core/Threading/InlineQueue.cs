namespace RpcNet.Threading;

/// <summary>
/// One kind of work that an I/O thread runs itself (<see cref="InlineDispatcher"/>). Items may be slow or block. Then
/// the others go to the pool, and so do the next ones for a while.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="readUsage">Returns what the calling thread has used so far.</param>
/// <param name="findSpareProcessors">Returns the number of processors that the pool could use for this thread's items.</param>
internal sealed class InlineQueue(TimeProvider time, Func<ThreadUsage> readUsage, Func<double> findSpareProcessors)
{
    /// <summary>About what waking a thread of the pool costs. Items that usually take longer don't wait for each other.</summary>
    public static readonly TimeSpan HeavyItem = TimeSpan.FromMicroseconds(75);

    /// <summary>An item that takes longer is slow: it delays the I/O too much.</summary>
    public static readonly TimeSpan SlowItem = TimeSpan.FromMicroseconds(250);

    /// <summary>A run ends after this time or after <see cref="ItemsPerSend"/> for each lane, so that packets are received and sent in between.</summary>
    public static readonly TimeSpan LongestRun = TimeSpan.FromMicroseconds(500);

    /// <summary>Waiting items are shared with spare processors if they would take longer than this, which pays for waking them.</summary>
    public static readonly TimeSpan SharedBacklog = 2 * HeavyItem;

    /// <summary>If what a run leaves would take longer, it goes to the pool even without spare processors.</summary>
    public static readonly TimeSpan LongestBacklog = TimeSpan.FromMilliseconds(2);

    /// <summary>With less than this to spare, the thread switches cost more than sharing gains.</summary>
    public const double MinSpareProcessors = 0.5;

    /// <summary>Enough to fill packets, and few enough that the peer can work on the first answers meanwhile.</summary>
    public const int ItemsPerSend = 16;

    /// <summary>Each item earns one credit, and a slow one costs this many. So at most one in this many items delays the I/O.</summary>
    public const int Penalty = 512;

    private const int MaxCredit = 4 * Penalty;

    private readonly Lock _gate = new();
    private readonly Queue<IThreadPoolWorkItem> _items = new();
    private readonly Queue<IThreadPoolWorkItem> _sends = new();
    private readonly DispatchQueue _pool = new(TimeProvider.System);
    private TimeSpan _usualTime;
    private int _credit = 1;
    private bool _isRunning;
    private bool _isRelieved;

    /// <summary>Whether there's something to run. I/O thread.</summary>
    public bool HasItems => _items.Count + _sends.Count > 0;

    /// <summary>Keeps an item if the I/O thread can afford it.</summary>
    public bool TryAdd(IThreadPoolWorkItem item) => TryKeep(_items, item);

    /// <summary>Keeps an item that ends the run, if the I/O thread can afford it.</summary>
    public bool TryAddSend(IThreadPoolWorkItem item) => TryKeep(_sends, item);

    /// <summary>Runs some or all of the items. Returns false if another thread has become the I/O thread meanwhile.</summary>
    /// <param name="watch">Called before the first item, when <see cref="TryRelieve"/> has become possible.</param>
    public bool Run(Action watch)
    {
        ShareBacklog();
        var clock = new RunClock(time, _items.Count > 1 ? readUsage : null, SlowItem);
        lock (_gate)
        {
            _isRunning = true;
        }

        watch();
        var clean = ExecutionContext.Capture()!;
        var (taken, isSend) = (TimeSpan.Zero, true);
        for (var done = 0; ; done++)
        {
            IThreadPoolWorkItem? item;
            lock (_gate)
            {
                if (!isSend)
                {
                    Record(taken);
                }

                item = Take(isOver: done >= ItemsPerSend * Math.Max(2, _sends.Count) || clock.Elapsed > LongestRun, out isSend);
                if (item is null)
                {
                    var isIoThread = !_isRelieved;
                    _isRunning = _isRelieved = false;
                    return isIoThread;
                }
            }

            item.Execute();
            Restore(clean);
            taken = clock.EndItem();
        }
    }

    /// <summary>Passes the waiting items to the thread pool, if a run is in progress. Returns whether the caller is the I/O thread now.</summary>
    public bool TryRelieve()
    {
        lock (_gate)
        {
            if (!_isRunning || _isRelieved)
            {
                return false;
            }

            _isRelieved = true;
            HandOver();
            return true;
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

    /// <summary>Keeps the oldest items, and gives each spare processor as many.</summary>
    private void ShareBacklog()
    {
        if (_usualTime * _items.Count <= SharedBacklog || findSpareProcessors() is not (>= MinSpareProcessors and var spare))
        {
            return;
        }

        lock (_gate)
        {
            var count = _items.Count;
            var kept = Math.Max(1, (int)(count / (1 + Math.Ceiling(spare))));
            for (var i = 0; i < count; i++)
            {
                if (i < kept)
                {
                    _items.Enqueue(_items.Dequeue());
                }
                else
                {
                    PassToPool(_items.Dequeue());
                }
            }
        }
    }

    private void Record(TimeSpan taken)
    {
        // Capped and slow to follow, since an item that was briefly preempted looks heavy too.
        _usualTime += ((taken < 2 * HeavyItem ? taken : 2 * HeavyItem) - _usualTime) / 16;
        if (taken > SlowItem)
        {
            _credit -= Penalty;
            HandOver();
        }
    }

    /// <summary>Returns what this thread runs next, and passes on the items that would wait too long.</summary>
    private IThreadPoolWorkItem? Take(bool isOver, out bool isSend)
    {
        var item = isOver || _items.Count == 0 ? null : _items.Dequeue();
        if (_items.Count > 0 && (_usualTime > HeavyItem || (isOver && _usualTime * _items.Count > LongestBacklog)))
        {
            HandOver();
        }

        isSend = item is null;
        return item ?? (_sends.Count > 0 ? _sends.Dequeue() : null);
    }

    private bool TryKeep(Queue<IThreadPoolWorkItem> queue, IThreadPoolWorkItem item)
    {
        lock (_gate)
        {
            var keeps = _credit > 0 && !_isRelieved;
            _credit = Math.Min(_credit + 1, MaxCredit);
            if (keeps)
            {
                queue.Enqueue(item);
            }

            return keeps;
        }
    }

    private void HandOver()
    {
        while (_sends.TryDequeue(out var item) || _items.TryDequeue(out item))
        {
            PassToPool(item);
        }
    }

    private void PassToPool(IThreadPoolWorkItem item) => ((item as IQueuedWork)?.Queue ?? _pool).EnqueueToPool(item);
}
