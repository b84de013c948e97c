namespace RpcNet.Client.Internal;

/// <summary>
/// Limits the small calls of a connection to the slots of its <see cref="CallTable"/>, and owns the line of calls that wait for one.
/// Every slot is rented and freed here, so that each free slot wakes a waiter. Any thread may use it.
/// </summary>
internal sealed class LaneRoom(CallTable table, ConnectionStatus status, DrainWatch drain)
{
    private readonly RoomWaiters _waiters = new();
    private int _slotsOnStreams;

    /// <summary>Calls on lanes whose terminal frame hasn't arrived yet.</summary>
    public int CallsInFlight => Math.Max(0, table.Used - Volatile.Read(ref _slotsOnStreams));

    public bool IsHalfFull => 2 * table.Used >= table.Capacity;

    /// <summary>Rents a slot. Returns false when all are in use, or no new calls may start.</summary>
    public bool TryRent(out int slot)
    {
        if (!table.TryRent(out slot))
        {
            return false;
        }

        // Checked after renting the slot: a connection that retires at the same moment either sees the slot in use or is noticed here.
        if (!status.IsReady)
        {
            ReturnUnused(slot);
            return false;
        }

        return true;
    }

    /// <summary>Frees a slot that was never activated.</summary>
    public void ReturnUnused(int slot)
    {
        table.ReturnUnused(slot);
        _waiters.WakeNext();
        drain.OnCallEnded();
    }

    /// <summary>Frees the slot of a call that has been taken, and for which no more frames will come on a lane.</summary>
    public void Release(uint callId)
    {
        if (table.TryRelease(callId))
        {
            _waiters.WakeNext();
            drain.OnCallEnded();
        }
    }

    /// <summary>Keeps a slot until a call on a stream ends. The limit on small calls is the same whether or not they avoid the lanes.</summary>
    public async ValueTask<TResponse> KeepAsync<TResponse>(int slot, ValueTask<TResponse> response)
    {
        Interlocked.Increment(ref _slotsOnStreams);
        try
        {
            return await response.ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _slotsOnStreams);
            ReturnUnused(slot);
        }
    }

    /// <summary>Waits until a slot may be free. A caller that then doesn't take it must call <see cref="WakeNextWaiter"/>.</summary>
    public async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        var waiter = _waiters.Add();
        if (!status.IsReady || table.Used < table.Capacity)
        {
            // A slot has become free in the meantime.
            CancelWait(waiter);
            return;
        }

        try
        {
            await waiter.Value.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            CancelWait(waiter);
            throw;
        }
    }

    /// <summary>Wakes the next waiter if a slot is free.</summary>
    public void WakeNextWaiter()
    {
        if (table.Used < table.Capacity)
        {
            _waiters.WakeNext();
        }
    }

    public void WakeAllWaiters()
    {
        while (_waiters.WakeNext())
        {
        }
    }

    // This waiter no longer needs its wake-up, so the next one gets it.
    private void CancelWait(LinkedListNode<TaskCompletionSource> waiter)
    {
        if (!_waiters.Remove(waiter))
        {
            _waiters.WakeNext();
        }
    }
}
