using System.Collections.Concurrent;
using RpcNet.Threading;

namespace RpcNet;

/// <summary>A host's gateways and HTTP endpoints. The host drains and closes them together with its servers.</summary>
internal sealed class OutsideDoors(StallMonitor stalls)
{
    private readonly CancellationTokenSource _stopped = new(Timeout.InfiniteTimeSpan, stalls.Time);
    private readonly ConcurrentQueue<IAsyncDisposable> _channels = new();

    /// <summary>Cancelled when the drain is over. The web server would wait for streams until the whole stop times out.</summary>
    public CancellationToken Stopped => _stopped.Token;

    /// <summary>Every request passes here first. After a stall, it waits while the web server finds out whose callers have left.</summary>
    /// <exception cref="OperationCanceledException">The request was aborted while it waited.</exception>
    public async ValueTask CatchUpAsync(CancellationToken aborted)
    {
        if (!stalls.IsEnabled)
        {
            return;
        }

        var now = stalls.Time.GetTimestamp();
        stalls.Watch(now);
        stalls.NoteRun(now, now);
        var wait = stalls.Time.GetElapsedTime(now, stalls.UndatedRecoveredAt);
        if (wait > TimeSpan.Zero)
        {
            var caughtUp = stalls.TryCatchUpAtOnce()?.WaitAsync(aborted) ?? Task.Delay(wait, stalls.Time, aborted);
            await caughtUp.ConfigureAwait(false);

            // A timer overtakes the pool's queue, where the web server may have put the cancellation.
            await Task.Yield();
            aborted.ThrowIfCancellationRequested();
        }
    }

    public void AddChannel(IAsyncDisposable channel) => _channels.Enqueue(channel);

    public void StartDrain(TimeSpan timeout) => _stopped.CancelAfter(timeout);

    public async Task CloseAsync()
    {
        // A cancellation callback that throws must not keep the host from leaving its cluster.
        await _stopped.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_channels.Select(static channel => channel.DisposeAsync().AsTask())).ConfigureAwait(false);
    }
}
