using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Threading;

namespace RpcNet;

/// <summary>A host's gateways and HTTP endpoints. The host drains and closes them together with its servers.</summary>
internal sealed class OutsideDoors(StallMonitor stalls)
{
    private readonly CancellationTokenSource _stopped = new(Timeout.InfiniteTimeSpan, stalls.Time);
    private readonly ConcurrentQueue<IAsyncDisposable> _channels = new();
    private readonly ConcurrentDictionary<string, StrongBox<int>> _running = new();
    private ITimer? _notice;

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

    /// <summary>Counts a call until the result is disposed, so that a drain can say what the web server waits for.</summary>
    public CountedCall Count(RpcMethod method)
    {
        var calls = _running.GetOrAdd(method.FullName, static _ => new StrongBox<int>());
        Interlocked.Increment(ref calls.Value);
        return new CountedCall(calls);
    }

    public void StartDrain(TimeSpan timeout, ILogger logger)
    {
        _stopped.CancelAfter(timeout);
        _notice = DrainNotice.Schedule(() => _running.Select(static m => (m.Key, m.Value.Value)), timeout, stalls.Time, logger);
    }

    public async Task CloseAsync()
    {
        _notice?.Dispose();

        // A cancellation callback that throws must not keep the host from leaving its cluster.
        await _stopped.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_channels.Select(static channel => channel.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    internal readonly struct CountedCall(StrongBox<int> calls) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref calls.Value);
    }
}
