namespace RpcNet.Threading;

/// <summary>Wakes the tasks that wait for a change.</summary>
/// <remarks>All members can be called concurrently. Read <see cref="Next"/> before you look at the state.</remarks>
internal sealed class Signal
{
    private TaskCompletionSource? _next;

    /// <summary>Completes, on the thread pool, when the signal is next raised.</summary>
    public Task Next
    {
        get
        {
            var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _next, created, null) ?? created).Task;
        }
    }

    public void Raise()
    {
        Interlocked.MemoryBarrier();
        RaiseAfterBarrier();
    }

    /// <summary>As <see cref="Raise"/>, after a change that an interlocked operation has made.</summary>
    public void RaiseAfterBarrier()
    {
        if (Volatile.Read(ref _next) is not null)
        {
            Interlocked.Exchange(ref _next, null)?.SetResult();
        }
    }
}
