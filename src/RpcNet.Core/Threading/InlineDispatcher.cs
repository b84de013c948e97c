namespace RpcNet.Threading;

/// <summary>
/// Lets an I/O thread run the work that its packets have caused, which saves waking the thread pool. Small calls and
/// streams have a queue each, so that a slow reader sends only streams to the pool.
/// </summary>
/// <remarks>
/// The I/O thread calls <see cref="Attach"/> once, and <see cref="Run"/> while it holds no lock. Its owner has another
/// thread ready, which calls <see cref="TryRelieve"/> if a run doesn't end, and then becomes the I/O thread.
/// </remarks>
/// <param name="createQueue">Is called twice.</param>
internal sealed class InlineDispatcher(Func<InlineQueue> createQueue)
{
    [ThreadStatic]
    private static InlineDispatcher? t_attached;

    // What an item adds stays in the item's queue. That queue also knows whether this thread has been relieved.
    [ThreadStatic]
    private static InlineQueue? t_running;

    private readonly InlineQueue _calls = createQueue();
    private readonly InlineQueue _streams = createQueue();
    private bool _areStreamsNext;

    /// <summary>Whether there's something to run. I/O thread.</summary>
    public bool HasItems => _calls.HasItems || _streams.HasItems;

    /// <summary>Keeps a small call for the calling thread, if that's an I/O thread that can afford it.</summary>
    /// <returns>False if the caller has to queue the item.</returns>
    public static bool TryAdd(IThreadPoolWorkItem item) => (t_running ?? t_attached?._calls)?.TryAdd(item) == true;

    /// <summary>As <see cref="TryAdd"/>, for code that has waited for a stream.</summary>
    public static bool TryAddStream(IThreadPoolWorkItem item) =>
        (t_running ?? t_attached?._streams)?.TryAdd(item) == true;

    /// <summary>As <see cref="TryAdd"/>, for an item that sends what the others have written. It ends the run.</summary>
    public static bool TryAddSend(IThreadPoolWorkItem item) =>
        (t_running ?? t_attached?._calls)?.TryAddSend(item) == true;

    /// <summary>Makes the calling thread keep its items here. It must have started without an execution context.</summary>
    public void Attach() => t_attached = this;

    /// <inheritdoc cref="InlineQueue.Run"/>
    /// <remarks>The queues take turns, so that the answers to small calls leave before streams run.</remarks>
    public bool Run(Action watch)
    {
        var runsStreams = !_calls.HasItems || (_areStreamsNext && _streams.HasItems);
        _areStreamsNext = !runsStreams && _streams.HasItems;
        t_running = runsStreams ? _streams : _calls;
        try
        {
            return t_running.Run(watch);
        }
        finally
        {
            t_running = null;
        }
    }

    /// <inheritdoc cref="InlineQueue.TryRelieve"/>
    public bool TryRelieve() => _calls.TryRelieve() || _streams.TryRelieve();

    /// <inheritdoc cref="InlineQueue.PassToPool()"/>
    public void PassToPool()
    {
        _calls.PassToPool();
        _streams.PassToPool();
    }
}
