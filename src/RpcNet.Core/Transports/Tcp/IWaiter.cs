namespace RpcNet.Transports.Tcp;

/// <summary>
/// A caller that waits for a result. It's completed under a lock, so the caller must continue on another thread.
/// </summary>
internal interface IWaiter<in T>
{
    bool TrySetResult(T result);

    bool TrySetException(Exception exception);

    bool TrySetCanceled(CancellationToken token);
}
