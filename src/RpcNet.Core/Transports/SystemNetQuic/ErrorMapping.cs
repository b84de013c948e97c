using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>Maps System.Net.Quic's exceptions to <see cref="TransportError"/>.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal static class ErrorMapping
{
    // RFC 9001 section 4.8: the transport error for a TLS alert is 0x0100 + alert.
    private const long CryptoErrors = 0x0100;
    private const long LastCryptoError = 0x01FF;
    private const long NoApplicationProtocol = CryptoErrors + 120;
    private const long NoError = 0x00;
    private const long ConnectionRefused = 0x02;
    private const long InvalidToken = 0x0b;
    private const long ApplicationError = 0x0c;

    // QUIC_STATUS_ALPN_NEG_FAILURE in HResult: Windows, then Linux and macOS.
    private const int AlpnNegotiationFailureWindows = unchecked((int)0x80410007);
    private const int AlpnNegotiationFailurePosix = 92; // ENOPROTOOPT
    private const int AlpnNegotiationFailureMac = 42;

    // WSAEACCES and EACCES in HResult. System.Net.Quic makes no SocketException of them.
    private const int AccessDeniedWindows = unchecked((int)0x8007271D);
    private const int AccessDeniedPosix = 13;

    public static TransportException OfListen(Exception e, IPEndPoint endPoint) => e switch
    {
        SocketException socket => BindErrors.Create("UDP", endPoint, socket),
        QuicException { QuicError: QuicError.AlpnInUse } =>
            new(TransportError.AddressInUse, $"The UDP port {endPoint} is already in use.", innerException: e),
        QuicException { HResult: AccessDeniedWindows or AccessDeniedPosix } =>
            BindErrors.Create("UDP", endPoint, new SocketException((int)SocketError.AccessDenied)),
        _ => new(TransportError.Internal, $"Listening at {endPoint} failed: {e.Message}", innerException: e),
    };

    /// <summary>Maps a failed connect. <paramref name="rejection"/> is the reason why this side rejected the server's certificate.</summary>
    public static TransportException OfConnect(Exception e, IPEndPoint target, string? rejection)
    {
        if (rejection is not null)
        {
            return new(
                TransportError.AuthenticationFailed, $"The certificate of {target} was rejected: {rejection}.", innerException: e);
        }

        var error = e switch
        {
            SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain } =>
                TransportError.HostNotFound,
            SocketException => TransportError.ConnectionRefused,
            QuicException { QuicError: QuicError.ConnectionIdle or QuicError.ConnectionTimeout } => TransportError.HandshakeTimeout,

            // If the peer closes the connection before the handshake is complete, its code isn't sent (RFC 9000 section 10.2.3).
            QuicException { QuicError: QuicError.TransportError, TransportErrorCode: NoError or InvalidToken or ApplicationError } =>
                TransportError.ConnectionRefused,
            _ => Classify(e),
        };
        return new(error, $"Connecting to {target} failed: {e.Message}", CodeOf(e), e);
    }

    public static TransportException OfConnection(Exception e, IPEndPoint peer) =>
        new(Classify(e), $"The connection to {peer} has ended: {e.Message}", CodeOf(e), e);

    public static TransportException OfStream(Exception e, long streamId) =>
        new(Classify(e), $"Stream {streamId} has ended: {e.Message}", CodeOf(e), e);

    private static TransportError Classify(Exception e) => e switch
    {
        ObjectDisposedException => TransportError.Disposed,
        AuthenticationException => IsAlpnMismatch(e) ? TransportError.ApplicationProtocolMismatch : TransportError.AuthenticationFailed,
        QuicException quic => Classify(quic),
        SocketException => TransportError.ConnectionRefused,
        _ => TransportError.Internal,
    };

    private static TransportError Classify(QuicException e) => e.QuicError switch
    {
        QuicError.ConnectionAborted => TransportError.ConnectionAborted,

        // On an established connection: the peer acknowledged nothing.
        QuicError.ConnectionTimeout or QuicError.ConnectionIdle => TransportError.ConnectionIdle,
        QuicError.ConnectionRefused => TransportError.ConnectionRefused,
        QuicError.StreamAborted => TransportError.StreamAborted,
        QuicError.OperationAborted => TransportError.Disposed,
        QuicError.AlpnInUse => TransportError.AddressInUse,
        QuicError.VersionNegotiationError => TransportError.ProtocolViolation,
        QuicError.TransportError => e.TransportErrorCode switch
        {
            NoApplicationProtocol => TransportError.ApplicationProtocolMismatch,
            >= CryptoErrors and <= LastCryptoError => TransportError.AuthenticationFailed,
            ConnectionRefused => TransportError.ConnectionRefused,
            _ => TransportError.ProtocolViolation,
        },
        _ => TransportError.Internal,
    };

    private static long? CodeOf(Exception e) =>
        e is QuicException { QuicError: QuicError.ConnectionAborted or QuicError.StreamAborted } quic ? quic.ApplicationErrorCode : null;

    private static bool IsAlpnMismatch(Exception e) => e.HResult ==
        (OperatingSystem.IsWindows() ? AlpnNegotiationFailureWindows
            : OperatingSystem.IsMacOS() ? AlpnNegotiationFailureMac
            : AlpnNegotiationFailurePosix);
}
