using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>The slots of a stated or measured limit. It decides who gets a slot, who may wait, and who yields.</summary>
/// <remarks>It has no task, clock or logger. Its users hold <see cref="Gate"/>.</remarks>
/// <param name="name">What is limited, as the subject of a sentence.</param>
/// <param name="limitsClients">Whether MaxWaiting also counts calls that wait at their own client.</param>
internal sealed class SlotQueue(string name, int slots, int maxWaiting, bool limitsClients = true)
{
    private readonly WaitingRoom _room = new(maxWaiting, limitsClients);
    private readonly WaitOrder<SlotClaim> _order = new(static claim => claim.Caller!);
    private readonly RunHistory _history = new();

    /// <summary>The calls that have arrived with a grant, but ahead of their slot.</summary>
    private readonly LinkedList<(SlotGrant Grant, Action OnStarted)> _ready = [];
    private int _grants;
    private int _running;
    private int _inherited;
    private Outlook? _outlook;

    public Lock Gate { get; } = new();

    public string Name => name;

    /// <summary>What clients tell the queues of one method apart by.</summary>
    public uint Id { get; init; } = SlotSettings.HashOf(name);

    public int Slots { get; private set; } = slots;

    public int MaxWaiting => _room.MaxWaiting;

    public Lookahead Lookahead { get; } = new(slots, maxWaiting);

    /// <summary>The slots for this queue's own grants. It can be negative.</summary>
    private int Room => Slots - _inherited;

    private bool HasMaxCalls => _room.HasMaxCalls(ahead: Math.Clamp(_grants - Room, 0, Lookahead.Limit));

    /// <summary>Changes a measured limit. Calls keep the slots and places that they have.</summary>
    /// <param name="outlook">Says which calls are late; null for none.</param>
    public void Resize(int slots, int maxWaiting, Outlook? outlook, TimeSpan now)
    {
        Slots = slots;
        _room.MaxWaiting = maxWaiting;
        _outlook = outlook;
        GrantFreeSlots(now);
    }

    /// <summary>Changes a stated limit. Calls keep the slots and places that they have.</summary>
    public void Restate(int slots, int maxWaiting, TimeSpan now, bool limitsClients = true)
    {
        _room.SetLimitsClients(limitsClients);
        Lookahead.Resize(slots, maxWaiting);
        Resize(slots, maxWaiting, outlook: null, now);
        StartReadyCalls(now);
    }

    /// <summary>Counts calls that take slots without a grant, because they started under another limit.</summary>
    public void AddInherited(int calls, TimeSpan now)
    {
        _inherited += calls;
        StartReadyCalls(now);
        GrantFreeSlots(now);
    }

    /// <summary>Follows a method's move to another limit. The owners of its claims then ask there, the oldest first.</summary>
    public void DismissMoved()
    {
        foreach (var claim in _room.Claims.Where(c => c.Owner is not null && HasMoved(c)).OrderBy(static c => c.Since))
        {
            Dismiss(claim);
        }
    }

    public bool HasFreeSlot(TimeSpan now) => _order.Count == 0 && CanGrant(now);

    /// <summary>Returns a grant if the caller needn't wait.</summary>
    public SlotGrant? TryGrant(object caller, TimeSpan now) => HasFreeSlot(now) ? Grant(_room.GetCaller(caller), now) : null;

    /// <summary>Whether MaxWaiting applies to the claim's calls.</summary>
    public bool Limits(SlotClaim claim) => _room.Limits(claim);

    /// <summary>Whether <see cref="TryEnter"/> would succeed now.</summary>
    public bool CanEnter(SlotClaim claim, bool isCounted)
    {
        var lacksPlace = isCounted && HasMaxCalls && _room.FindYieldingCall(claim.CallerKey) is null;
        return !lacksPlace && (!_room.HasMaxClaims || _room.FindYieldingClaim(claim.CallerKey) is not null);
    }

    /// <summary>Gives a claim a place, if necessary that of a heavier caller. It doesn't want a slot yet.</summary>
    /// <param name="isCounted">False if a queue has already admitted the call.</param>
    public bool TryEnter(SlotClaim claim, bool isCounted)
    {
        if (!CanEnter(claim, isCounted))
        {
            return false;
        }

        if (isCounted && HasMaxCalls)
        {
            var displaced = _room.FindYieldingCall(claim.CallerKey)!;
            RemoveOneCall(displaced);
            displaced.Owner?.OnDisplaced();
        }

        if (_room.HasMaxClaims)
        {
            Dismiss(_room.FindYieldingClaim(claim.CallerKey)!);
        }

        _room.Add(claim);
        _room.SetCounted(claim, isCounted ? 1 : 0);
        return true;
    }

    /// <summary>Replaces the state of a claim that has entered. Its owner may get grants at once.</summary>
    public void Update(SlotClaim claim, int counted, int wanted, TimeSpan since, CallSpan freshest, TimeSpan now)
    {
        if (HasMoved(claim))
        {
            // Its ticket was under way during the move.
            Dismiss(claim);
            return;
        }

        _order.Remove(claim);
        _room.SetCounted(claim, counted);
        claim.Wanted = wanted;
        claim.Since = since;
        claim.Freshest = freshest;
        if (wanted > 0)
        {
            _order.Add(claim);
            GrantFreeSlots(now);
        }
    }

    public void Want(SlotClaim claim, int wanted, TimeSpan now) =>
        Update(claim, claim.Counted, wanted, claim.Since, claim.Freshest, now);

    /// <summary>Gives up the claim's place, if it has one. Its grants stay.</summary>
    public void Leave(SlotClaim claim)
    {
        if (claim.Caller is not null)
        {
            _order.Remove(claim);
            _room.Remove(claim);
        }
    }

    /// <summary>Starts the call that has come with a grant. Returns false if its slot isn't free yet.</summary>
    /// <param name="caller">The call's own caller. A client may pass an offer on to another one of its callers.</param>
    public bool TryStart(SlotGrant grant, object caller, TimeSpan now)
    {
        var offeredTo = grant.Caller;
        grant.Caller = _room.GetCaller(caller);
        GiveSlotTo(grant.Caller, now);
        TakeSlotFrom(offeredTo);
        if (_running >= Room)
        {
            return false;
        }

        Start(grant, now);
        return true;
    }

    /// <summary>Follows <see cref="TryStart"/> if that has returned false.</summary>
    public void StartLater(SlotGrant grant, Action onStarted) => grant.Ready = _ready.AddLast((grant, onStarted));

    /// <summary>Makes the grant of a call that didn't reach its handler unused again.</summary>
    public void UndoStart(SlotGrant grant, TimeSpan now)
    {
        _running--;
        grant.StartedAt = null;
        StartReadyCalls(now);
    }

    /// <summary>Whether the claim's caller may still have a waiting call, here or at the method's new limit.</summary>
    public bool MayAwait(SlotClaim claim) => HasMoved(claim) ? claim.Load.Waiting > 0 : _room.HasCaller(claim.CallerKey);

    /// <summary>Takes back a grant, used or not, and passes its slot on. Does nothing the second time.</summary>
    public void Release(SlotGrant grant, TimeSpan now, RunEnd? end = null)
    {
        if (grant.IsReleased)
        {
            return;
        }

        grant.IsReleased = true;
        _grants--;
        TakeSlotFrom(grant.Caller);
        grant.Ready?.List?.Remove(grant.Ready);
        if (end is not null)
        {
            _history.Add(end.Value, now - grant.GrantedAt, now);
        }

        if (grant.StartedAt is { } startedAt)
        {
            _running--;
            StartReadyCalls(now);

            // A server whose calls fail at once must not attract more of them.
            if (end is { Result: RunResult.Answered })
            {
                Lookahead.AddAnswer(now - startedAt, now);
            }
        }

        GrantFreeSlots(now);
        if (_grants < Room)
        {
            _history.OnIdle();
        }
    }

    private bool HasMoved(SlotClaim claim) => claim.Stated == this && claim.Load.Limit.Current.Queue != this;

    private void Dismiss(SlotClaim claim)
    {
        Leave(claim);
        claim.Owner?.OnRemoved();
    }

    private bool CanGrant(TimeSpan now) => _grants - Room < Lookahead.CountCalls(now);

    private void GrantFreeSlots(TimeSpan now)
    {
        while (_order.Count > 0 && CanGrant(now))
        {
            var next = _order.FindNext(IsLate)!;
            if (_grants >= Room && IsLate(next))
            {
                // A late call has no time to wait again at the server.
                return;
            }

            RemoveOneCall(next);
            next.Owner!.OnGranted(Grant(next.Caller!, now), _history.FindOutlook(next));
        }

        bool IsLate(SlotClaim claim) => (_outlook ?? _history.FindOutlook(claim))?.IsLate(claim.Freshest, now) == true;
    }

    private SlotGrant Grant(SlotCaller caller, TimeSpan now)
    {
        // Even an unused grant takes the caller's turn. Otherwise one caller could keep all slots idle.
        _grants++;
        GiveSlotTo(caller, now);
        return new SlotGrant(this, caller, now);
    }

    private void RemoveOneCall(SlotClaim claim)
    {
        _room.SetCounted(claim, Math.Max(0, claim.Counted - 1));
        claim.Wanted = Math.Max(0, claim.Wanted - 1);
        if (claim.Wanted == 0)
        {
            _order.Remove(claim);
        }
    }

    private void GiveSlotTo(SlotCaller caller, TimeSpan now)
    {
        _order.AddSlots(caller, 1, servedAt: now);
        _room.Weigh(caller);
    }

    private void TakeSlotFrom(SlotCaller caller)
    {
        _order.AddSlots(caller, -1);
        _room.Weigh(caller);
        _room.ForgetIfIdle(caller);
    }

    private void Start(SlotGrant grant, TimeSpan now)
    {
        _running++;
        grant.StartedAt = now;
    }

    private void StartReadyCalls(TimeSpan now)
    {
        while (_running < Room && _ready.First is { Value: var next })
        {
            _ready.RemoveFirst();
            Start(next.Grant, now);
            next.OnStarted();
        }
    }
}
