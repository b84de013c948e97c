using System.Runtime.InteropServices;

namespace RpcNet.Testing.VirtualTime;

/// <summary>
/// Counts the work in flight in one test cluster: thread-pool items that are queued or running, and threads that run the cluster's code.
/// </summary>
/// <remarks>
/// <para>
/// The cluster's code is recognised by its <see cref="ExecutionContext"/>, in which an <see cref="AsyncLocal{T}"/> holds the tracker. The
/// runtime passes it on to everything that the code starts, and notifies each thread when it enters or leaves such a context. An item that
/// such a thread queues counts from then on (<see cref="PoolEvents"/>), and counts on the thread that runs it until it has ended. A new
/// item is added before the item that queued it is subtracted, so the count reaches zero only when no work is left that could start more.
/// </para>
/// <para>
/// Not counted: a new thread before it runs its first code; a continuation posted to a <see cref="SynchronizationContext"/>; operations
/// that the operating system has yet to complete (sockets); timers of the system clock; a thread that only waits for input
/// (<see cref="DedicatedThreads"/>).
/// </para>
/// </remarks>
internal sealed class WorkTracker
{
    private const int SpinsBeforeSleep = 200;

    private static readonly AsyncLocal<WorkTracker?> s_current =
        new(static change => ThreadWork.Current.OnContextChanged(change.CurrentValue));

    private readonly Lock _adoptersGate = new();
    private readonly HashSet<ThreadWork> _adopters = [];
    private long _inFlight;
    private long _queued;

    /// <summary>Creates the tracker and starts to listen for thread-pool events.</summary>
    public WorkTracker() => PoolEvents.Listen();

    /// <summary>The tracker whose work the caller is part of.</summary>
    public static WorkTracker? Current
    {
        get => s_current.Value;
        set => s_current.Value = value;
    }

    /// <summary>Items that are queued or running, and threads that run the cluster's code.</summary>
    public long InFlight => Interlocked.Read(ref _inFlight);

    /// <summary>Items queued so far. <see cref="PoolEvents.Verify"/> uses it to check that queued items are reported.</summary>
    public long Queued => Interlocked.Read(ref _queued);

    public DedicatedThreads Dedicated { get; } = new();

    /// <summary>Counts the calling thread as part of the work until the result is disposed.</summary>
    public Scope Enter() => new(this);

    public void Begin() => Interlocked.Increment(ref _inFlight);

    public void End() => Interlocked.Decrement(ref _inFlight);

    public void CountQueued() => Interlocked.Increment(ref _queued);

    public void AddAdopter(ThreadWork thread)
    {
        lock (_adoptersGate)
        {
            _adopters.Add(thread);
        }
    }

    /// <summary>Blocks until nothing is in flight. The caller must not be part of the work or run on a thread-pool thread.</summary>
    /// <returns>False when work was still in flight after that time.</returns>
    public bool WaitForIdle(TimeSpan patience)
    {
        var began = TimeProvider.System.GetTimestamp();
        var waited = TimeSpan.Zero;
        var spin = new SpinWait();
        while (InFlight != 0)
        {
            // The runtime doesn't report that an item has ended, so this polls. Most items are short.
            Sweep();
            var step = TimeProvider.System.GetElapsedTime(began) - waited;
            if (Dedicated.CheckIdle(in _inFlight, step))
            {
                return true;
            }

            waited += step;
            if (waited > patience)
            {
                return false;
            }

            spin.SpinOnce(SpinsBeforeSleep);
        }

        return true;
    }

    /// <summary>Describes the work in flight, for an error message.</summary>
    public string Describe()
    {
        var dedicated = Dedicated.List();
        var ignored = dedicated.RemoveAll(static thread => thread.IsInfrastructure);
        string[] threads;
        lock (_adoptersGate)
        {
            threads = [.. _adopters.Where(t => t.IsOf(this)).Concat(dedicated).Select(static t => t.ToString())];
        }

        return $"{InFlight - ignored} in flight" + (threads.Length == 0 ? "" : $", on {string.Join(", ", threads)}");
    }

    private void Sweep()
    {
        ThreadWork[] adopters;
        lock (_adoptersGate)
        {
            adopters = [.. _adopters];
        }

        foreach (var thread in adopters)
        {
            thread.LeaveIfEnded();
        }
    }

    /// <summary>Makes a thread part of a tracker's work until it's disposed.</summary>
    [StructLayout(LayoutKind.Auto)]
    public readonly struct Scope : IDisposable
    {
        private readonly WorkTracker? _before;

        public Scope(WorkTracker tracker)
        {
            _before = Current;
            Current = tracker;
        }

        public void Dispose() => Current = _before;
    }
}
