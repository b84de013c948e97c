namespace RpcNet.Testing.VirtualTime;

/// <summary>Tracks which cluster's work a thread is doing.</summary>
internal sealed class ThreadWork
{
    private const string NameAtWork = "RpcTestCluster work";

    private static readonly AsyncLocal<bool> s_buildsHost = new();

    // The name that the pool restores on its threads after each item.
    private static volatile string? s_nameInPool;

    [ThreadStatic]
    private static ThreadWork? t_current;

    private readonly Thread _thread = Thread.CurrentThread;
    private readonly bool _isDedicated = !Thread.CurrentThread.IsThreadPoolThread;
    private readonly Lock _gate = new();
    private WorkTracker? _tracker;
    private bool _adopted;

    private ThreadWork()
    {
    }

    /// <summary>The state of the calling thread.</summary>
    public static ThreadWork Current => t_current ??= new ThreadWork();

    /// <summary>The tracker whose work the calling thread is doing; null for none.</summary>
    public static WorkTracker? CurrentTracker
    {
        get
        {
            // When the pool retires a thread, the thread queues its remaining items again. That isn't the cluster's work.
            t_current?.LeaveIfEnded();
            return t_current?._tracker;
        }
    }

    /// <summary>Whether the calling code builds a host. The threads that it starts inherit the value.</summary>
    public static bool BuildsHost
    {
        get => s_buildsHost.Value;
        set => s_buildsHost.Value = value;
    }

    /// <summary>For a dedicated thread: whether it was started while a host was built, as by a logging provider.</summary>
    public bool IsInfrastructure { get; } = BuildsHost;

    public bool IsBlocked => _thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin);

    public bool IsOf(WorkTracker tracker) => _tracker == tracker;

    /// <summary>Handles a change of the thread's context. Changes during an adopted item don't matter.</summary>
    public void OnContextChanged(WorkTracker? tracker)
    {
        WorkTracker? left;
        lock (_gate)
        {
            left = _tracker;
            if (left == tracker || (_adopted && tracker is null))
            {
                return;
            }

            tracker?.Begin();
            _tracker = tracker;
            _adopted = false;
        }

        if (_isDedicated)
        {
            tracker?.Dedicated.Add(this);
            left?.Dedicated.Remove(this);
        }

        left?.End();
    }

    /// <summary>
    /// Called when a thread-pool thread has taken its next item, which belongs to the tracker, or to none if it's null. The previous item
    /// has ended.
    /// </summary>
    /// <remarks>
    /// An item is in flight until the thread takes the next one, or until <see cref="LeaveIfEnded"/> finds that the pool has restored the
    /// thread's name. The end of the item's context doesn't show that it has ended: a task completes, and runs its continuations, after
    /// that. An item may also have a context without a tracker.
    /// </remarks>
    public void Adopt(WorkTracker? tracker)
    {
        if (tracker is not null)
        {
            Thread.CurrentThread.Name = NameAtWork;
        }

        WorkTracker? left;
        lock (_gate)
        {
            left = _tracker;
            tracker?.Begin();
            _tracker = tracker;
            _adopted = tracker is not null;
        }

        left?.End();
        if (tracker is not null)
        {
            WorkTracker.Current = tracker;
            tracker.AddAdopter(this);
        }
    }

    /// <summary>Ends the count of the adopted item if it has finished. Called from any thread.</summary>
    public void LeaveIfEnded()
    {
        WorkTracker? left = null;
        lock (_gate)
        {
            if (_adopted && _thread.Name == s_nameInPool)
            {
                left = _tracker;
                _tracker = null;
                _adopted = false;
            }
        }

        left?.End();
    }

    /// <summary>Records the name of an idle thread-pool thread.</summary>
    public static void LearnNameInPool() => s_nameInPool = Thread.CurrentThread.Name;

    public override string ToString() => $"thread {_thread.ManagedThreadId} ({_thread.Name})";
}
