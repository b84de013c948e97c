using System.Net;
using System.Net.Sockets;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Endpoints;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Listeners and outgoing connections on several I/O threads.</summary>
public sealed class Ngtcp2ThreadsTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);
    private static readonly Ngtcp2TransportOptions s_four = new() { IoThreads = 4 };

    [Fact]
    public async Task Connections_OfManyClients_UseAllThreadsAndWork()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: s_four);
        var clients = new HashSet<EndpointLoop>();
        var servers = new HashSet<EndpointLoop>();
        for (var i = 0; i < 40; i++)
        {
            var (client, server) = await pair.ConnectAsync().WaitAsync(s_limit);
            clients.Add(((Connection)client).Loop);
            servers.Add(((Connection)server).Loop);
            await Ngtcp2PacketTests.EchoAsync(client, server);
        }

        Assert.Equal(4, clients.Count);
        Assert.True(servers.Count >= 2, "the kernel gave forty clients to one thread");
    }

    [Fact]
    public async Task Listener_Disposed_PortIsFreeAndAnotherTakesIt()
    {
        var first = await Ngtcp2Pair.StartAsync(engine: s_four);
        var address = first.Listener.LocalEndPoint;
        var (client, server) = await first.ConnectAsync().WaitAsync(s_limit);
        await first.Listener.DisposeAsync();
        await using (var second = await Ngtcp2Pair.StartAsync(Ngtcp2Pair.ListenerOptions(address), s_four))
        {
            await Ngtcp2PacketTests.EchoAsync(client, server);
            var (other, otherServer) = await second.ConnectAsync().WaitAsync(s_limit);
            await Ngtcp2PacketTests.EchoAsync(other, otherServer);
            await first.DisposeAsync();
        }

        // The previous listener's last connection may still wait for late packets.
        using var limit = new CancellationTokenSource(s_limit);
        while (true)
        {
            try
            {
                using var free = new System.Net.Sockets.UdpClient(address);
                return;
            }
            catch (System.Net.Sockets.SocketException)
            {
                await Task.Delay(10, limit.Token);
            }
        }
    }

    [Fact]
    public async Task Listen_AddressTakenByAnotherSharer_IsInUse()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: s_four);

        var e = await Assert.ThrowsAsync<TransportException>(
            () => new Ngtcp2Transport(s_four).ListenAsync(Ngtcp2Pair.ListenerOptions(pair.Listener.LocalEndPoint)).AsTask());

        Assert.Equal(TransportError.AddressInUse, e.Error);
    }

    [Fact]
    public void Mark_AnyByte_LeadsBackToItsThread()
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, Ngtcp2Transport.UnsupportedReason ?? "");
        foreach (var count in (int[])[1, 2, 3, 7, 64, 256])
        {
            for (var random = 0; random <= byte.MaxValue; random++)
            {
                for (var index = 0; index < count; index++)
                {
                    Assert.Equal(index, PacketSteering.ShardOf([0x40, PacketSteering.Mark((byte)random, index, count), .. new byte[20]], count));
                }
            }
        }
    }
}

/// <summary>The conformance suite with several I/O threads on both sides.</summary>
[Tier(Tier.Nightly)]
[NotApplicable(nameof(Process_Killed_ConnectionIsDeadWithinTheIdleTimeout), "The peer program doesn't have this engine.")]
public sealed class Ngtcp2ThreadsConformance : Conformance.TransportConformance
{
    protected override string Engine => "Ngtcp2 with four threads";

    protected override string? UnsupportedReason => Ngtcp2Transport.UnsupportedReason;

    protected override ITransport CreateTransport() => new Ngtcp2Transport(new Ngtcp2TransportOptions { IoThreads = 4 });
}
