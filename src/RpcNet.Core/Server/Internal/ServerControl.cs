using RpcNet.Framing;
using RpcNet.Queues;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>Owns the server's control stream on one connection: SETTINGS, and then LIMITS, HEALTH and GOAWAY.</summary>
/// <remarks>
/// Any thread may send. A frame from before the stream is open is dropped, so <see cref="RunAsync"/> looks again for news.
/// </remarks>
/// <param name="describeServer">Returns the server's SETTINGS as they are now.</param>
internal sealed class ServerControl(
    ITransportConnection transport, ConnectionGate gate, ConnectionErrors errors, Func<PeerSettings> describeServer)
    : IAsyncDisposable
{
    private ControlStream? _stream;

    /// <summary>Sends SETTINGS when the client may call, and GOAWAY if the server drains or the connection gets too old.</summary>
    public async Task RunAsync(TimeSpan maxAge, TimeProvider time, CancellationToken connectionEnded)
    {
        try
        {
            await gate.WaitAsync(connectionEnded).ConfigureAwait(false);
            if (await gate.DrainsAsync(connectionEnded).ConfigureAwait(false))
            {
                // The drain doesn't wait for this connection. A call sent between SETTINGS and GOAWAY could be left without an answer.
                await transport.CloseAsync(RpcErrorCode.Draining, CancellationToken.None).ConfigureAwait(false);
                return;
            }

            var sent = describeServer();
            _stream = await ControlStream.OpenAsync(transport, sent, connectionEnded).ConfigureAwait(false);
            await SendChangesAsync(sent).ConfigureAwait(false);
            if (await gate.DrainsAsync(connectionEnded).ConfigureAwait(false))
            {
                await _stream.SendGoAwayAsync(gate.DrainReason!, connectionEnded).ConfigureAwait(false);
            }
            else if (maxAge != Timeout.InfiniteTimeSpan)
            {
                await Task.Delay(maxAge, time, connectionEnded).ConfigureAwait(false);
                await SendGoAwayAsync(ConnectionAge.Reason, connectionEnded).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The connection has ended.
        }
        catch (Exception e)
        {
            await errors.CloseAsync(e).ConfigureAwait(false);
        }
    }

    public Task SendGoAwayAsync(string reason, CancellationToken cancellationToken) =>
        SendAsync(stream => stream.SendGoAwayAsync(reason, cancellationToken));

    public Task SendLimitsAsync(SlotSettings slots) => SendAsync(stream => stream.SendLimitsAsync(slots));

    public Task SendHealthAsync() => SendAsync(stream => stream.SendHealthAsync(() => describeServer().IsUnhealthy));

    public ValueTask DisposeAsync() => _stream?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task SendChangesAsync(PeerSettings sent)
    {
        var current = describeServer();
        if (current.Slots != sent.Slots)
        {
            await SendLimitsAsync(current.Slots!).ConfigureAwait(false);
        }

        if (current.IsUnhealthy != sent.IsUnhealthy)
        {
            await SendHealthAsync().ConfigureAwait(false);
        }
    }

    private async Task SendAsync(Func<ControlStream, Task> send)
    {
        try
        {
            if (_stream is { } stream)
            {
                await send(stream).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            await errors.CloseAsync(e).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransportException or ObjectDisposedException)
        {
            // The connection has already ended.
        }
    }
}
