using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>Dials a connection's server again, and asks it to continue the connection.</summary>
/// <param name="open">Opens a carrier to the same address, and does its TLS handshake.</param>
/// <param name="first">The connection's first carrier.</param>
/// <param name="settings">This side's settings, with the connection's secret.</param>
/// <param name="logger">Where to log.</param>
/// <param name="time">The clock.</param>
internal sealed class Redial(
    Func<CancellationToken, Task<SecureCarrier>> open, SecureCarrier first, PeerSettings settings, ILogger logger, TimeProvider time)
{
    /// <summary>Tries once, and returns whether it was refused. It doesn't throw.</summary>
    /// <param name="server">Silent while a new carrier is needed.</param>
    /// <param name="tryContinue">Takes the new carrier, and the number of bytes that the server has received.</param>
    /// <param name="stop">Ends the try.</param>
    public async Task<bool> RunAsync(PeerStatus server, Func<SecureCarrier, long?, bool> tryContinue, CancellationToken stop)
    {
        using var timer = new CancellationTokenSource(Resumption.Patience, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop, timer.Token);
        SecureCarrier? carrier = null;
        try
        {
            // A server that wakes from a pause must not have to shake hands with all its clients.
            var opening = open(limit.Token);
            var heard = server.WhenHeardAsync(limit.Token);
            if (await Task.WhenAny(opening, heard).ConfigureAwait(false) == heard)
            {
                await limit.CancelAsync().ConfigureAwait(false);
            }

            carrier = await opening.ConfigureAwait(false);
            if (!heard.IsCompleted && tryContinue(carrier, await AskAsync(carrier, limit.Token).ConfigureAwait(false)))
            {
                carrier = null;
                TcpLog.Continued(logger, first.Carrier.RemoteEndPoint);
            }

            return false;
        }
        catch (Exception e)
        {
            TcpLog.HandshakeFailed(logger, e, first.Carrier.RemoteEndPoint);
            return IsRefusal(e);
        }
        finally
        {
            carrier?.Reset();
            await limit.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task<long> AskAsync(SecureCarrier carrier, CancellationToken cancellationToken)
    {
        // Another server must not learn the secret.
        if (!carrier.HasSamePeerAs(first))
        {
            throw Failures.FromPeer((long)Failure.UnknownConnection);
        }

        var ofServer = await (settings with { Continues = true }).ExchangeAsync(carrier, cancellationToken).ConfigureAwait(false);
        if (!ofServer.CanContinue)
        {
            throw Failures.FromPeer((long)Failure.UnknownConnection);
        }

        return await Frame.ReceiveAsync(carrier.Stream, FrameKind.Acknowledge, cancellationToken).ConfigureAwait(false);
    }

    private bool IsRefusal(Exception e)
    {
        if (e.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            // Any other address belongs to a proxy or a translator, which may be restarting.
            return first.IsServersOwnAddress;
        }

        return e is AuthenticationException
            or TransportException { Error: TransportError.ConnectionAborted or TransportError.AuthenticationFailed };
    }
}
