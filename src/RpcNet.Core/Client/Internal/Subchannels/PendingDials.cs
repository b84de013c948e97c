using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>
/// The dials for a connector's next connection. An attempt waits for ConnectTimeout. A dial that the server's machine has
/// answered outlasts its attempt, and later attempts wait for it too (design/decisions/0066-a-slow-handshake-goes-on.md).
/// </summary>
/// <remarks>One attempt at a time. Any thread may use <see cref="WaitForLateAsync"/>.</remarks>
/// <param name="createDial">Creates a dial that may go on.</param>
/// <param name="timeout">ConnectTimeout.</param>
/// <param name="background">Keeps the dials that have lost until they're closed.</param>
/// <param name="time">The clock.</param>
internal sealed class PendingDials(Func<Dial> createDial, TimeSpan timeout, BackgroundTasks background, TimeProvider time)
{
    private volatile Running[] _running = [];
    private long _attempt;

    /// <summary>Whether the server had accepted the connection that the last attempt has waited for in vain.</summary>
    public bool LastWasAccepted { get; private set; }

    /// <summary>Makes one attempt.</summary>
    public async Task<ClientConnection> ConnectAsync(CancellationToken stop)
    {
        Discard(static r => r.HasFailed);
        _attempt++;
        var fresh = NeedsDial() ? Start(stop) : null;
        using var decided = new CancellationTokenSource();
        var timeIsUp = Task.Delay(timeout, time, decided.Token);
        var over = fresh?.Dial.Late ?? timeIsUp;
        await Task.WhenAny(WaitForLateAsync(), fresh?.Connecting ?? over, over).ConfigureAwait(false);
        if (Dial.IsRefusedAtLimit(fresh?.Connecting.Exception?.InnerException))
        {
            await Task.WhenAny(WaitForLateAsync(), timeIsUp).ConfigureAwait(false);
        }

        await decided.CancelAsync().ConfigureAwait(false);
        if (FindWinner() is { } winner)
        {
            _running = Array.FindAll(_running, r => r != winner);
            winner.Stop.Dispose();
            Clear();
            return await winner.Connecting.ConfigureAwait(false);
        }

        var last = fresh ?? Array.Find(_running, static r => !r.Connecting.IsCompleted) ?? _running[^1];
        LastWasAccepted = last.Dial.IsAccepted;
        if (last.Connecting.IsCompleted)
        {
            _running = Array.FindAll(_running, r => r != last);
            last.Stop.Dispose();
            return await last.Connecting.ConfigureAwait(false);
        }

        throw last.Dial.CreateTimeout();
    }

    /// <summary>Waits until a dial has connected or all have ended, and returns whether one has connected.</summary>
    public async Task<bool> WaitForLateAsync()
    {
        List<Task> pending = [.. _running.Select(static r => r.Connecting)];
        while (pending.Count > 0)
        {
            var ended = await Task.WhenAny(pending).ConfigureAwait(false);
            if (ended.IsCompletedSuccessfully)
            {
                return true;
            }

            pending.Remove(ended);
        }

        return false;
    }

    /// <summary>Gives up all dials. No attempt may be running.</summary>
    public void Clear() => Discard(static _ => true);

    private static async Task CloseAsync(Running loser)
    {
        using var stop = loser.Stop;
        await stop.CancelAsync().ConfigureAwait(false);
        await ((Task)loser.Connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (loser.Connecting.IsCompletedSuccessfully)
        {
            var connection = await loser.Connecting.ConfigureAwait(false);
            await connection.CloseAsync("The connection is no longer needed.").ConfigureAwait(false);
        }
    }

    /// <summary>A pending dial may be stuck at a frozen instance, so a second one runs beside it, for two attempts each.</summary>
    private bool NeedsDial() =>
        _running is not [.., var newest] || (FindWinner() is null && _attempt - newest.Attempt >= Math.Min(_running.Length, 2));

    private Running? FindWinner() => Array.Find(_running, static r => r.Connecting.IsCompletedSuccessfully);

    private Running Start(CancellationToken stop)
    {
        // The oldest dial has the best place in a slow server's queue.
        Discard(r => r != _running[0] && !r.Connecting.IsCompletedSuccessfully);
        var dial = createDial();
        var own = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = new Running(_attempt, dial, dial.RunAsync(own.Token), own);
        _running = [.. _running, running];
        return running;
    }

    private void Discard(Predicate<Running> filter)
    {
        var discarded = Array.FindAll(_running, filter);
        _running = [.. _running.Except(discarded)];
        Array.ForEach(discarded, loser => background.Add(CloseAsync(loser)));
    }

    private sealed record Running(long Attempt, Dial Dial, Task<ClientConnection> Connecting, CancellationTokenSource Stop)
    {
        public bool HasFailed => Connecting.IsFaulted || Connecting.IsCanceled;
    }
}
