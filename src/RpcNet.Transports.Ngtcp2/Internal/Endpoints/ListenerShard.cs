using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Endpoints;

/// <summary>
/// The part of a listener on one I/O thread. It finds the connection of each packet, and answers the packets that have none.
/// </summary>
internal sealed unsafe class ListenerShard(EndpointLoop loop, ListenerPort port)
{
    // How long a client may take to answer a Retry.
    private const ulong RetryTokenLifetime = 10_000_000_000;

    // The smallest packet that is answered with a stateless reset, which must be smaller than the packet (RFC 9000 section 10.3).
    private const int MinResettable = 42;

    private readonly Dictionary<CidKey, Connection> _routes = [];

    public EndpointLoop Loop => loop;

    public void AddRoute(CidKey id, Connection connection) => _routes[id] = connection;

    public void RemoveRoute(CidKey id) => _routes.Remove(id);

    /// <summary>Creates a connection ID whose packets reach this shard.</summary>
    public void NewId(NgCid* id)
    {
        ConnectionIds.Fill(id, ConnectionIds.Length);
        id->Data[0] = PacketSteering.Mark(id->Data[0], loop.Index, port.Shards.Length);
    }

    public void OnPacket(in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length)
    {
        // A short header, as in nearly all packets. The connection ID has the length that this side chose.
        if (length > ConnectionIds.Length && (data[0] & 0x80) == 0)
        {
            if (_routes.TryGetValue(CidKey.FromShortHeader(data), out var known))
            {
                known.Receive(in local, in remote, ecn, data, length);
            }
            else
            {
                SendStatelessReset(in local, in remote, data, length);
            }

            return;
        }

        NgVersionCid header;
        var result = NgApi.DecodeVersionCid(&header, data, (nuint)length, ConnectionIds.Length);
        if (result == NgError.VersionNegotiation)
        {
            SendVersionNegotiation(in local, in remote, &header, length);
            return;
        }

        if (result != 0 || header.DcidLen > NgCid.MaxLength)
        {
            return;
        }

        if (_routes.TryGetValue(CidKey.From(new ReadOnlySpan<byte>(header.Dcid, (int)header.DcidLen)), out var connection))
        {
            connection.Receive(in local, in remote, ecn, data, length);
            return;
        }

        OnInitial(in local, in remote, ecn, data, length);
    }

    private void OnInitial(in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length)
    {
        NgPacketHeader header;
        if (port.Listener is not { } listener || NgApi.Accept(&header, data, (nuint)length) != 0)
        {
            return;
        }

        NgCid originalDcid;
        var proof = AddressProof.None;
        if (header.TokenLen > 0 && header.Token[0] == NgCrypto.TokenMagicRetry2)
        {
            if (!VerifyRetryToken(listener, &header, in remote, &originalDcid))
            {
                Refuse(in local, in remote, &header, QuicError.InvalidToken);
                return;
            }

            proof = AddressProof.Retry;
        }
        else if (header.TokenLen > 0 && VerifyRegularToken(listener, &header, in remote))
        {
            proof = AddressProof.EarlierConnection;
        }

        if (proof == AddressProof.None && listener.Handshakes.NeedsRetry())
        {
            SendRetry(listener, in local, in remote, &header);
            return;
        }

        if (listener.Handshakes.IsFull)
        {
            return;
        }

        if (listener.Accepted.Count >= listener.Options.Backlog)
        {
            Refuse(in local, in remote, &header, QuicError.ConnectionRefused);
            return;
        }

        var client = proof == AddressProof.None ? null : remote.ToEndPoint().Address;
        if (!listener.Handshakes.TryBegin(client))
        {
            return;
        }

        Connection? connection = null;
        try
        {
            connection = ConnectionFactory.Accept(
                loop, listener, listener.TicketKeys, listener.Options, in local, in remote, &header, proof, &originalDcid);
            connection.ProvenAddress = client;
            connection.Receive(in local, in remote, ecn, data, length);
        }
        catch (Exception e) when (e is TransportException or OutOfMemoryException)
        {
            connection?.Free();
            listener.Handshakes.End(client);
            Ngtcp2Log.AcceptFailed(listener.Logger, remote.ToEndPoint(), e);
        }
    }

    // An invalid or expired token is not an error: the client is treated as if it had sent none (RFC 9000 section 8.1.3).
    private bool VerifyRegularToken(Listener listener, NgPacketHeader* header, in SockAddr remote)
    {
        if (header->Token[0] != NgCrypto.TokenMagicRegular || listener.Engine.AddressTokenLifetime == TimeSpan.Zero)
        {
            return false;
        }

        fixed (byte* secret = listener.ResetKey)
        fixed (SockAddr* address = &remote)
        {
            return NgCrypto.VerifyRegularToken(
                header->Token, header->TokenLen, secret, (nuint)listener.ResetKey.Length, (byte*)address, address->Length,
                (ulong)listener.Engine.AddressTokenLifetime.Ticks * 100, Loop.Clock.ReadWallClock()) == 0;
        }
    }

    private bool VerifyRetryToken(Listener listener, NgPacketHeader* header, in SockAddr remote, NgCid* originalDcid)
    {
        fixed (byte* secret = listener.ResetKey)
        fixed (SockAddr* address = &remote)
        {
            return NgCrypto.VerifyRetryToken(
                originalDcid, header->Token, header->TokenLen, secret, (nuint)listener.ResetKey.Length, header->Version, (byte*)address,
                address->Length, &header->Dcid, RetryTokenLifetime, Loop.Clock.ReadWallClock()) == 0;
        }
    }

    private void SendRetry(Listener listener, in SockAddr local, in SockAddr remote, NgPacketHeader* header)
    {
        NgCid scid;
        ConnectionIds.Fill(&scid, ConnectionIds.Length);
        var token = stackalloc byte[NgCrypto.MaxRetryToken];
        nint tokenLength;
        fixed (byte* secret = listener.ResetKey)
        fixed (SockAddr* address = &remote)
        {
            tokenLength = NgCrypto.GenerateRetryToken(
                token, secret, (nuint)listener.ResetKey.Length, header->Version, (byte*)address, address->Length, &scid, &header->Dcid,
                Loop.Clock.ReadWallClock());
        }

        if (tokenLength > 0)
        {
            Answer(in local, in remote, NgCrypto.WriteRetry(
                Loop.SendBuffer, NgApi.MinInitialDatagram, header->Version, &header->Scid, &scid, &header->Dcid, token,
                (nuint)tokenLength));
        }
    }

    private void Refuse(in SockAddr local, in SockAddr remote, NgPacketHeader* header, ulong code) =>
        Answer(in local, in remote, NgCrypto.WriteConnectionClose(
            Loop.SendBuffer, NgApi.MinInitialDatagram, header->Version, &header->Scid, &header->Dcid, code, null, 0));

    private void SendVersionNegotiation(in SockAddr local, in SockAddr remote, NgVersionCid* header, int length)
    {
        if (length < NgApi.MinInitialDatagram || !MayAnswer())
        {
            return;
        }

        byte random;
        _ = GnuTls.Random(GnuTls.RandomNonce, &random, 1);
        // A reserved version first (RFC 9000 section 15), so that clients keep ignoring unknown versions.
        var versions = stackalloc uint[] { 0x1a2a3a4au, NgApi.ProtocolVersion1 };
        Answer(in local, in remote, NgApi.WriteVersionNegotiation(
            Loop.SendBuffer, NgApi.MinInitialDatagram, random, header->Scid, header->ScidLen, header->Dcid, header->DcidLen,
            versions, 2));
    }

    private void SendStatelessReset(in SockAddr local, in SockAddr remote, byte* data, int length)
    {
        if (port.Listener is not { } listener || length < MinResettable || !MayAnswer())
        {
            return;
        }

        NgCid id;
        id.DataLen = ConnectionIds.Length;
        new ReadOnlySpan<byte>(data + 1, ConnectionIds.Length).CopyTo(new Span<byte>(id.Data, ConnectionIds.Length));
        var token = stackalloc byte[16];
        fixed (byte* secret = listener.ResetKey)
        {
            if (NgCrypto.GenerateStatelessResetToken(token, secret, (nuint)listener.ResetKey.Length, &id) != 0)
            {
                return;
            }
        }

        // Smaller than the packet, so that two sides without state don't answer each other forever.
        var size = Math.Min(length - 1, 64);
        var random = stackalloc byte[64];
        _ = GnuTls.Random(GnuTls.RandomNonce, random, (nuint)(size - 16));
        Answer(in local, in remote, NgApi.WriteStatelessReset(Loop.SendBuffer, (nuint)size, token, random, (nuint)(size - 16)));
    }

    private bool MayAnswer() => port.Listener?.Handshakes.MayAnswer() ?? false;

    private void Answer(in SockAddr local, in SockAddr remote, nint length)
    {
        if (length > 0)
        {
            var to = remote;
            var from = local;
            Loop.ListeningSocket!.Send(Loop.SendBuffer, (int)length, (int)length, 0, &to, &from);
        }
    }
}
