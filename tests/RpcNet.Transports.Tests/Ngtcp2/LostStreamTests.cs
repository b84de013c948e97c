using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Connections;

namespace RpcNet.Transports.Tests.Ngtcp2;

[Tier(Tier.CI)]
public sealed class LostStreamTests
{
    [Theory]
    [InlineData(TransportStreamDirection.Unidirectional)]
    [InlineData(TransportStreamDirection.Bidirectional)]
    public async Task Streams_ResetBeforeTheirData_MakeRoomForOthers(TransportStreamDirection direction)
    {
        await using var pair = await StartAsync(limit: 8);
        var (client, server) = await pair.ConnectAsync();

        for (var i = 0; i < 16; i++)
        {
            await (await Eventually.Soon(client.OpenStreamAsync(direction))).DisposeAsync();
            await using var remote = await Eventually.Soon(server.AcceptStreamAsync());
            await Assert.ThrowsAsync<TransportException>(() => remote.ReadAsync(new byte[1]).AsTask());
        }
    }

    [Fact]
    public async Task Streams_LeftByTheirReaderOnALossyPath_MakeRoomForOthers()
    {
        await using var pair = await StartAsync(limit: 2);
        await using var proxy = new UdpFaultProxy(pair.Listener.LocalEndPoint);
        var (client, server) = await ConnectAsync(pair, proxy);

        // The writer sends no reset if the last acknowledgement arrives before the reader's STOP_SENDING.
        proxy.ToTarget = new UdpFaults { ReorderRate = 0.3, ReorderDelay = TimeSpan.FromMilliseconds(2) };
        proxy.ToClient = new UdpFaults { LossRate = 0.3 };

        for (var i = 0; i < 150; i++)
        {
            await using var stream = await Eventually.Soon(client.OpenStreamAsync(TransportStreamDirection.Unidirectional));
            await stream.WriteAsync(new byte[2800], endStream: true);
            await using var remote = await Eventually.Soon(server.AcceptStreamAsync());
            Assert.Equal(stream.Id, remote.Id);
        }
    }

    [Fact]
    public async Task Connection_WhosePeerKeepsEndedStreams_ReportsItAndStillWorks()
    {
        await using var pair = await StartAsync(limit: 8);
        var (client, server) = await pair.ConnectAsync();

        // The server frees no stream that it hasn't read.
        List<ITransportStream> unread = [];
        for (var i = 0; i < 5; i++)
        {
            await using var stream = await client.OpenStreamAsync(TransportStreamDirection.Unidirectional);
            await stream.WriteAsync(new byte[1], endStream: true);
            unread.Add(await server.AcceptStreamAsync());
        }

        await Eventually.Soon(((IStreamLossReporter)client).StreamsLost);
        await Ngtcp2PacketTests.EchoAsync(client, server);
        Assert.False(((IStreamLossReporter)server).StreamsLost.IsCompleted);
        Assert.Equal(1, await unread[0].ReadAsync(new byte[1]));
    }

    [Fact]
    public async Task Streams_AbortedDuringAnOutage_DoNotCountAsLost()
    {
        await using var pair = await StartAsync(limit: 100);
        await using var proxy = new UdpFaultProxy(pair.Listener.LocalEndPoint);
        var (client, _) = await ConnectAsync(pair, proxy);
        proxy.SetFaults(new UdpFaults { Blackhole = true });

        for (var i = 0; i < 100; i++)
        {
            await (await client.OpenStreamAsync(TransportStreamDirection.Bidirectional)).DisposeAsync();
        }

        // The time is the subject: two checks must pass.
        var report = ((IStreamLossReporter)client).StreamsLost;
        await Assert.ThrowsAsync<TimeoutException>(() => report.WaitAsync(TimeSpan.FromSeconds(3)));
    }

    [Fact]
    public void Shortage_CountsOnlyIfItLastsFromOneCheckToTheNext()
    {
        var shortage = default(StreamShortage);
        shortage.OnLimit(4);
        shortage.OnClosed();
        shortage.OnClosed();
        Assert.Equal((false, false), (shortage.Check(), shortage.Check()));

        shortage.OnClosed();
        Assert.False(shortage.Check());
        shortage.OnLimit(5);
        shortage.OnClosed();
        Assert.Equal((false, true), (shortage.Check(), shortage.Check()));
    }

    private static Task<(ITransportConnection, ITransportConnection)> ConnectAsync(Ngtcp2Pair pair, UdpFaultProxy proxy) =>
        pair.ConnectAsync(new TransportConnectOptions
        {
            ApplicationProtocols = [Ngtcp2Pair.Protocol],
            EndPoint = proxy.EndPoint,
            Tls = Ngtcp2Pair.ConnectOptions(proxy.EndPoint).Tls,
            IdleTimeout = Eventually.Limit,
        });

    private static Task<Ngtcp2Pair> StartAsync(int limit)
    {
        var usual = Ngtcp2Pair.ListenerOptions();
        var options = new TransportListenerOptions
        {
            ApplicationProtocols = usual.ApplicationProtocols,
            EndPoint = usual.EndPoint,
            Tls = usual.Tls,
            IdleTimeout = Eventually.Limit,
            MaxInboundBidirectionalStreams = limit,
            MaxInboundUnidirectionalStreams = limit,
        };
        return Ngtcp2Pair.StartAsync(options, new Ngtcp2TransportOptions { MaxUdpPayloadSize = 1452 });
    }
}
