using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal;

/// <summary>Creates the exceptions for native errors and for what the peer closed a connection with.</summary>
internal static class Failures
{
    public const string HandshakeTooLarge = "The peer's TLS messages are too large.";

    public static TransportException Disposed(string what) => new(TransportError.Disposed, $"{what} was closed on this side.");

    public static TransportException StreamAborted(string what, long code) =>
        new(TransportError.StreamAborted, $"{what} with code {code}.", code);

    public static TransportException NoViablePath(bool byPeer) => new(
        TransportError.ConnectionAborted,
        $"{(byPeer ? "The peer's" : "This side's")} data isn't acknowledged, although small packets arrive. "
        + $"The network may drop UDP packets of {NgApi.MinInitialDatagram} bytes, which QUIC needs.");

    public static TransportException FromLibrary(int error, bool established) => error switch
    {
        NgError.IdleClose when established =>
            new(TransportError.ConnectionIdle, "The peer sent nothing within the idle timeout."),
        NgError.IdleClose or NgError.HandshakeTimeout =>
            new(TransportError.HandshakeTimeout, "The peer did not complete the handshake in time."),
        NgError.RecvVersionNegotiation =>
            new(TransportError.ProtocolViolation, "The peer and this side support no common version of QUIC."),
        NgError.CryptoBufferExceeded => new(TransportError.ProtocolViolation, HandshakeTooLarge),
        NgError.CallbackFailure => new(TransportError.Internal, "A callback of the engine failed."),
        _ => new(TransportError.ProtocolViolation, $"The QUIC connection failed: {NgError.Text(error)}."),
    };

    public static TransportException FromAlert(byte alert, bool byPeer)
    {
        var who = byPeer ? "The peer refused the handshake" : "The handshake failed";
        return alert switch
        {
            QuicError.AlertNoApplicationProtocol =>
                new(TransportError.ApplicationProtocolMismatch, "The peer and this side support no common application protocol (ALPN)."),
            QuicError.AlertCertificateRequired =>
                new(TransportError.AuthenticationFailed, $"{who}: a client certificate is required (TLS alert {alert})."),
            QuicError.AlertUnrecognizedName =>
                new(TransportError.AuthenticationFailed, $"{who}: the server has no certificate for this name (TLS alert {alert})."),
            >= 42 and <= 46 or QuicError.AlertUnknownCa or QuicError.AlertAccessDenied or 113 or 114 =>
                new(TransportError.AuthenticationFailed, $"{who}: a certificate was not accepted (TLS alert {alert})."),
            QuicError.AlertHandshakeFailure or 51 =>
                new(TransportError.AuthenticationFailed, $"{who} (TLS alert {alert})."),
            _ => new(TransportError.ProtocolViolation, $"{who} (TLS alert {alert})."),
        };
    }

    /// <summary>The meaning of the peer's CONNECTION_CLOSE or stateless reset.</summary>
    public static unsafe TransportException FromPeerClose(NgConnectionCloseError* error, bool statelessReset, bool established)
    {
        if (statelessReset)
        {
            return !established
                ? new TransportException(TransportError.ConnectionRefused, "The peer no longer knows the handshake (stateless reset).")
                : new TransportException(
                    TransportError.ConnectionAborted, "The peer no longer knows the connection (stateless reset): it was restarted or has closed the connection.");
        }

        var code = error->ErrorCode;
        if (error->Type == 1)
        {
            return new TransportException(
                TransportError.ConnectionAborted, $"The peer closed the connection with code {code}.", (long)code);
        }

        return code switch
        {
            QuicError.ConnectionRefused =>
                new TransportException(TransportError.ConnectionRefused, "The peer refused the connection."),
            QuicError.InvalidToken when !established =>
                new TransportException(TransportError.ConnectionRefused, "The peer did not accept the token for this side's address."),
            // Before the handshake is complete, an application's close is sent without its code (RFC 9000 section 10.2.3).
            QuicError.ApplicationError or QuicError.NoError => established
                ? new TransportException(TransportError.ConnectionAborted, "The peer closed the connection.")
                : new TransportException(TransportError.ConnectionRefused, "The peer closed the connection during the handshake."),
            QuicError.NoViablePath when established => NoViablePath(byPeer: true),
            >= QuicError.CryptoFirst and <= QuicError.CryptoLast => FromAlert((byte)(code & 0xff), byPeer: true),
            _ => new TransportException(
                TransportError.ProtocolViolation, $"The peer closed the connection with the QUIC transport error 0x{code:x}."),
        };
    }
}
