using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>The owner of a claim for one slot.</summary>
internal sealed class SingleWait : IClaimOwner
{
    private readonly TaskCompletionSource<SlotOutcome> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Enters the queue, whose gate the caller holds.</summary>
    public SingleWait(SlotQueue queue, SlotClaim claim, bool isCounted, TimeSpan now)
    {
        claim.Owner = this;
        if (queue.TryGrant(claim.CallerKey, now) is { } grant)
        {
            OnGranted(grant, outlook: null);
        }
        else if (queue.TryEnter(claim, isCounted))
        {
            queue.Want(claim, 1, now);
        }
        else
        {
            OnDisplaced();
        }
    }

    public Task Ended => _ended.Task;

    /// <summary>Gone if the wait hasn't ended.</summary>
    public SlotOutcome Outcome => _ended.Task.IsCompleted ? _ended.Task.Result : SlotOutcome.Gone;

    public SlotGrant? Grant { get; private set; }

    public void OnGranted(SlotGrant grant, Outlook? outlook)
    {
        Grant = grant;
        _ended.TrySetResult(SlotOutcome.Granted);
    }

    public void OnDisplaced() => _ended.TrySetResult(SlotOutcome.QueueFull);

    public void OnRemoved() => _ended.TrySetResult(SlotOutcome.Gone);
}
