using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>
/// Tries a new connection while the present one doesn't answer and calls want its server. The server may be reachable by
/// TCP though not by UDP, or through a new NAT mapping, or another process may have its address.
/// </summary>
/// <param name="connect">Makes a connection.</param>
/// <param name="replace">Gets the silent connection and the new one.</param>
/// <param name="background">Keeps the attempts.</param>
/// <param name="time">The clock.</param>
internal sealed class Bypass(
    Func<CancellationToken, Task<ClientConnection>> connect,
    Func<ClientConnection, ClientConnection, Task> replace,
    BackgroundTasks background,
    TimeProvider time)
{
    /// <summary>Without a route, an attempt fails at once.</summary>
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private Task _ended = Task.CompletedTask;

    /// <summary>Returns when a waiting call should look again; null if the connection is ready. One thread at a time.</summary>
    public Task? StartOrJoin(ClientConnection current)
    {
        var changed = current.Silence.Changed;
        if (changed is null || !current.Silence.IsSilent)
        {
            return changed;
        }

        if (_ended.IsCompleted)
        {
            var attempt = BackgroundTasks.RunDetached(() => TryAsync(current, changed));
            background.Add(attempt);
            _ended = Task.WhenAny(attempt, changed);
        }

        return _ended;
    }

    /// <returns>Whether the new connection has replaced the silent one.</returns>
    private async Task<bool> TryAsync(ClientConnection current, Task changed)
    {
        using var giveUp = new CancellationTokenSource();
        var connecting = connect(giveUp.Token);
        await Task.WhenAny(connecting, changed).ConfigureAwait(false);
        await giveUp.CancelAsync().ConfigureAwait(false);
        await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!connecting.IsCompletedSuccessfully)
        {
            // The silent connection decides how long calls wait, so the reason doesn't matter.
            await changed.WaitAsync(PauseAfterFailure, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return false;
        }

        var added = await connecting.ConfigureAwait(false);
        if (changed.IsCompleted)
        {
            await added.CloseAsync("The connection is no longer needed.").ConfigureAwait(false);
            return false;
        }

        // If the server's machine has restarted, it answers with a reset.
        current.Pauses.CheckTether();

        // If QUIC had no answer just now, its silent connection isn't about to recover.
        if (added.Transport.Path.QuicFailure is null)
        {
            added.Silence.OnReplacing();
        }

        await replace(current, added).ConfigureAwait(false);
        return true;
    }
}
