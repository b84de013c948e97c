using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;
using RpcNet.Transports.Ngtcp2.Internal.Tls;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>Creates connections: of a client, and of a listener for a client's first packet. I/O thread only.</summary>
internal static unsafe class ConnectionFactory
{
    // A path that is being validated needs a connection ID beside the one in use and the one to fall back on. The protocol's two IDs would
    // end the connection when the peer moves several times in quick succession.
    private const ulong ConnectionIdLimit = 7;

    // How many packets are acknowledged at once instead of with the next data. With libngtcp2's default of two, every other answer of
    // a call is acknowledged by a packet of its own, which wakes the peer for nothing.
    private const uint AckThreshold = 10;

    // From 1.15 on, libngtcp2 closes a connection after too many "glitches": frames that have no effect, such as credit for a finished
    // stream or data that was sent twice. An honest peer can cause one with every stream and every packet, so the limit is above those rates.
    private const ulong GlitchesPerSecond = 1_000_000;

    /// <summary>Starts a client's handshake.</summary>
    public static Connection Connect(
        EndpointLoop loop, UdpSocket socket, ConnectionOwner owner, ResumptionCache cache, TransportConnectOptions options,
        in SockAddr remote, string targetHost)
    {
        loop.AssertOwned();
        var connection = new Connection(loop, socket, owner, options, in socket.Local, in remote, targetHost);
        NgCid dcid, scid;
        ConnectionIds.Fill(&dcid, ConnectionIds.Length);
        ConnectionIds.Fill(&scid, ConnectionIds.Length);
        var identity = options.Tls.SelectIdentity?.Invoke();
        var key = ResumptionKey.For(options, connection.RemoteEndPoint, targetHost, identity);
        var (ticket, token) = cache.Take(key);
        var session = GnuTlsSession.CreateClient(options, targetHost, identity, ticket, cache.IsEnabled ? TicketReceived : null);
        connection.Handshake.WantsTicket = cache.IsEnabled;
        connection.Handshake.TokenReceived = cache.IsEnabled ? received => cache.AddToken(key, received) : null;
        void TicketReceived(byte[] received)
        {
            cache.AddTicket(key, received);
            connection.Handshake.WantsTicket = false;
        }

        var settings = Settings(connection);
        var parameters = TransportParams(connection);
        fixed (byte* data = token)
        {
            settings.Token = data;
            settings.TokenLen = (nuint)(token?.Length ?? 0);
            settings.TokenType = NgApi.TokenTypeNewToken;
            connection.Start(session, &dcid, &scid, NgApi.ProtocolVersion1, &settings, &parameters);
        }

        loop.ScheduleWrite(connection);
        return connection;
    }

    /// <summary>Creates a listener's connection. The caller then passes the client's packet to <see cref="Connection.Receive"/>.</summary>
    /// <param name="loop">The loop of the packet.</param>
    /// <param name="owner">The listener.</param>
    /// <param name="ticketKeys">What session tickets are encrypted with; null issues none.</param>
    /// <param name="options">The listener's options.</param>
    /// <param name="local">The address that the packet was sent to.</param>
    /// <param name="remote">The client's address.</param>
    /// <param name="header">The packet's header.</param>
    /// <param name="proof">How the client has proved its address.</param>
    /// <param name="originalDcid">The connection ID that the client chose before a Retry.</param>
    public static Connection Accept(
        EndpointLoop loop, ConnectionOwner owner, TicketKeys? ticketKeys, TransportListenerOptions options,
        in SockAddr local, in SockAddr remote, NgPacketHeader* header, AddressProof proof, NgCid* originalDcid)
    {
        loop.AssertOwned();
        var connection = new Connection(loop, socket: null, owner, options, in local, in remote, targetHost: null) { Proof = proof };
        NgCid scid;
        owner.NewId(&scid, connection);
        var session = GnuTlsSession.CreateServer(options, ticketKeys);
        var settings = Settings(connection);
        var parameters = TransportParams(connection);
        parameters.OriginalDcidPresent = 1;
        parameters.OriginalDcid = header->Dcid;
        if (proof == AddressProof.Retry)
        {
            parameters.OriginalDcid = *originalDcid;
            parameters.RetryScid = header->Dcid;
            parameters.RetryScidPresent = 1;
        }

        if (proof != AddressProof.None)
        {
            settings.Token = header->Token;
            settings.TokenLen = header->TokenLen;
            settings.TokenType = proof == AddressProof.Retry ? NgApi.TokenTypeRetry : NgApi.TokenTypeNewToken;
        }

        parameters.StatelessResetTokenPresent = 1;
        connection.LocalIds.WriteResetToken(&scid, parameters.StatelessResetToken);
        connection.Start(session, &header->Scid, &scid, header->Version, &settings, &parameters);
        try
        {
            connection.LocalIds.Add(CidKey.From(&scid));
            connection.LocalIds.Add(CidKey.From(&header->Dcid));
            return connection;
        }
        catch (OutOfMemoryException)
        {
            connection.Free();
            throw;
        }
    }

    private static NgSettings Settings(Connection connection)
    {
        NgSettings settings;
        NgApi.SettingsDefault(NgApi.SettingsVersion, &settings);
        settings.InitialTs = connection.Native.Clock.Now;
        settings.CcAlgo = connection.Loop.Options.NativeCongestionControl;
        settings.MaxTxUdpPayloadSize = (nuint)connection.MaxPayload;
        settings.PmtudProbes = PathMtu.Probes(connection.MaxPayload, out var probes);
        settings.PmtudProbesLen = (nuint)probes;
        settings.HandshakeTimeout = connection.Options.HandshakeTimeout.ToNanoseconds();
        settings.AckThresh = AckThreshold;
        settings.GlitchRatelimBurst = GlitchesPerSecond;
        settings.GlitchRatelimRate = GlitchesPerSecond;

        // libngtcp2 doesn't grow the windows by itself: FlowControl extends them as the application reads.
        settings.MaxWindow = 0;
        settings.MaxStreamWindow = 0;
        return settings;
    }

    private static NgTransportParams TransportParams(Connection connection)
    {
        var options = connection.Options;
        NgTransportParams parameters;
        NgApi.TransportParamsDefault(NgApi.TransportParamsVersion, &parameters);
        parameters.InitialMaxStreamDataBidiLocal = (ulong)connection.FlowControl.Budget.Share;
        parameters.InitialMaxStreamDataBidiRemote = (ulong)connection.FlowControl.Budget.Share;
        parameters.InitialMaxStreamDataUni = (ulong)options.StreamReceiveWindow;
        parameters.InitialMaxData = (ulong)options.ConnectionReceiveWindow;
        parameters.InitialMaxStreamsBidi = (ulong)options.MaxInboundBidirectionalStreams;
        parameters.InitialMaxStreamsUni = (ulong)options.MaxInboundUnidirectionalStreams;
        parameters.ActiveConnectionIdLimit = ConnectionIdLimit;
        parameters.MaxIdleTimeout = options.DefersIdleTimeout || options.IdleTimeout == Timeout.InfiniteTimeSpan ? 0 : options.IdleTimeout.ToNanoseconds();
        return parameters;
    }
}
