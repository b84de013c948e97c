using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports;

/// <summary>An engine for QUIC or TCP, which creates listeners and outgoing connections.</summary>
/// <remarks>
/// All members can be called concurrently. A transport has no resources beyond its listeners and connections, so it isn't disposable.
/// Failures are thrown as <see cref="TransportException"/>. A cancelled operation throws <see cref="OperationCanceledException"/> with the
/// caller's token and releases everything it has created. Invalid options cause an <see cref="ArgumentException"/>
/// (<see cref="TransportConnectionOptions.Validate"/>).
/// </remarks>
public interface ITransport
{
    /// <summary>The engine's name in logs and in <c>RpcNet:Transport:Engine</c>, such as "SystemNetQuic".</summary>
    string Name { get; }

    /// <summary>
    /// Whether the engine resumes its callers directly on their <see cref="SynchronizationContext"/>, if they have one. Then the operations of an
    /// established connection don't depend on free threads in the thread pool.
    /// </summary>
    bool CompletesOnCallersContext => false;

    /// <summary>Looks up the addresses of a name.</summary>
    /// <exception cref="TransportException"><see cref="TransportError.HostNotFound"/>.</exception>
    async ValueTask<IReadOnlyList<IPAddress>> ResolveAsync(DnsEndPoint name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        try
        {
            return await Dns.GetHostAddressesAsync(ServerNames.ToAscii(name.Host), name.AddressFamily, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            throw new TransportException(TransportError.HostNotFound, $"the name '{name.Host}' can't be resolved: {e.Message}", innerException: e);
        }
    }

    /// <summary>Opens a port and starts to accept connections.</summary>
    /// <exception cref="TransportException">
    /// <see cref="TransportError.AddressInUse"/>, <see cref="TransportError.AddressUnavailable"/> or
    /// <see cref="TransportError.EngineUnavailable"/>.
    /// </exception>
    ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default);

    /// <summary>Connects to a server and validates its certificate.</summary>
    /// <remarks>
    /// The client's handshake can be complete before the server has validated the client's certificate (RFC 8446 section 4.4.2). If the server
    /// rejects it, the connection ends, and <see cref="ITransportConnection.Closed"/> returns
    /// <see cref="TransportError.AuthenticationFailed"/>. If the client rejects the server's certificate, the exception's message contains the
    /// validator's reason.
    /// </remarks>
    /// <exception cref="TransportException">
    /// <see cref="TransportError.HostNotFound"/>, <see cref="TransportError.ConnectionRefused"/>,
    /// <see cref="TransportError.HandshakeTimeout"/>, <see cref="TransportError.AuthenticationFailed"/>,
    /// <see cref="TransportError.ApplicationProtocolMismatch"/> or <see cref="TransportError.EngineUnavailable"/>.
    /// </exception>
    ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default);
}

/// <summary>Accepts connections on a port.</summary>
/// <remarks>
/// Disposing it cancels a pending accept, frees the port, and closes the connections that weren't accepted yet with
/// <see cref="TransportConnectionOptions.DefaultCloseErrorCode"/>. Accepted connections stay open. It can be disposed more than once.
/// </remarks>
public interface ITransportListener : IAsyncDisposable
{
    /// <summary>The address that the listener is bound to, with the actual port.</summary>
    IPEndPoint LocalEndPoint { get; }

    /// <summary>
    /// Waits for the next connection. Its handshake is complete. The engine logs and counts failed handshakes; they don't cause an exception
    /// here. Must not be called concurrently.
    /// </summary>
    /// <exception cref="TransportException"><see cref="TransportError.Disposed"/>: the listener was disposed.</exception>
    ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default);
}
