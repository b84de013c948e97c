namespace RpcNet.Server.Internal;

/// <summary>The slots of a stated limit, and the calls that wait. The caller with the most calls yields first.</summary>
/// <remarks>All members can be called concurrently.</remarks>
/// <param name="name">What is limited, as the subject of a sentence.</param>
internal sealed class SlotQueue(string name, int slots, int maxWaiting)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<object, Caller> _callers = [];
    private int _running;
    private int _waiting;
    private int _spares;
    private long _turns;

    public int Slots => slots;

    public RpcFaultException CreateFault(string reason, long ticket = SlotTickets.None) =>
        new(RpcStatusCode.ResourceExhausted, $"{name} is busy (slots: {slots}, queue: {maxWaiting}). {reason}")
        {
            MayHaveExecuted = false,
            SlotTicket = ticket,
        };

    /// <summary>Grants a slot or refuses the claim, if that's decided now. Otherwise the claim may wait.</summary>
    public void Enter(SlotClaim claim, bool waits)
    {
        lock (_gate)
        {
            if (claim.Outcome.Task.IsCompleted)
            {
                return;
            }

            var isFull = claim.IsSpare ? _spares >= (long)maxWaiting * SlotTickets.MaxPlaces : _waiting >= maxWaiting;
            var yielding = isFull ? FindYielding(claim) : null;
            if (_running < slots)
            {
                Grant(claim);
            }
            else if (isFull && yielding is null)
            {
                claim.Outcome.SetResult(SlotOutcome.QueueFull);
            }
            else if (waits)
            {
                yielding?.Outcome.SetResult(SlotOutcome.QueueFull);
                yielding?.Dispose();
                claim.Place = CallerOf(claim).Waiting.AddLast(claim);
                CountWaiting(claim, 1);
            }
        }
    }

    /// <summary>Gives up the claim's place or slot, if it has one.</summary>
    public void Leave(SlotClaim claim)
    {
        lock (_gate)
        {
            var caller = CallerOf(claim);
            claim.Outcome.TrySetResult(SlotOutcome.Gone);
            Dequeue(claim);
            if (claim.HasSlot)
            {
                claim.HasSlot = false;
                caller.Running--;
                _running--;
                var next = _callers.Values.Where(static c => c.Waiting.Count > 0).MinBy(static c => (c.Running, c.Turn));
                if (next is not null)
                {
                    Grant(next.Waiting.First!.Value);
                }
            }

            if (caller.Calls == 0)
            {
                _callers.Remove(claim.Caller);
            }
        }
    }

    /// <summary>Returns the newest waiter of the caller with the most calls, unless the two would only swap ranks.</summary>
    private SlotClaim? FindYielding(SlotClaim claim)
    {
        var calls = (_callers.GetValueOrDefault(claim.Caller)?.Calls ?? 0) + 1;
        return _callers.Values.Where(c => c.Calls > calls).OrderByDescending(static c => c.Calls)
            .Select(c => c.Waiting.LastOrDefault(w => w.IsSpare == claim.IsSpare))
            .FirstOrDefault(static w => w is not null);
    }

    private void Grant(SlotClaim claim)
    {
        Dequeue(claim);
        var caller = CallerOf(claim);
        caller.Turn = ++_turns;
        caller.Running++;
        _running++;
        claim.HasSlot = true;
        claim.Outcome.SetResult(SlotOutcome.Granted);
    }

    private void Dequeue(SlotClaim claim)
    {
        if (claim.Place?.List is { } waiting)
        {
            waiting.Remove(claim.Place);
            CountWaiting(claim, -1);
        }
    }

    private void CountWaiting(SlotClaim claim, int change)
    {
        ref var count = ref claim.IsSpare ? ref _spares : ref _waiting;
        count += change;
        claim.Load.AddWaiting(claim.IsSpare ? 0 : change);
    }

    private Caller CallerOf(SlotClaim claim) =>
        _callers.GetValueOrDefault(claim.Caller) ?? (_callers[claim.Caller] = new Caller { Turn = ++_turns });

    private sealed class Caller
    {
        public LinkedList<SlotClaim> Waiting { get; } = [];

        public int Running { get; set; }

        /// <summary>When the caller came or last got a slot. Callers that run equally many calls take turns.</summary>
        public long Turn { get; set; }

        public int Calls => Running + Waiting.Count;
    }
}
