using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Tls;

/// <summary>
/// The GnuTLS session of one connection. It must be freed after the connection in libngtcp2, since the crypto library finds the connection
/// through it. I/O thread only.
/// </summary>
internal sealed unsafe class GnuTlsSession
{
    // Enough for a ticket with a long chain of certificates. Larger tickets are not used.
    private const int MaxTicket = 32 << 10;

    private readonly Reference* _reference;
    private readonly TlsServerOptions? _server;
    private readonly TicketKeys? _ticketKeys;
    private readonly Action<byte[]>? _ticketReceived;
    private TlsCredentials? _credentials;
    private bool _referenced;
    private nint _session;

    // The crypto library reads the head only.
    private struct Reference
    {
        public NgCryptoConnRef Head;
        public nint Owner;
    }

    private GnuTlsSession(uint flags, TlsServerOptions? server, TicketKeys? ticketKeys, Action<byte[]>? ticketReceived)
    {
        _server = server;
        _ticketKeys = ticketKeys;
        _ticketReceived = ticketReceived;
        flags |= ticketKeys is null && ticketReceived is null ? GnuTls.FlagNoTickets : 0;
        nint session;
        TlsCredentials.Check(GnuTls.Init(&session, flags | GnuTls.FlagNoEndOfEarlyData), "start a session");
        _session = session;
        _reference = (Reference*)NativeMemory.AllocZeroed((nuint)sizeof(Reference));
        _reference->Head.GetConn = &GetConnection;
        _reference->Owner = GCHandle.ToIntPtr(GCHandle.Alloc(this));
        GnuTls.SessionSetPointer(session, (nint)_reference);
    }

    public nint Handle => _session;

    /// <summary>Why the server refused the handshake before a certificate was validated, for its log; null if it didn't.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Whether the handshake resumed an earlier session.</summary>
    public bool IsResumed => GnuTls.SessionIsResumed(_session) != 0;

    /// <param name="options">The listener's options.</param>
    /// <param name="ticketKeys">The keys of session tickets; null turns resumption off.</param>
    public static GnuTlsSession CreateServer(TransportListenerOptions options, TicketKeys? ticketKeys)
    {
        // SendTicket sends one when the client is accepted.
        var result = new GnuTlsSession(GnuTls.FlagServer | GnuTls.FlagNoAutoSendTicket, options.Tls, ticketKeys, ticketReceived: null);
        try
        {
            result.Configure(options.ApplicationProtocols, GnuTls.AlpnMandatory);
            GnuTls.CertificateServerSetRequest(result._session, options.Tls.ClientCertificates switch
            {
                ClientCertificateMode.None => 0,
                ClientCertificateMode.Requested => 1,
                _ => 2,
            });
            GnuTls.SetPostClientHello(result._session, &OnClientHello);
            TlsCredentials.Check(NgCrypto.ConfigureServerSession(result._session), "configure the session");
            return result;
        }
        catch
        {
            result.Free();
            throw;
        }
    }

    /// <param name="options">The connection's options.</param>
    /// <param name="targetHost">The server's name for SNI.</param>
    /// <param name="identity">The client's certificate, or null.</param>
    /// <param name="ticket">An earlier session to resume, or null.</param>
    /// <param name="ticketReceived">Receives each ticket of the server, on the I/O thread; null ignores tickets.</param>
    public static GnuTlsSession CreateClient(
        TransportConnectOptions options, string targetHost, TlsIdentity? identity, byte[]? ticket, Action<byte[]>? ticketReceived)
    {
        const uint flags = GnuTls.FlagClient | GnuTls.FlagForceClientCertificate | GnuTls.FlagKeyShareTop;
        var result = new GnuTlsSession(flags, server: null, ticketKeys: null, ticketReceived);
        try
        {
            result.Configure(options.ApplicationProtocols, GnuTls.AlpnMandatory);
            result.SetCredentials(identity is null ? TlsCredentials.Anonymous : TlsCredentials.For(identity));
            if (!IPAddress.TryParse(targetHost, out _))
            {
                var name = Encoding.ASCII.GetBytes(targetHost.TrimEnd('.'));
                fixed (byte* text = name)
                {
                    TlsCredentials.Check(
                        GnuTls.ServerNameSet(result._session, GnuTls.NameDns, text, (nuint)name.Length), "set the server's name");
                }
            }

            TlsCredentials.Check(NgCrypto.ConfigureClientSession(result._session), "configure the session");
            result.PrepareResumption(ticket);
            return result;
        }
        catch
        {
            result.Free();
            throw;
        }
    }

    /// <summary>Connects the session with its connection in libngtcp2.</summary>
    public void Attach(nint connection)
    {
        _reference->Head.UserData = connection;
        NgApi.SetTlsHandle(connection, _session);
    }

    /// <summary>Sends the client a session ticket. Does nothing if tickets are turned off.</summary>
    /// <returns>0, or the error of GnuTLS.</returns>
    public int SendTicket() => _ticketKeys is null ? 0 : GnuTls.SessionTicketSend(_session, 1, 0);

    public SslApplicationProtocol ApplicationProtocol()
    {
        GnuTlsDatum datum;
        return GnuTls.AlpnGetSelected(_session, &datum) == 0
            ? new SslApplicationProtocol(new ReadOnlySpan<byte>(datum.Data, (int)datum.Size).ToArray())
            : default;
    }

    /// <summary>The peer's certificates in DER, its own first; empty if it sent none.</summary>
    public byte[][] PeerCertificates()
    {
        uint count;
        var list = GnuTls.CertificateGetPeers(_session, &count);
        if (list is null || count == 0)
        {
            return [];
        }

        var result = new byte[count][];
        for (var i = 0; i < result.Length; i++)
        {
            result[i] = new ReadOnlySpan<byte>(list[i].Data, (int)list[i].Size).ToArray();
        }

        return result;
    }

    public void Free()
    {
        if (_session == 0)
        {
            return;
        }

        GnuTls.Deinit(_session);
        _session = 0;
        GCHandle.FromIntPtr(_reference->Owner).Free();
        NativeMemory.Free(_reference);
        if (_referenced)
        {
            _credentials!.DangerousRelease();
        }
    }

    private void Configure(IReadOnlyList<SslApplicationProtocol> protocols, uint flags)
    {
        TlsCredentials.Check(GnuTls.PrioritySet(_session, TlsCredentials.Priority), "set the priorities");
        Span<byte> bytes = stackalloc byte[protocols.Sum(static p => p.Protocol.Length)];
        var list = stackalloc GnuTlsDatum[protocols.Count];
        fixed (byte* start = bytes)
        {
            var offset = 0;
            for (var i = 0; i < protocols.Count; i++)
            {
                var protocol = protocols[i].Protocol.Span;
                protocol.CopyTo(bytes[offset..]);
                list[i] = new GnuTlsDatum { Data = start + offset, Size = (uint)protocol.Length };
                offset += protocol.Length;
            }

            TlsCredentials.Check(GnuTls.AlpnSetProtocols(_session, list, (uint)protocols.Count, flags), "set the ALPNs");
        }
    }

    private void SetCredentials(TlsCredentials credentials)
    {
        credentials.DangerousAddRef(ref _referenced);
        _credentials = credentials;
        TlsCredentials.Check(
            GnuTls.CredentialsSet(_session, GnuTls.CredentialsCertificate, credentials.DangerousGetHandle()), "set the credentials");
    }

    private int SelectIdentity()
    {
        var identity = _server!.SelectIdentity(ServerName());
        if (identity is null)
        {
            Refusal = $"The server has no certificate for the name '{ServerName()}'.";
            return GnuTls.ErrorUnrecognizedName;
        }

        SetCredentials(TlsCredentials.For(identity));
        return _ticketKeys is null ? 0 : EnableTickets(identity);
    }

    private void PrepareResumption(byte[]? ticket)
    {
        if (_ticketReceived is not null)
        {
            GnuTls.SetHandshakeHook(_session, GnuTls.HandshakeNewSessionTicket, GnuTls.HookPost, &OnTicket);
        }

        fixed (byte* data = ticket)
        {
            if (data is not null)
            {
                // If GnuTLS can't read the ticket, a full handshake follows.
                _ = GnuTls.SessionSetData(_session, data, (nuint)ticket!.Length);
            }
        }
    }

    // Called between the two passes in which GnuTLS reads the client's extensions. It reads the ticket in the second.
    private int EnableTickets(TlsIdentity identity)
    {
        Span<byte> key = stackalloc byte[GnuTls.TicketKeyLength];
        _ticketKeys!.Derive(identity, _server!.ClientCertificates, key);
        fixed (byte* data = key)
        {
            var datum = new GnuTlsDatum { Data = data, Size = (uint)key.Length };
            var result = GnuTls.SessionTicketEnableServer(_session, &datum);
            CryptographicOperations.ZeroMemory(key);
            return result;
        }
    }

    private void TakeTicket()
    {
        var data = stackalloc byte[MaxTicket];
        nuint length = MaxTicket;
        if (GnuTls.SessionGetData(_session, data, &length) == 0)
        {
            _ticketReceived!(new ReadOnlySpan<byte>(data, (int)length).ToArray());
        }
    }

    private string? ServerName()
    {
        var name = stackalloc byte[256];
        nuint length = 256;
        uint type;
        return GnuTls.ServerNameGet(_session, name, &length, &type, 0) == 0 && type == GnuTls.NameDns
            ? ServerNames.FromClient(UnderscoreNames.Unescape(Encoding.ASCII.GetString(name, (int)length).TrimEnd('\0')))
            : null;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static nint GetConnection(NgCryptoConnRef* reference) => reference->UserData;

    private static GnuTlsSession Of(nint session) =>
        (GnuTlsSession)GCHandle.FromIntPtr(((Reference*)GnuTls.SessionGetPointer(session))->Owner).Target!;

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnTicket(nint session, uint type, uint when, uint incoming, GnuTlsDatum* message)
    {
        try
        {
            // GnuTLS has read the ticket and can export the session.
            Of(session).TakeTicket();
            return 0;
        }
#pragma warning disable CA1031 // No exception may pass through native frames.
        catch (Exception)
#pragma warning restore CA1031
        {
            return GnuTls.ErrorInternal;
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnClientHello(nint session)
    {
        GnuTlsSession? owner = null;
        try
        {
            owner = Of(session);
            // After a HelloRetryRequest there is a second hello. The identity is selected by then.
            return owner._credentials is null ? owner.SelectIdentity() : 0;
        }
#pragma warning disable CA1031 // No exception may pass through native frames.
        catch (Exception e)
#pragma warning restore CA1031
        {
            if (owner is not null)
            {
                owner.Refusal = $"The server's certificate can't be used: {e.Message}";
            }

            return GnuTls.ErrorInternal;
        }
    }
}
