using System.Net;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.Ngtcp2;

public sealed class Ngtcp2EngineTests
{
    private const int PacketSize = 1200;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(20);

    [Fact]
    public void Engine_LibrariesPresent_TellsTheirVersion()
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, Ngtcp2Transport.UnsupportedReason ?? "");
        Assert.True(Version.Parse(Ngtcp2Transport.LibraryVersion!) >= new Version(1, 11));
        Assert.Equal("Ngtcp2", new Ngtcp2Transport().Name);
    }

    public static TheoryData<string, Ngtcp2TransportOptions> OutOfRange { get; } = new()
    {
        { "SecretKey", new Ngtcp2TransportOptions { SecretKey = new byte[31] } },
        { "BusyPoll", new Ngtcp2TransportOptions { BusyPoll = TimeSpan.FromMilliseconds(2) } },
        { "BusyPoll", new Ngtcp2TransportOptions { BusyPoll = TimeSpan.FromTicks(-1) } },
        { "IoThreads", new Ngtcp2TransportOptions { IoThreads = -1 } },
    };

    [Theory]
    [MemberData(nameof(OutOfRange), DisableDiscoveryEnumeration = true)]
    public void Options_OutOfRange_NameTheOption(string name, Ngtcp2TransportOptions options)
    {
        var e = Assert.ThrowsAny<ArgumentException>(() => new Ngtcp2Transport(options));
        Assert.Contains($"Ngtcp2TransportOptions.{name}", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Echo_WithoutBusyPolling_Works()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: new Ngtcp2TransportOptions { BusyPoll = TimeSpan.Zero });
        var (client, server) = await pair.ConnectAsync().WaitAsync(s_limit);

        await Ngtcp2PacketTests.EchoAsync(client, server);
    }

    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1")]
    [InlineData("0.0.0.0", "127.0.0.2")]
    [InlineData("::", "::1")]
    [InlineData("::", "127.0.0.2")]
    public async Task Listen_OnAllAddresses_AnswersFromTheOneAsked(string bind, string connect)
    {
        await using var pair = await Ngtcp2Pair.StartAsync(Ngtcp2Pair.ListenerOptions(new IPEndPoint(IPAddress.Parse(bind), 0)));
        var target = new IPEndPoint(IPAddress.Parse(connect), pair.Listener.LocalEndPoint.Port);

        var (client, server) = await pair.ConnectAsync(Ngtcp2Pair.ConnectOptions(target)).WaitAsync(s_limit);

        await Ngtcp2PacketTests.EchoAsync(client, server);
        Assert.Equal(target, server.LocalEndPoint);
        Assert.Equal(client.LocalEndPoint, server.RemoteEndPoint);
    }

    [Fact]
    public async Task Listener_Disposed_ANewOneTakesTheAddressOverFromItsConnections()
    {
        var first = await Ngtcp2Pair.StartAsync();
        var (client, server) = await first.ConnectAsync().WaitAsync(s_limit);
        await first.Listener.DisposeAsync();

        await using var second = await Ngtcp2Pair.StartAsync(Ngtcp2Pair.ListenerOptions(first.Listener.LocalEndPoint));
        var (laterClient, laterServer) = await second.ConnectAsync().WaitAsync(s_limit);

        await Ngtcp2PacketTests.EchoAsync(client, server);
        await Ngtcp2PacketTests.EchoAsync(laterClient, laterServer);
        await first.DisposeAsync();
        await Ngtcp2PacketTests.EchoAsync(laterClient, laterServer);
    }

    [Theory]
    [InlineData(Ngtcp2CongestionControl.Auto)]
    [InlineData(Ngtcp2CongestionControl.Cubic)]
    [InlineData(Ngtcp2CongestionControl.Reno)]
    [InlineData(Ngtcp2CongestionControl.Bbr)]
    public async Task CongestionControl_Each_CarriesBulk(Ngtcp2CongestionControl control)
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: new Ngtcp2TransportOptions { CongestionControl = control });
        var (client, server) = await pair.ConnectAsync().WaitAsync(s_limit);
        await using var stream = await client.OpenStreamAsync(TransportStreamDirection.Unidirectional);
        var sent = new byte[4 << 20];
        new Random(2).NextBytes(sent);
        var write = stream.WriteAsync(sent, endStream: true);
        await using var remote = await server.AcceptStreamAsync();
        var received = new MemoryStream();
        var buffer = new byte[64 << 10];
        while (await remote.ReadAsync(buffer).AsTask().WaitAsync(s_limit) is var read and > 0)
        {
            received.Write(buffer, 0, read);
        }

        await write;
        Assert.Equal(sent, received.ToArray());
    }

    [Fact]
    public async Task Connection_WithoutSegmentationOffload_Echoes()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(
            engine: new Ngtcp2TransportOptions { SegmentationOffload = false, MaxUdpPayloadSize = PacketSize });
        await using var tap = new UdpTap(pair.Listener.LocalEndPoint);
        var (client, server) = await pair.ConnectAsync(Ngtcp2Pair.ConnectOptions(tap.EndPoint)).WaitAsync(s_limit);

        await Ngtcp2PacketTests.EchoAsync(client, server);

        Assert.InRange(await MeasureLargestSendAsync(client, tap), 1, PacketSize);
    }

    [Fact]
    public async Task Connection_WithSegmentationOffload_SendsManyPacketsAtOnce()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: new Ngtcp2TransportOptions { MaxUdpPayloadSize = PacketSize });
        await using var tap = new UdpTap(pair.Listener.LocalEndPoint);
        var (client, _) = await pair.ConnectAsync(Ngtcp2Pair.ConnectOptions(tap.EndPoint)).WaitAsync(s_limit);

        Assert.InRange(await MeasureLargestSendAsync(client, tap), PacketSize + 1, ushort.MaxValue);
    }

    [Fact(DisableParallelization = true)]
    public async Task Client_ManyConnections_ShareOneThreadThatEndsWithThem()
    {
        await using var pair = await Ngtcp2Pair.StartAsync();
        var transport = new Ngtcp2Transport();
        var before = ClientThreads();
        var clients = new List<ITransportConnection>();
        for (var i = 0; i < 30; i++)
        {
            clients.Add(await transport.ConnectAsync(Ngtcp2Pair.ConnectOptions(pair.Listener.LocalEndPoint)).AsTask().WaitAsync(s_limit));
            await pair.Listener.AcceptAsync().AsTask().WaitAsync(s_limit);
        }

        var made = ClientThreads().Except(before).ToList();
        Assert.NotEmpty(made);
        Assert.NotNull(transport.ClientLoops);
        foreach (var client in clients)
        {
            await client.DisposeAsync();
        }

        using var limit = new CancellationTokenSource(s_limit);
        await Eventually.True(() => transport.ClientLoops is null, limit.Token);
    }

    [Fact]
    public async Task Connect_DefaultTimeouts_SilentPeer_TakesTheWholeHandshakeTimeout()
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, Ngtcp2Transport.UnsupportedReason ?? "");
        // Bound and silent: no port unreachable, no answer.
        using var silent = new System.Net.Sockets.UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var target = (IPEndPoint)silent.Client.LocalEndPoint!;
        var settings = new TransportConnectOptions
        {
            ApplicationProtocols = [Ngtcp2Pair.Protocol],
            EndPoint = target,
            IdleTimeout = TimeSpan.FromMilliseconds(300),
            KeepAliveInterval = TimeSpan.FromMilliseconds(100),
            HandshakeTimeout = TimeSpan.FromSeconds(4),
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = _ => null },
        };
        var time = new FakeTimeProvider();
        var lastMoment = TimeSpan.FromMilliseconds(100);
        var attempts = new HashSet<int>();

        var connecting = new Ngtcp2Transport(timeProvider: time).ConnectAsync(settings).AsTask();
        await Eventually.True(() => CountAttempts() > 0);
        time.Advance(settings.HandshakeTimeout - lastMoment);

        // The idle timeout ends an attempt. Another attempt shows that the engine hasn't given up.
        var earlier = CountAttempts();
        await Eventually.True(() => connecting.IsCompleted || CountAttempts() > earlier);
        Assert.False(connecting.IsCompleted);
        time.Advance(lastMoment);

        var e = await Assert.ThrowsAsync<TransportException>(() => connecting.WaitAsync(s_limit));
        Assert.Equal(TransportError.HandshakeTimeout, e.Error);

        // Each attempt has its own socket.
        int CountAttempts()
        {
            while (silent.Available > 0)
            {
                IPEndPoint? sender = null;
                silent.Receive(ref sender);
                attempts.Add(sender.Port);
            }

            return attempts.Count;
        }
    }

    /// <summary>Writes several packets of data, and returns the most bytes that one system call of the client sent.</summary>
    private static async Task<int> MeasureLargestSendAsync(ITransportConnection client, UdpTap tap)
    {
        const int Bytes = 8 * PacketSize;
        tap.DropRequestsAndRecordBatches();
        await using var stream = await client.OpenStreamAsync(TransportStreamDirection.Unidirectional);
        await stream.WriteAsync(new byte[Bytes], endStream: true).AsTask().WaitAsync(s_limit);
        await Eventually.True(() => tap.Recorded.Sum(static datagram => datagram.Length) >= Bytes);
        return tap.Recorded.Max(static datagram => datagram.Length);
    }

    private static List<string> ClientThreads() =>
        [.. Directory.GetDirectories("/proc/self/task").Where(IsClientThread)];

    private static bool IsClientThread(string task)
    {
        try
        {
            return File.ReadAllText(Path.Combine(task, "comm")).StartsWith("ngtcp2 client", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
