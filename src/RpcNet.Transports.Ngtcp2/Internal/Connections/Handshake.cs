using System.Net.Security;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;
using RpcNet.Transports.Ngtcp2.Internal.Tls;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The TLS handshake of a connection: its session, the validation of the peer's certificate, and what the client may resume with later.
/// Owned by <see cref="Connection"/>; I/O thread only. The validation itself runs on the thread pool.
/// </summary>
internal sealed unsafe class Handshake
{
    // GnuTLS buffers a message of any size, before the peer has proved who it is. libngtcp2 has limits from 1.23 on, and
    // these follow them. A hello's is lower than the library's 16 KiB, beyond which it only drops the packets.
    private const ulong MaxHelloBytes = 14 << 10;
    private const ulong MaxHandshakeBytes = 64 << 10;
    private const ulong MaxLaterBytes = 256 << 10;

    // A ticket contains the client's certificates, and must fit into the client's next hello.
    private const int MaxResumableChainBytes = 10 << 10;

    private readonly Connection _connection;
    private readonly ConnectionOwner _owner;
    private readonly string? _targetHost;
    private GnuTlsSession? _session;
    private string? _sizeRefusal;
    private int _chainBytes;

    /// <param name="connection">The connection.</param>
    /// <param name="owner">Where the connection belongs.</param>
    /// <param name="targetHost">The name that a client expects in the server's certificate; null at a server.</param>
    public Handshake(Connection connection, ConnectionOwner owner, string? targetHost)
    {
        _connection = connection;
        _owner = owner;
        _targetHost = targetHost;
        var limit = connection.Options.HandshakeTimeout.ToNanoseconds();
        Deadline = limit < ulong.MaxValue - connection.Loop.Now ? connection.Loop.Now + limit : ulong.MaxValue;
    }

    /// <summary>When the validation of the peer's certificate must have ended.</summary>
    public ulong Deadline { get; }

    /// <summary>Whether TLS has finished. The peer's certificate isn't validated yet.</summary>
    public bool IsCompleted { get; set; }

    /// <summary>Whether this side accepts the peer's certificate, or its absence.</summary>
    public bool IsPeerAccepted { get; private set; }

    /// <summary>Whether the peer has confirmed the handshake (RFC 9001 section 4.1.2): it accepts this side too.</summary>
    public bool IsConfirmed { get; set; }

    /// <summary>Whether the peer sent no QUIC transport parameters.</summary>
    public bool LacksParameters { get; set; }

    /// <summary>Whether a client still waits for a session ticket.</summary>
    public bool WantsTicket { get; set; }

    /// <summary>Takes the address tokens that the server sends; null ignores them.</summary>
    public Action<byte[]>? TokenReceived { get; set; }

    /// <summary>The negotiated ALPN, once the handshake is completed.</summary>
    public SslApplicationProtocol ApplicationProtocol { get; private set; }

    /// <summary>Whether the handshake resumed an earlier session.</summary>
    public bool IsResumed { get; private set; }

    /// <summary>Whether the TLS session still exists.</summary>
    public bool HasSession => _session is { Handle: not 0 };

    /// <summary>Why this side refused the handshake before there was a certificate to validate; null when it didn't.</summary>
    public string? Refusal => _sizeRefusal ?? _session?.Refusal;

    /// <summary>Checks how much TLS data the peer has sent at one of libngtcp2's encryption levels.</summary>
    /// <returns>False if the connection must end.</returns>
    public bool CheckSize(uint level, ulong bytes)
    {
        const uint InitialLevel = 0, HandshakeLevel = 1;
        var limit = level switch
        {
            InitialLevel => MaxHelloBytes,
            HandshakeLevel => MaxHandshakeBytes,
            _ => MaxLaterBytes,
        };
        if (bytes <= limit)
        {
            return true;
        }

        _sizeRefusal = Failures.HandshakeTooLarge;
        return false;
    }

    /// <summary>Takes the session over, and frees it once it isn't needed any more.</summary>
    public void Use(GnuTlsSession session) => _session = session;

    /// <summary>Validates the peer's certificate and passes the result to <see cref="Connection.OnPeerValidated"/>.</summary>
    public void ValidatePeer()
    {
        ApplicationProtocol = _session!.ApplicationProtocol();
        IsResumed = _session.IsResumed;
        var chain = _session.PeerCertificates();
        _chainBytes = chain.Sum(static certificate => certificate.Length);
        if (chain.Length == 0)
        {
            // A resumed session may have begun under another rule.
            var optional = _connection.Options is TransportListenerOptions { Tls.ClientCertificates: not ClientCertificateMode.Required };
            _connection.OnPeerValidated(null, optional ? null : "the client sent none", QuicError.AlertCertificateRequired);
            return;
        }

        // libngtcp2's timers would expire again and again while nothing may be sent. Its handshake timeout ends with TLS, so the validator
        // gets what is left of it.
        _connection.Loop.SetTimer(_connection, Deadline);
        ThreadPool.UnsafeQueueUserWorkItem(
            static state =>
            {
                var (connection, chain, targetHost) = state;
                var rejection = CertificateValidation.Validate(connection, chain, targetHost);
                connection.Loop.Post(() => connection.OnPeerValidated(chain, rejection, QuicError.AlertBadCertificate));
            },
            (_connection, chain, _targetHost), preferLocal: false);
    }

    /// <summary>The peer is accepted. A server lets the client resume later and frees the session.</summary>
    public void AcceptPeer()
    {
        IsPeerAccepted = true;
        if (_connection.IsServer)
        {
            OfferResumption();
            FreeSession();
        }
    }

    /// <summary>Frees a client's session once nothing more is expected of it. Must not be called from a callback.</summary>
    public void FreeSessionIfDone()
    {
        if (_session is not null && IsConfirmed && IsPeerAccepted && !WantsTicket && !_connection.IsServer)
        {
            FreeSession();
        }
    }

    /// <summary>Frees the session with the connection, after libngtcp2 has deleted it.</summary>
    public void Free() => _session?.Free();

    // Packets are protected without the session.
    private void FreeSession()
    {
        if (_session is { Handle: not 0 } session)
        {
            NgApi.SetTlsHandle(_connection.Native.Handle, 0);
            session.Free();
            _session = null;
        }
    }

    // A session ticket for TLS and a token for the client's address.
    private void OfferResumption()
    {
        var result = _chainBytes > MaxResumableChainBytes ? 0 : _session!.SendTicket();
        if (result < 0)
        {
            Ngtcp2Log.TicketFailed(_connection.Loop.Logger, _connection.RemoteEndPoint, GnuTls.Text(result));
        }

        var token = stackalloc byte[NgCrypto.MaxRegularToken];
        var length = _owner.WriteAddressToken(token, in _connection.Path.Remote);
        if (length > 0)
        {
            _ = NgApi.SubmitNewToken(_connection.Native.Handle, token, (nuint)length);
        }
    }
}
