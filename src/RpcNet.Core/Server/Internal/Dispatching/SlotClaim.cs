namespace RpcNet.Server.Internal;

/// <summary>One call's place in a <see cref="SlotQueue"/>, and later its slot. Only the queue changes it.</summary>
internal sealed class SlotClaim(SlotQueue queue, object caller, MethodLoad load) : IDisposable
{
    public SlotQueue Queue => queue;

    public object Caller => caller;

    public MethodLoad Load => load;

    /// <summary>Whether the call counts as waiting at another server.</summary>
    public bool IsSpare { get; init; }

    public TaskCompletionSource<SlotOutcome> Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public LinkedListNode<SlotClaim>? Place { get; set; }

    public bool HasSlot { get; set; }

    public void Dispose() => queue.Leave(this);
}
