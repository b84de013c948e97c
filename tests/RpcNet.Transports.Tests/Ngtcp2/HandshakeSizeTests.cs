using System.Buffers.Binary;
using System.Net.Sockets;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Tests.Hostile;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>A peer that hasn't proved who it is gets little memory.</summary>
public sealed class HandshakeSizeTests
{
    [Fact]
    public async Task Hello_ThatNeverEnds_IsRefusedAfterAFewPackets()
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, Ngtcp2Transport.UnsupportedReason ?? "");
        var log = new EngineLog();
        await using var listener = await new Ngtcp2Transport(loggerFactory: log).ListenAsync(Ngtcp2Pair.ListenerOptions());
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

        for (var i = 0u; i < 20; i++)
        {
            // A CRYPTO frame of 1,024 bytes. The first one begins a ClientHello of 8 MiB.
            byte[] frame = [0x06, 0, 0, 0, 0, 0x44, 0x00, 0x01, 0x80, 0x00, 0x00, .. new byte[1020]];
            BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(1), 0x8000_0000 | (i * 1024));
            var packet = new InitialPacket { Dcid = [.. "a server"u8], Scid = [.. "a client"u8], PacketNumber = i, Frames = frame };
            await socket.SendToAsync(packet.Build(), listener.LocalEndPoint);
        }

        await Eventually.True(() => log.Find(3203).Any());
        Assert.Contains("TLS messages are too large", log.Find(3203).First());
    }

    [Fact]
    public async Task Certificate_BeyondTheLimit_IsRefusedWithTheReason()
    {
        var identity = TestCertificates.Shared.Issue("localhost", client: false, extraBytes: 70_000);
        await using var pair = await Ngtcp2Pair.StartAsync(Ngtcp2Pair.ListenerOptions(identity: identity));

        var refusal = await Assert.ThrowsAsync<TransportException>(() => pair.ConnectAsync());

        Assert.Contains("TLS messages are too large", refusal.Message);
    }

    [Theory]
    [InlineData(9_500, true)]
    [InlineData(17_000, false)]
    public async Task Client_WithALargeCertificate_ConnectsAgain(int bytes, bool resumes)
    {
        var identity = TestCertificates.Shared.Issue("client", client: true, extraBytes: bytes);
        await using var pair = await Ngtcp2Pair.StartAsync(Ngtcp2Pair.ListenerOptions(mode: ClientCertificateMode.Required));

        for (var i = 0; i < 2; i++)
        {
            var (client, server) = await pair.ConnectAsync(Ngtcp2Pair.ConnectOptions(pair.Listener.LocalEndPoint, identity));
            await Ngtcp2PacketTests.EchoAsync(client, server);
            Assert.Equal(resumes && i > 0, ((Connection)client).Handshake.IsResumed);
        }
    }
}
