namespace RpcNet.Client.Internal;

/// <summary>Owns the wait for the last call of a connection. Any thread may use it, without a lock.</summary>
/// <param name="isDrained">Asked only while someone waits, so the end of a call usually costs one read.</param>
internal sealed class DrainWatch(Func<bool> isDrained)
{
    private TaskCompletionSource? _drained;

    public Task WaitAsync(CancellationToken cancellationToken)
    {
        Interlocked.CompareExchange(ref _drained, new(TaskCreationOptions.RunContinuationsAsynchronously), null);
        OnCallEnded();
        return _drained.Task.WaitAsync(cancellationToken);
    }

    public void OnCallEnded()
    {
        if (Volatile.Read(ref _drained) is { } drained && isDrained())
        {
            drained.TrySetResult();
        }
    }
}
