using RpcNet.Transports.Tcp;

namespace RpcNet.Testing.InMemory;

/// <summary>A pending operation, completed at most once through <see cref="InMemoryNetwork.Resume{TState}"/>.</summary>
internal sealed class Waiter<T>(InMemoryNetwork network) : IWaiter<T>
{
    // Continuations run inline: the network completes the task on a thread-pool thread, and counts the operation until they have run.
    private readonly TaskCompletionSource<T> _completion = new();
    private int _completed;

    public bool TrySetResult(T result) =>
        TryComplete() && network.Resume((_completion, result), static s => s._completion.SetResult(s.result));

    public bool TrySetException(Exception exception) =>
        TryComplete() && network.Resume((_completion, exception), static s => s._completion.SetException(s.exception));

    public bool TrySetCanceled(CancellationToken token) =>
        TryComplete() && network.Resume((_completion, token), static s => s._completion.SetCanceled(s.token));

    public async ValueTask<T> WaitAsync() => await _completion.Task.ConfigureAwait(false);

    private bool TryComplete() => Interlocked.Exchange(ref _completed, 1) == 0;
}
