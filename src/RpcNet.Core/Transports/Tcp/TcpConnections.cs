using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Exchanges the settings on a secure carrier, which then starts a connection or continues one. It owns a server's table of
/// the connections that can continue. Thread-safe. A method that fails disposes its carrier.
/// </summary>
internal sealed class TcpConnections(ILogger logger, TimeProvider time)
{
    private readonly ConcurrentDictionary<ConnectionSecret, TcpConnection> _bySecret = new(concurrencyLevel: 1, capacity: 3);

    /// <param name="carrier">The first carrier.</param>
    /// <param name="options">The connection's options.</param>
    /// <param name="reopen">Opens a further carrier to the same address; null if that's impossible.</param>
    /// <param name="cancellationToken">Cancels the exchange.</param>
    public async Task<TcpConnection> ConnectAsync(
        SecureCarrier carrier,
        TransportConnectOptions options,
        Func<CancellationToken, Task<SecureCarrier>>? reopen,
        CancellationToken cancellationToken)
    {
        try
        {
            var own = PeerSettings.Of(options) with { CanContinue = reopen is not null, Secret = ConnectionSecret.Create() };
            var peer = await own.ExchangeAsync(carrier, cancellationToken).ConfigureAwait(false);
            var redial = reopen is null ? null : new Redial(reopen, carrier, own, logger, time);
            var connection = new TcpConnection(carrier, options, peer, redial, logger, time);
            connection.Start();
            return connection;
        }
        catch
        {
            carrier.Dispose();
            throw;
        }
    }

    /// <summary>Returns a new connection, or null if the carrier now belongs to an earlier one.</summary>
    public async Task<TcpConnection?> AcceptAsync(
        SecureCarrier carrier, TransportListenerOptions options, CancellationToken cancellationToken)
    {
        try
        {
            var own = PeerSettings.Of(options) with { CanContinue = true };
            var peer = await own.ExchangeAsync(carrier, cancellationToken).ConfigureAwait(false);
            if (!peer.Continues)
            {
                return Start(carrier, options, peer);
            }

            if (_bySecret.TryGetValue(peer.Secret, out var earlier) && earlier.TryContinue(carrier))
            {
                return null;
            }

            await carrier.RefuseAsync(Failure.UnknownConnection, cancellationToken).ConfigureAwait(false);
            throw new IOException("The client asked to continue a connection that this server doesn't have.");
        }
        catch
        {
            carrier.Dispose();
            throw;
        }
    }

    private TcpConnection Start(SecureCarrier carrier, TransportListenerOptions options, PeerSettings peer)
    {
        var connection = new TcpConnection(carrier, options, peer, redial: null, logger, time);
        if (peer.CanContinue && _bySecret.TryAdd(peer.Secret, connection))
        {
            _ = connection.Closed.ContinueWith(closed => _bySecret.TryRemove(peer.Secret, out _), TaskScheduler.Default);
        }

        connection.Start();
        return connection;
    }
}
