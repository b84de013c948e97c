using System.Collections.Concurrent;

namespace RpcNet;

/// <summary>A host's gateways and HTTP endpoints. The host drains and closes them together with its servers.</summary>
internal sealed class OutsideDoors(TimeProvider time)
{
    private readonly CancellationTokenSource _stopped = new(Timeout.InfiniteTimeSpan, time);
    private readonly ConcurrentQueue<IAsyncDisposable> _channels = new();

    /// <summary>Cancelled when the drain is over. The web server would wait for streams until the whole stop times out.</summary>
    public CancellationToken Stopped => _stopped.Token;

    public void AddChannel(IAsyncDisposable channel) => _channels.Enqueue(channel);

    public void StartDrain(TimeSpan timeout) => _stopped.CancelAfter(timeout);

    public async Task CloseAsync()
    {
        // A cancellation callback that throws must not keep the host from leaving its cluster.
        await _stopped.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_channels.Select(static channel => channel.DisposeAsync().AsTask())).ConfigureAwait(false);
    }
}
