namespace RpcNet.Server.Internal;

/// <summary>The right of one call to run. Only the <see cref="SlotQueue"/> changes it.</summary>
internal sealed class SlotGrant(SlotQueue queue, SlotCaller caller, TimeSpan grantedAt)
{
    public SlotQueue Queue => queue;

    public SlotCaller Caller { get; set; } = caller;

    public TimeSpan GrantedAt => grantedAt;

    /// <summary>Null until the call runs.</summary>
    public TimeSpan? StartedAt { get; set; }

    /// <summary>Set while the call has arrived ahead of its slot. See <see cref="Lookahead"/>.</summary>
    public LinkedListNode<(SlotGrant Grant, Action OnStarted)>? Ready { get; set; }

    public bool IsReleased { get; set; }
}
