using System.ComponentModel;
using System.Net.Security;
using System.Security.Authentication;

namespace RpcNet.Transports.Tcp;

/// <summary>The versions and cipher suites of TLS that the TCP engine offers and accepts.</summary>
/// <param name="Platform">What the operating system can do.</param>
/// <param name="AllowsTls12">Whether TLS 1.2 is accepted, with ECDHE and AEAD only (RFC 9325 section 4.2).</param>
internal sealed record TlsPolicy(SystemTls Platform, bool AllowsTls12)
{
    public const string Setting = "RpcNet:Transport:AllowTls12";

    // The alerts handshake_failure and protocol_version, and a server's choice of an older version, in the errors of OpenSSL.
    private const int OpenSslReasonMask = 0xFFF;
    private const int OpenSslHandshakeFailure = 1040;
    private const int OpenSslProtocolVersion = 1070;
    private const int OpenSslUnsupportedProtocol = 258;

    // SEC_E_ALGORITHM_MISMATCH, SEC_E_UNSUPPORTED_FUNCTION and SEC_E_ILLEGAL_MESSAGE.
    private const int SchannelAlgorithmMismatch = unchecked((int)0x80090331);
    private const int SchannelUnsupportedFunction = unchecked((int)0x80090302);
    private const int SchannelIllegalMessage = unchecked((int)0x80090326);

    private static readonly TlsCipherSuite[] s_tls13Suites =
        [TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256, TlsCipherSuite.TLS_AES_128_GCM_SHA256];

    private static readonly TlsCipherSuite[] s_tls12Suites =
    [
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    ];

    /// <summary>Why the engine can't run, and the remedy; null if it can.</summary>
    public string? UnsupportedReason => Platform.HasTls13 || AllowsTls12 ? null : $"{Platform.NoTls13Reason}. To use TLS 1.2, set {Setting} to true";

    /// <summary>The versions to offer. A system without TLS 1.3 fails if that version is among them.</summary>
    public SslProtocols Protocols => !AllowsTls12 ? SslProtocols.Tls13 : Platform.HasTls13 ? SslProtocols.Tls12 | SslProtocols.Tls13 : SslProtocols.Tls12;

    /// <summary>Returns the cipher suites to offer; null for those of the system. <see cref="Refuse"/> checks the result in either case.</summary>
    public CipherSuitesPolicy? CreateCipherSuites() => AllowsTls12 && Platform.CanChooseCipherSuites && !OperatingSystem.IsWindows()
        ? new CipherSuitesPolicy(Platform.HasTls13 ? [.. s_tls13Suites, .. s_tls12Suites] : s_tls12Suites)
        : null;

    /// <summary>Returns why the result of a handshake is too weak; null if it's accepted.</summary>
    public string? Refuse(SslProtocols version, TlsCipherSuite suite) =>
        version == SslProtocols.Tls13 || (version == SslProtocols.Tls12 && AllowsTls12 && s_tls12Suites.Contains(suite))
            ? null
            : $"the handshake chose {suite}, but TLS 1.2 is accepted only with ECDHE and AES-GCM or ChaCha20. "
                + "Put such a cipher suite first on both systems (on Windows: Enable-TlsCipherSuite)";

    /// <summary>Returns why a client's handshake failed, and the remedy; null if its versions aren't the cause.</summary>
    /// <remarks>SslClientHelloInfo can't tell: it reports TLS 1.2 for clients with TLS 1.3 too.</remarks>
    public string? ExplainClient(Exception cause) => !AllowsTls12
        && (cause is Win32Exception { NativeErrorCode: SchannelAlgorithmMismatch } || (cause.HResult & OpenSslReasonMask) == OpenSslUnsupportedProtocol)
        ? $"it has only TLS 1.2, as on macOS and Windows 10. To accept such clients, set {Setting} to true"
        : null;

    /// <summary>Returns advice for a handshake that a server ended before it sent a certificate; null if the versions aren't a likely cause.</summary>
    public string? ExplainServer(Exception cause) =>
        !Platform.HasTls13 ? $"This system has only TLS 1.2. A server with TLS 1.3 accepts that only if its {Setting} is true."
        : !AllowsTls12 && IsVersionMismatch(cause) ? $"If the server has only TLS 1.2, as on macOS and Windows 10, set {Setting} to true here."
        : null;

    // Windows closes the connection without an alert, which SslStream reports as an IOException.
    private static bool IsVersionMismatch(Exception e) =>
        e is IOException or Win32Exception { NativeErrorCode: SchannelAlgorithmMismatch or SchannelUnsupportedFunction or SchannelIllegalMessage }
        || (e.HResult & OpenSslReasonMask) is OpenSslHandshakeFailure or OpenSslProtocolVersion or OpenSslUnsupportedProtocol;
}
