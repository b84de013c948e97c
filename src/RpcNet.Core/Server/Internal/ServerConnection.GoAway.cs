using RpcNet.Framing;
using RpcNet.Queues;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Server.Internal;

/// <summary>GOAWAY: how a connection ends when the server drains.</summary>
internal sealed partial class ServerConnection
{
    private volatile bool _hasTimedOut;

    /// <summary>
    /// Asks the client to make no new calls on this connection, and waits for the running ones. Then the client closes the connection.
    /// </summary>
    /// <returns>Whether all calls ended before the token was cancelled.</returns>
    public async Task<bool> DrainAsync(string reason, CancellationToken cancellationToken)
    {
        // Handlers that outlived an earlier drain don't get the time again.
        if (_hasTimedOut || !await _gate.DrainsAsync(cancellationToken).ConfigureAwait(false))
        {
            return true;
        }

        var drained = false;
        var hadCalls = Calls.HasApplicationCalls || !_arrivals.IsEmpty;
        try
        {
            // Calls that wait for a stream are refused from now on.
            Calls.ReleaseWaitingStreams();
            await SendGoAwayAsync(reason, cancellationToken).ConfigureAwait(false);
            await Calls.WaitUntilIdleAsync(cancellationToken).ConfigureAwait(false);
            drained = true;

            // The handlers have ended, but the client may still be reading their responses, or sending a request that will be refused.
            var patience = Calls.HasCalledApplication || !_arrivals.IsEmpty ? Timeout.InfiniteTimeSpan : ServerTimeouts.ClientClose;
            await WaitForCloseAsync(patience, givesUpOnSilence: !hadCalls, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or TimeoutException)
        {
            _hasTimedOut = true;
            await CloseAsync(RpcErrorCode.Draining).ConfigureAwait(false);
        }

        return drained;
    }

    /// <summary>Asks the client to make its next calls on a new connection. Calls on this one are still served.</summary>
    public void AskToReconnect(string reason) => Track(SendGoAwayAsync(reason, CancellationToken.None));

    public void AnnounceLimits(SlotSettings slots) => Track(SendControlAsync(control => control.SendLimitsAsync(slots)));

    public void AnnounceHealth() => Track(SendControlAsync(control => control.SendHealthAsync(() => Server.IsUnhealthy)));

    /// <param name="givesUpOnSilence">
    /// True for a client that waits for no answer. If its machine is lost, it must not hold up the stop.
    /// </param>
    /// <exception cref="TimeoutException">The client hasn't closed the connection.</exception>
    private async Task WaitForCloseAsync(TimeSpan patience, bool givesUpOnSilence, CancellationToken cancellationToken)
    {
        Task ended = Transport.Closed;
        if (givesUpOnSilence && PeerWatch.Of(Transport) is { } watch)
        {
            ended = Task.WhenAny(ended, watch.Status.WhenSilentAsync(cancellationToken));
        }

        await ended.WaitAsync(patience, Time, cancellationToken).ConfigureAwait(false);
        if (!Transport.Closed.IsCompleted)
        {
            throw new TimeoutException();
        }
    }

    private Task SendGoAwayAsync(string reason, CancellationToken cancellationToken) =>
        SendControlAsync(control => control.SendGoAwayAsync(reason, cancellationToken));

    private async Task SendControlAsync(Func<ControlStream, Task> send)
    {
        try
        {
            if (_control is { } control)
            {
                await send(control).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            await CloseForLackOfMemoryAsync(e).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransportException or ObjectDisposedException)
        {
            // The connection has already ended.
        }
    }
}
