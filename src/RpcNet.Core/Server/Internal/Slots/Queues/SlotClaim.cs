using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>
/// A caller's wish for slots: one call that waits at the server, a ticket, or all calls that wait at one client.
/// Only the <see cref="SlotQueue"/> changes the counts.
/// </summary>
internal sealed class SlotClaim(object callerKey, MethodLoad load) : Waiter
{
    public object CallerKey => callerKey;

    public MethodLoad Load => load;

    /// <summary>The method's stated limit when the claim was made; null for none.</summary>
    public SlotQueue? Stated { get; init; }

    /// <summary>Whether the calls only take the memory of the process that has made them.</summary>
    public bool WaitsAtOwnClient { get; set; }

    /// <summary>Null until somebody waits with the claim.</summary>
    public IClaimOwner? Owner { get; set; }

    /// <summary>Null while the claim isn't in the <see cref="WaitingRoom"/>.</summary>
    public SlotCaller? Caller { get; set; }

    public LinkedListNode<SlotClaim>? Node { get; set; }

    /// <summary>The calls that count as waiting at this server.</summary>
    public int Counted { get; set; }

    public int Wanted { get; set; }
}

/// <summary>Learns what a queue has decided about a claim. It must not call the queue back, except to leave it.</summary>
internal interface IClaimOwner
{
    void OnGranted(SlotGrant grant, Outlook? outlook);

    /// <summary>One counted call has lost its place to another caller.</summary>
    void OnDisplaced();

    /// <summary>The whole claim has lost its place.</summary>
    void OnRemoved();
}

/// <summary>A caller that has claims or slots at a queue.</summary>
internal sealed class SlotCaller(object key) : CallerShare
{
    public object Key => key;

    /// <summary>The oldest comes first.</summary>
    public LinkedList<SlotClaim> Claims { get; } = [];

    public long Counted { get; set; }

    public long Calls => Slots + Counted;

    /// <summary>The caller's place in the <see cref="WaitingRoom"/>; null without a counted claim. The number breaks ties.</summary>
    public (long Calls, long Number)? Weight { get; set; }
}
