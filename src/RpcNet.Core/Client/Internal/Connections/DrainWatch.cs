namespace RpcNet.Client.Internal;

/// <summary>Learns of the end of each call on a connection, and owns the wait for the last one.</summary>
/// <remarks>Any thread may use it, without a lock.</remarks>
/// <param name="isDrained">Asked only while someone waits, so the end of a call usually costs two reads.</param>
internal sealed class DrainWatch(Func<bool> isDrained)
{
    private TaskCompletionSource? _drained;
    private bool _hasEndedCall;

    /// <summary>Returns whether a call has ended since this was last asked.</summary>
    public bool TakeEndedCall() => Interlocked.Exchange(ref _hasEndedCall, false);

    public Task WaitAsync(CancellationToken cancellationToken)
    {
        Interlocked.CompareExchange(ref _drained, new(TaskCreationOptions.RunContinuationsAsynchronously), null);
        OnCallEnded();
        return _drained.Task.WaitAsync(cancellationToken);
    }

    public void OnCallEnded()
    {
        // Writing each time would move the cache line between processors.
        if (!Volatile.Read(ref _hasEndedCall))
        {
            Volatile.Write(ref _hasEndedCall, true);
        }

        if (Volatile.Read(ref _drained) is { } drained && isDrained())
        {
            drained.TrySetResult();
        }
    }
}
