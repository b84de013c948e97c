using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>Takes calls through a <see cref="SlotQueue"/> whose size changes. They wait at the server.</summary>
/// <param name="onFilled">Told of each call that takes the last free slot.</param>
internal sealed class MeasuredQueue(MethodLoad load, TimeSpan patience, Action<OverloadEntry> onFilled)
{
    /// <summary>A few calls wait even while others are refused, so that a light caller can take a heavy one's place.</summary>
    private const int SlotsPerWaitingCall = 8;

    private readonly SlotQueue _queue = new("Overload control", slots: 0, maxWaiting: 0);
    private readonly Dictionary<OverloadEntry, SlotClaim> _waiting = [];
    private readonly Dictionary<OverloadEntry, SlotGrant> _running = [];

    /// <summary>The calls that wait or have a slot.</summary>
    public int Count => _waiting.Count + _running.Count;

    /// <summary>Lets all calls wait, up to MaxConcurrentCalls. Those that can still finish in time start first.</summary>
    public void Hold(int slots, Outlook outlook, TimeSpan now) => _queue.Resize(slots, int.MaxValue, outlook, now);

    /// <summary>Lets only a few calls wait, and refuses the others.</summary>
    public void Shed(int slots, TimeSpan now)
    {
        var wasHolding = _queue.MaxWaiting == int.MaxValue;
        _queue.Resize(slots, maxWaiting: 1 + (slots / SlotsPerWaitingCall), outlook: null, now);
        if (wasHolding)
        {
            // The newest calls and the lightest callers get the places.
            foreach (var call in Enumerable.Reverse(TakeWaiting()))
            {
                Enter(call, now);
            }
        }
    }

    public void StartAll() => TakeWaiting().ForEach(static call => call.OnDecided(true));

    public void Enter(OverloadEntry call, TimeSpan now)
    {
        if (_queue.TryGrant(call.Caller, now) is { } grant)
        {
            Start(call, grant);
            return;
        }

        var span = call.Span.Timeout < patience ? call.Span : call.Span with { Timeout = patience };
        var claim = new SlotClaim(call.Caller, load) { Since = span.Start, Freshest = span, Owner = new Owner(this, call) };
        if (!_queue.TryEnter(claim, isCounted: true))
        {
            call.OnDecided(false);
            return;
        }

        _waiting.Add(call, claim);
        _queue.Want(claim, 1, now);
    }

    /// <summary>Frees the call's slot or its place, if it has one.</summary>
    public void Leave(OverloadEntry call, TimeSpan now)
    {
        RemoveClaim(call);
        if (_running.Remove(call, out var grant))
        {
            _queue.Release(grant, now);
        }
    }

    /// <summary>Removes the waiting calls, and returns them from the oldest to the newest.</summary>
    private List<OverloadEntry> TakeWaiting()
    {
        var calls = _waiting.OrderBy(static w => w.Value, Waiter.ByAge).Select(static w => w.Key).ToList();
        calls.ForEach(RemoveClaim);
        return calls;
    }

    private void RemoveClaim(OverloadEntry call)
    {
        if (_waiting.Remove(call, out var claim))
        {
            _queue.Leave(claim);
        }
    }

    private void Start(OverloadEntry call, SlotGrant grant)
    {
        _running.Add(call, grant);
        call.StartedAt = grant.GrantedAt;
        call.CallsAtStart = _running.Count;
        if (_running.Count >= _queue.Slots)
        {
            onFilled(call);
        }

        call.OnDecided(true);
    }

    private sealed class Owner(MeasuredQueue queue, OverloadEntry call) : IClaimOwner
    {
        public void OnGranted(SlotGrant grant, Outlook? outlook)
        {
            queue.RemoveClaim(call);
            queue.Start(call, grant);
        }

        public void OnDisplaced()
        {
            queue.RemoveClaim(call);
            call.OnDecided(false);
        }

        public void OnRemoved() => OnDisplaced();
    }
}
