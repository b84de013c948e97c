namespace RpcNet.Transports;

/// <summary>The reason for a transport failure. Engines map all native errors to these values.</summary>
public enum TransportError
{
    /// <summary>An error that no other value describes. See the exception's message.</summary>
    Internal,

    /// <summary>The engine's native library can't be loaded.</summary>
    EngineUnavailable,

    /// <summary>The port is already in use.</summary>
    AddressInUse,

    /// <summary>The address doesn't belong to this machine, or the process isn't allowed to use it.</summary>
    AddressUnavailable,

    /// <summary>The host name can't be resolved.</summary>
    HostNotFound,

    /// <summary>No process listens at the address, or the peer refused the connection.</summary>
    ConnectionRefused,

    /// <summary>The handshake didn't complete in time.</summary>
    HandshakeTimeout,

    /// <summary>The certificate of either side is missing, invalid or not trusted.</summary>
    AuthenticationFailed,

    /// <summary>The two sides have no common application protocol (ALPN).</summary>
    ApplicationProtocolMismatch,

    /// <summary>The peer sent nothing within the idle timeout. It has failed or can't be reached.</summary>
    ConnectionIdle,

    /// <summary>
    /// The peer closed the connection, with <see cref="TransportException.ApplicationErrorCode"/>. Without a code, the connection may also
    /// have broken, as when the network drops its data.
    /// </summary>
    ConnectionAborted,

    /// <summary>The peer reset or stopped the stream, with <see cref="TransportException.ApplicationErrorCode"/>.</summary>
    StreamAborted,

    /// <summary>The peer violated the QUIC protocol, or the framing over TCP.</summary>
    ProtocolViolation,

    /// <summary>This side closed, aborted or disposed the connection, stream or listener.</summary>
    Disposed,
}

/// <summary>A transport operation failed.</summary>
public sealed class TransportException : IOException
{
    /// <summary>Creates the exception.</summary>
    public TransportException(
        TransportError error,
        string message,
        long? applicationErrorCode = null,
        Exception? innerException = null)
        : base(message, innerException)
    {
        Error = error;
        ApplicationErrorCode = applicationErrorCode;
    }

    /// <summary>The reason for the failure.</summary>
    public TransportError Error { get; }

    /// <summary>The peer's error code, if it sent one.</summary>
    public long? ApplicationErrorCode { get; }

    /// <summary>Whether a handshake failed before the server had chosen an application protocol. The server may then be any program.</summary>
    internal bool IsBeforeProtocolChoice { get; init; }

    /// <summary>The status with which a web server has refused a WebSocket; 0 for none.</summary>
    internal int HttpStatus { get; init; }
}
