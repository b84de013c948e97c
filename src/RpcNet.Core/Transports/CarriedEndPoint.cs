using System.Net;

namespace RpcNet.Transports;

/// <summary>A server that no engine can dial, because it's behind a web server or a member. Its text names it in messages.</summary>
internal abstract class CarriedEndPoint : EndPoint
{
    /// <summary>How long a call that has lost its connection waits for a new one; null for the usual time.</summary>
    public virtual TimeSpan? ReconnectTime => null;

    /// <summary>Whether connecting has several steps with limits of their own, and may take longer than the handshake timeout.</summary>
    public virtual bool LimitsItsOwnTime => false;

    /// <summary>Connects to any kind of address.</summary>
    /// <param name="transport">The engine for addresses that aren't carried.</param>
    /// <param name="options">The address, and how to connect.</param>
    /// <param name="timeout">
    /// The caller's timer for the handshake timeout. If the address limits its own time, the timer starts again when it has connected.
    /// </param>
    /// <param name="cancellationToken">Cancels connecting.</param>
    public static async ValueTask<ITransportConnection> ConnectAsync(
        ITransport transport, TransportConnectOptions options, CancellationTokenSource timeout, CancellationToken cancellationToken)
    {
        if (options.EndPoint is not CarriedEndPoint carried)
        {
            return await transport.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
        }

        if (!carried.LimitsItsOwnTime)
        {
            return await carried.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
        }

        timeout.CancelAfter(Timeout.InfiniteTimeSpan);
        var connection = await carried.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
        timeout.CancelAfter(options.HandshakeTimeout);
        return connection;
    }

    /// <inheritdoc cref="ITransport.ConnectAsync"/>
    public abstract ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken);
}
