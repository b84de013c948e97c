using System.Net;

namespace RpcNet.Transports;

/// <summary>A server that no engine can dial, because it's behind a web server or a member. Its text names it in messages.</summary>
internal abstract class CarriedEndPoint : EndPoint
{
    /// <summary>How long a call that has lost its connection waits for a new one; null for the usual time.</summary>
    public virtual TimeSpan? ReconnectTime => null;

    /// <summary>Connects to any kind of address.</summary>
    public static ValueTask<ITransportConnection> ConnectAsync(
        ITransport transport, TransportConnectOptions options, CancellationToken cancellationToken) =>
        options.EndPoint is CarriedEndPoint carried
            ? carried.ConnectAsync(options, cancellationToken)
            : transport.ConnectAsync(options, cancellationToken);

    /// <inheritdoc cref="ITransport.ConnectAsync"/>
    public abstract ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken);
}
