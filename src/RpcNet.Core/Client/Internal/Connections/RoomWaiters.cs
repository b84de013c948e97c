namespace RpcNet.Client.Internal;

/// <summary>The calls that wait for room on a connection, in order. A cancelled call is removed immediately.</summary>
internal sealed class RoomWaiters
{
    private readonly Lock _gate = new();
    private readonly LinkedList<TaskCompletionSource> _waiting = [];
    private int _count;

    public LinkedListNode<TaskCompletionSource> Add()
    {
        var waiter = new LinkedListNode<TaskCompletionSource>(new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate)
        {
            _waiting.AddLast(waiter);

            // Includes a fence: anyone who frees a slot after this sees the waiter.
            Interlocked.Increment(ref _count);
        }

        return waiter;
    }

    /// <summary>Removes a waiter. Returns false when it has already been woken.</summary>
    public bool Remove(LinkedListNode<TaskCompletionSource> waiter)
    {
        lock (_gate)
        {
            if (waiter.List is null)
            {
                return false;
            }

            _waiting.Remove(waiter);
            Interlocked.Decrement(ref _count);
            return true;
        }
    }

    /// <summary>
    /// Wakes the first waiter. Returns false, without taking the lock, when there's none: every call that ends calls this method.
    /// </summary>
    public bool WakeNext()
    {
        if (Volatile.Read(ref _count) == 0)
        {
            return false;
        }

        LinkedListNode<TaskCompletionSource>? first;
        lock (_gate)
        {
            first = _waiting.First;
            if (first is null)
            {
                return false;
            }

            _waiting.Remove(first);
            Interlocked.Decrement(ref _count);
        }

        first.Value.SetResult();
        return true;
    }
}
