using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>The owner of the claim of one call that waits at the server.</summary>
internal sealed class SingleWait : IClaimOwner
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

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

    public SlotGrant? Grant { get; private set; }

    public void OnGranted(SlotGrant grant, Outlook? outlook)
    {
        Grant = grant;
        _ended.TrySetResult();
    }

    public void OnDisplaced() => _ended.TrySetResult();

    public void OnRemoved() => _ended.TrySetResult();
}
