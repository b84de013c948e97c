using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>Holds a connection's calls back, in order, while it reads the cancellations that may be behind them.</summary>
/// <remarks>Calls share this class without a lock; a race only starts a second timer.</remarks>
internal sealed class CatchUp(DispatchQueue queue)
{
    private static readonly TimeProvider Time = TimeProvider.System;
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(2);

    // A pause or a blocked pool stops the whole process. One connection can't tell that from waiting its turn.
    private static long s_lastRun;

    private volatile Task _hold = Task.CompletedTask;

    /// <summary>When the process has had time to read its sockets after the last stall.</summary>
    public static long RecoveredAt { get; private set; }

    /// <summary>Notes that a call has got a thread. If no call has for long, sockets weren't read either.</summary>
    public static void NoteRun(long arrivedAt, long now)
    {
        var lastRun = Volatile.Read(ref s_lastRun);
        if (now - lastRun > WireClock.Millisecond)
        {
            var stall = now - Math.Max(lastRun, arrivedAt);
            if (stall > 200 * WireClock.Millisecond)
            {
                RecoveredAt = now + Math.Min(stall / 16, 50 * WireClock.Millisecond);
            }

            Volatile.Write(ref s_lastRun, now);
        }
    }

    /// <summary>Waits for a moment. All calls that wait share one timer.</summary>
    public async Task HoldAsync(CancellationToken cancellationToken)
    {
        if (_hold.IsCompleted)
        {
            // Synchronous continuations keep the calls in order.
            var ended = new TaskCompletionSource();
            _hold = ended.Task;
            Task.Delay(Step, Time, CancellationToken.None).ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() =>
            {
                Volatile.Write(ref s_lastRun, Time.GetTimestamp());
                ended.SetResult();

                // The calls have waited for a thread once already.
                ((IThreadPoolWorkItem)queue).Execute();
            });
        }

        await _hold.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await queue;
    }
}
