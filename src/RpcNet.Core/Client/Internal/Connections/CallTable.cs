namespace RpcNet.Client.Internal;

/// <summary>
/// The calls in flight on one connection, each in a slot. Several parties may try to complete a call: the reader of its response, its
/// cancellation, its deadline, the end of the connection. The one that changes the slot from Active to Taken completes it. A slot becomes
/// free only when the call's terminal frame has arrived, so that both sides count the same calls.
/// </summary>
/// <remarks>
/// A call id consists of the low 16 bits of the slot's generation and the 16-bit slot index, so late frames of an earlier call are
/// recognised. Free slots form a Treiber stack whose head carries a counter against the ABA problem.
/// </remarks>
internal sealed class CallTable
{
    private const long StateMask = 3;
    private const long Free = 0;
    private const long Active = 1;
    private const long Taken = 2;

    private Slot[] _slots = [];
    private long _head;
    private int _used;

    /// <summary>The number of slots in use.</summary>
    public int Used => Volatile.Read(ref _used);

    public bool HasActive => Array.Exists(_slots, static slot => (slot.State & StateMask) == Active);

    /// <summary>The number of slots.</summary>
    public int Capacity => _slots.Length;

    /// <summary>Creates the slots, once the server has stated its limit. Until then, no call id is found and no slot can be rented.</summary>
    public void Open(int capacity)
    {
        // Links hold index + 1; 0 marks the end of the list.
        _slots = new Slot[capacity];
        for (var i = 0; i < capacity - 1; i++)
        {
            _slots[i].Next = i + 2;
        }

        _head = 1;
    }

    /// <summary>Rents a free slot. Returns false when all are in use.</summary>
    public bool TryRent(out int index)
    {
        while (true)
        {
            var head = Volatile.Read(ref _head);
            var top = (int)(head & 0xFFFF_FFFF);
            if (top == 0)
            {
                index = -1;
                return false;
            }

            var next = Volatile.Read(ref _slots[top - 1].Next);
            if (Interlocked.CompareExchange(ref _head, NextHead(head, next), head) == head)
            {
                Interlocked.Increment(ref _used);
                index = top - 1;
                return true;
            }
        }
    }

    /// <summary>Returns a rented slot that was never activated.</summary>
    public void ReturnUnused(int index) => Push(index);

    /// <summary>Puts a call into a rented slot. From then on the call can be taken.</summary>
    public void Activate(int index, LaneAttempt call, long deadline)
    {
        ref var slot = ref _slots[index];
        var generation = (slot.State >> 2) + 1;
        slot.Call = call;
        slot.Deadline = deadline;
        call.Bind((uint)((generation & 0xFFFF) << 16) | (uint)index, generation);
        Volatile.Write(ref slot.State, (generation << 2) | Active);
    }

    /// <summary>Takes the call with this id, if it hasn't been taken yet.</summary>
    public LaneAttempt? TryTake(uint callId)
    {
        var index = callId & 0xFFFF;
        if (index >= _slots.Length)
        {
            return null;
        }

        ref var slot = ref _slots[index];
        var state = Volatile.Read(ref slot.State);
        return (state & StateMask) == Active && IsGeneration(state, callId) ? TryTake(ref slot, state) : null;
    }

    /// <summary>Returns the call with this id without taking it, so it can end at any moment.</summary>
    public LaneAttempt? Peek(uint callId) => IsActive(callId) ? Volatile.Read(ref _slots[callId & 0xFFFF].Call) : null;

    /// <summary>Whether the call with this id is still active.</summary>
    public bool IsActive(uint callId)
    {
        var index = callId & 0xFFFF;
        if (index >= _slots.Length)
        {
            return false;
        }

        var state = Volatile.Read(ref _slots[index].State);
        return (state & StateMask) == Active && IsGeneration(state, callId);
    }

    /// <summary>Takes the call only if the slot still holds this generation.</summary>
    public bool TryTake(uint callId, long generation) =>
        TryTake(ref _slots[callId & 0xFFFF], (generation << 2) | Active) is not null;

    /// <summary>Frees a taken slot after the call's terminal frame has arrived.</summary>
    /// <returns>False if no such call is outstanding: the terminal frame is a duplicate or has a wrong id.</returns>
    public bool TryRelease(uint callId)
    {
        var index = callId & 0xFFFF;
        if (index >= _slots.Length)
        {
            return false;
        }

        ref var slot = ref _slots[index];
        var state = Volatile.Read(ref slot.State);
        if ((state & StateMask) != Taken
            || !IsGeneration(state, callId)
            || Interlocked.CompareExchange(ref slot.State, (state & ~StateMask) | Free, state) != state)
        {
            return false;
        }

        Push((int)index);
        return true;
    }

    /// <summary>Takes every call whose deadline has passed, and returns the earliest remaining deadline.</summary>
    public long TakeDue(long now, Action<LaneAttempt> taken)
    {
        var next = long.MaxValue;
        for (var i = 0; i < _slots.Length; i++)
        {
            ref var slot = ref _slots[i];
            var state = Volatile.Read(ref slot.State);
            if ((state & StateMask) != Active)
            {
                continue;
            }

            var deadline = Volatile.Read(ref slot.Deadline);
            if (deadline > now)
            {
                next = Math.Min(next, deadline);
            }
            else if (TryTake(ref slot, state) is { } call)
            {
                taken(call);
            }
        }

        return next;
    }

    /// <summary>Takes the calls that a filter chooses. The filter may also see calls that have just ended.</summary>
    public List<LaneAttempt> Take(Func<LaneAttempt, bool> filter)
    {
        var taken = new List<LaneAttempt>();
        foreach (ref var slot in _slots.AsSpan())
        {
            var state = Volatile.Read(ref slot.State);
            if ((state & StateMask) == Active && filter(slot.Call!) && TryTake(ref slot, state) is { } call)
            {
                taken.Add(call);
            }
        }

        return taken;
    }

    /// <summary>Takes every call after the connection has ended.</summary>
    public void TakeAll(Action<LaneAttempt> taken) => TakeDue(long.MaxValue, taken);

    // Doesn't clear the slot's reference: that would race with the slot's next call.
    private static LaneAttempt? TryTake(ref Slot slot, long activeState)
    {
        var call = slot.Call;
        var taken = (activeState & ~StateMask) | Taken;
        return Interlocked.CompareExchange(ref slot.State, taken, activeState) == activeState ? call : null;
    }

    private static bool IsGeneration(long state, uint callId) => (ushort)(state >> 2) == callId >> 16;

    private static long NextHead(long head, int top) => (((head >> 32) + 1) << 32) | (uint)top;

    private void Push(int index)
    {
        Interlocked.Decrement(ref _used);
        while (true)
        {
            var head = Volatile.Read(ref _head);
            Volatile.Write(ref _slots[index].Next, (int)(head & 0xFFFF_FFFF));
            if (Interlocked.CompareExchange(ref _head, NextHead(head, index + 1), head) == head)
            {
                return;
            }
        }
    }

    private struct Slot
    {
        /// <summary>The generation shifted left by two bits, and Free, Active or Taken.</summary>
        public long State;
        public long Deadline;
        public LaneAttempt? Call;
        public int Next;
    }
}
