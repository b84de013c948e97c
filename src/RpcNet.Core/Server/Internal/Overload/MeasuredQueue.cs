using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>Takes calls through a <see cref="SlotQueue"/> whose size changes. They wait at the server.</summary>
/// <param name="onFilled">Told of each call that takes the last free slot.</param>
internal sealed class MeasuredQueue(MethodLoad load, TimeSpan patience, Action<OverloadEntry> onFilled)
{
    private readonly SlotQueue _queue = new("Overload control", slots: 0, maxWaiting: 0);
    private readonly Dictionary<OverloadEntry, SlotClaim> _waiting = [];
    private readonly Dictionary<OverloadEntry, SlotGrant> _running = [];

    /// <summary>The calls that wait or have a slot.</summary>
    public int Count => _waiting.Count + _running.Count;

    /// <inheritdoc cref="SlotQueue.Resize"/>
    public void Resize(int slots, int maxWaiting, Outlook? outlook, TimeSpan now) => _queue.Resize(slots, maxWaiting, outlook, now);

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

    /// <summary>Starts or refuses all waiting calls, the oldest first.</summary>
    public void Flush(bool starts)
    {
        foreach (var (call, _) in _waiting.OrderBy(static w => w.Value, Waiter.ByAge).ToList())
        {
            RemoveClaim(call);
            call.OnDecided(starts);
        }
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
