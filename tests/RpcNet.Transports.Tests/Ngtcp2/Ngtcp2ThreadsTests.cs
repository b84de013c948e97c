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

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 3)]
    [InlineData(64, 8)]
    public async Task Threads_ByDefault_AreOneForEachProcessorUpToALimit(int processors, int expected)
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: new() { Processors = processors });
        for (var connections = 1; connections <= expected + 2; connections++)
        {
            await pair.ConnectAsync().WaitAsync(s_limit);
            Assert.Equal(Math.Min(connections, expected), pair.Transport.ClientLoops!.All.Count);
        }

        Assert.Equal(expected, SeveralThreads.PortOf(pair).Loops.All.Count);
    }

    [Theory]
    [InlineData(0, "127.0.0.1")]
    [InlineData(0, "0.0.0.0")]
    [InlineData(0, "::")]
    [InlineData(4, "127.0.0.1")]
    [InlineData(4, "::")]
    public async Task Packets_AfterRebindingOrMigration_ArriveOnTheirConnectionsThread(int ioThreads, string address)
    {
        await using var pair = await SeveralThreads.StartAsync(ioThreads, address);
        var target = new IPEndPoint(IPAddress.Loopback, pair.Listener.LocalEndPoint.Port);
        await using var proxy = new UdpFaultProxy(target);
        var rebound = await pair.ConnectAsync(Ngtcp2Pair.ConnectOptions(proxy.EndPoint));
        var migrated = await pair.ConnectAsync(Ngtcp2Pair.ConnectOptions(target));
        var client = (Connection)migrated.Client;
        for (var i = 0; i < 3; i++)
        {
            var (first, second) = (rebound.Server.RemoteEndPoint, migrated.Server.RemoteEndPoint);
            await EchoBothAsync();
            proxy.Rebind();
            client.Loop.Post(() => client.Path.Migrate());
            await EchoBothAsync();
            await Eventually.True(() => !rebound.Server.RemoteEndPoint.Equals(first) && !migrated.Server.RemoteEndPoint.Equals(second));
        }

        Assert.Equal(0, SeveralThreads.PortOf(pair).ForwardedPackets);

        Task EchoBothAsync() => Task.WhenAll(
            Ngtcp2PacketTests.EchoAsync(rebound.Client, rebound.Server), Ngtcp2PacketTests.EchoAsync(migrated.Client, migrated.Server));
    }

    [Fact]
    public async Task Packets_OnTheWrongThread_AreForwardedUpToALimit()
    {
        const int Limit = 100_000;
        await using var pair = await Ngtcp2Pair.StartAsync(engine: new() { IoThreads = 2, SocketBufferSize = Limit });
        var port = SeveralThreads.PortOf(pair);
        var busy = port.Loops.All[1];
        Assert.True(busy.ListeningSocket!.TrySetSteering(PacketSteering.Compile(shards: 1)));

        // A connection's first ID is random, and picks its thread.
        Connection? server = null;
        for (var i = 0; i < 64 && server?.Loop != busy; i++)
        {
            var ends = await pair.ConnectAsync().WaitAsync(Eventually.Limit);
            await Ngtcp2PacketTests.EchoAsync(ends.Client, ends.Server);
            server = (Connection)ends.Server;
        }

        Assert.NotEqual(0, port.ForwardedPackets);

        var release = new TaskCompletionSource();
        busy.Post(() => release.Task.Wait(Eventually.Limit));
        using var sender = new UdpClient();
        byte[] packet = [0x40, 1, .. new byte[1000]];
        var roundsWhenFull = 0;
        await Eventually.True(() =>
        {
            for (var i = 0; i < 50; i++)
            {
                sender.Send(packet, port.LocalEndPoint);
            }

            return port.PendingBytes >= Limit && ++roundsWhenFull == 5;
        });
        var pending = port.PendingBytes;
        release.SetResult();

        Assert.InRange(pending, Limit, Limit + 5000);
        await Eventually.True(() => port.PendingBytes == 0);
    }

    [Theory]
    [InlineData(0, 10)]
    [InlineData(1, 10)]
    [InlineData(4, 40)]
    public void HandshakeLimit_GrowsOnlyWithStatedThreads(int ioThreads, int expected)
    {
        var limits = new HandshakeLimits(
            new() { IoThreads = ioThreads, Processors = 16, MaxHalfOpenConnections = 10 }, new LoopClock(TimeProvider.System));
        Assert.Equal(expected, Enumerable.Range(0, 200).Count(_ => limits.TryBegin(provenAddress: null)));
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
