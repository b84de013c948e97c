using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using RpcNet.Testing;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Tcp;

/// <summary>Peers that break the framing, or send much and read nothing. The listener serves others meanwhile.</summary>
[TestClass(DisableParallelization = true)]
[Tier(Tier.CI)]
public sealed class HostileTcpPeerTests : IAsyncLifetime
{
    private const int StreamLimit = 4;
    private const int Window = 64 * 1024;

    private static readonly SslApplicationProtocol s_alpn = new("rpcnet-hostile/1");
    private static readonly TestCertificates s_certificates = TestCertificates.Shared;

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(60));
    private ITransportListener _listener = null!;

    public static TheoryData<string> Violations => [.. ViolatingFrames.Keys];

    private static Dictionary<string, Frame[]> ViolatingFrames { get; } = new()
    {
        ["settings again"] = [new(FrameKind.Settings)],
        ["more data than credit"] = [new(FrameKind.Data, 0, Window + 1)],
        ["a stream beyond the limit"] = [new(FrameKind.Data, StreamLimit << 2)],
        ["data on a stream that this side never opened"] = [new(FrameKind.Data, 1)],
        ["data after the end"] = [new(FrameKind.LastData, 0), new(FrameKind.Data, 0)],
        ["a reset after the end"] = [new(FrameKind.LastData, 0), new(FrameKind.Reset, 0, 1)],
        ["two resets"] = [new(FrameKind.Reset, 0, 1), new(FrameKind.Reset, 0, 1)],
        ["an acknowledgement of nothing"] = [new(FrameKind.Data, 0), new(FrameKind.AllReceived, 0)],
        ["stopping its own stream"] = [new(FrameKind.StopSending, 2, 1)],
        ["credit beyond the largest number"] = [new(FrameKind.StreamCredit, 0, ErrorCodes.Largest), new(FrameKind.StreamCredit, 0, 1)],
        ["streams beyond the largest number"] = [new(FrameKind.BidirectionalStreams, ErrorCodes.Largest), new(FrameKind.BidirectionalStreams, 1)],
    };

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(TcpTransport.UnsupportedReason is not null, TcpTransport.UnsupportedReason ?? "");
        _listener = await new TcpTransport().ListenAsync(
            new TransportListenerOptions
            {
                EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
                ApplicationProtocols = [s_alpn],
                IdleTimeout = TimeSpan.FromSeconds(10),
                HandshakeTimeout = TimeSpan.FromSeconds(30),
                MaxInboundBidirectionalStreams = StreamLimit,
                StreamReceiveWindow = Window,
                Tls = new TlsServerOptions { SelectIdentity = _ => s_certificates.Server },
            },
            _limit.Token);
    }

    public async ValueTask DisposeAsync()
    {
        if (_listener is not null)
        {
            await _listener.DisposeAsync();
        }

        _limit.Dispose();
    }

    [Theory]
    [MemberData(nameof(Violations))]
    public async Task Violation_EndsThisConnectionOnly_AndThePeerIsTold(string violation)
    {
        await using var other = await ConnectAsync();
        await using var otherAccepted = await _listener.AcceptAsync(_limit.Token);
        var (peer, accepted) = await ConnectRawAsync();
        await using (accepted)
        await using (peer)
        {
            await peer.SendAsync(ViolatingFrames[violation], _limit.Token);

            Assert.Equal(TransportError.ProtocolViolation, (await accepted.Closed.WaitAsync(_limit.Token)).Error);
            var last = (await peer.ReadUntilAsync(FrameKind.Fail, _limit.Token))[^1];
            Assert.Equal(new Frame(FrameKind.Fail, (long)Failure.ProtocolViolation), last);
        }

        Assert.False(other.Closed.IsCompleted);
        Assert.False(otherAccepted.Closed.IsCompleted);
    }

    [Fact]
    public async Task Frame_Unknown_EndsTheConnection()
    {
        var (peer, accepted) = await ConnectRawAsync();
        await using (accepted)
        await using (peer)
        {
            await peer.SendBytesAsync([0xFF], _limit.Token);

            Assert.Equal(TransportError.ProtocolViolation, (await accepted.Closed.WaitAsync(_limit.Token)).Error);
        }
    }

    /// <summary>The sign of life carries the acknowledgement, without which the peer keeps a copy of the data.</summary>
    [Fact]
    public async Task Frame_WhoseEndComesLate_GetsAnotherSignOfLife()
    {
        var (peer, accepted) = await ConnectRawAsync();
        await using (accepted)
        await using (peer)
        {
            await peer.SendAsync([new(FrameKind.Data, 0, 10)], _limit.Token);
            await peer.ReadUntilAsync(FrameKind.Pong, _limit.Token);

            await peer.SendBytesAsync(new byte[10], _limit.Token);

            Assert.Equal([new Frame(FrameKind.Pong)], await peer.ReadUntilAsync(FrameKind.Pong, _limit.Token));
        }
    }

    [Fact]
    public async Task Frames_Random_TheConnectionEndsInADocumentedWay()
    {
        var random = new Random(3);
        var ends = new Dictionary<TransportError, int>();
        var rounds = TestRun.IsNightly ? 200 : 50;
        for (var i = 0; i < rounds; i++)
        {
            var (peer, accepted) = await ConnectRawAsync();
            await using (accepted)
            await using (peer)
            {
                var serving = EchoAsync(accepted);
                using var bytes = new MemoryStream();
                for (var frame = 0; frame < 50; frame++)
                {
                    bytes.Write(RandomFrame(random));
                }

                bytes.WriteByte(0xFF);
                await peer.SendBytesAsync(bytes.ToArray(), _limit.Token);

                var end = (await accepted.Closed.WaitAsync(_limit.Token)).Error;
                ends[end] = ends.GetValueOrDefault(end) + 1;
                await serving;
            }
        }

        // Any other error would be an exception that nobody expected.
        Assert.Equal([TransportError.ProtocolViolation], ends.Keys);
    }

    [Fact]
    public async Task Message_BesideBulkDataThatCameFirst_DoesNotWaitForItsEnd()
    {
        const int Bulk = 4 << 20;
        var (peer, accepted) = await ConnectRawAsync();
        await using (accepted)
        await using (peer)
        {
            await peer.SendAsync([new(FrameKind.BidirectionalStreams, 2)], _limit.Token);
            await using var first = await accepted.OpenStreamAsync(TransportStreamDirection.Bidirectional, _limit.Token);
            await using var second = await accepted.OpenStreamAsync(TransportStreamDirection.Bidirectional, _limit.Token);
            var bulk = first.WriteAsync(new byte[Bulk], endStream: true, _limit.Token).AsTask();
            await second.WriteAsync(new byte[100], endStream: true, _limit.Token);

            await peer.SendAsync([new(FrameKind.StreamCredit, first.Id, Bulk), new(FrameKind.StreamCredit, second.Id, 100)], _limit.Token);

            var frames = await peer.ReadUntilAsync(FrameKind.LastData, _limit.Token);
            Assert.Equal(new Frame(FrameKind.LastData, second.Id, 100), frames[^1]);
            Assert.Equal(new Frame(FrameKind.LastData, first.Id), (await peer.ReadUntilAsync(FrameKind.LastData, _limit.Token))[^1] with { Second = 0 });
            await bulk;
        }
    }

    [Fact]
    public async Task Flood_ByAPeerThatNeverReads_MemoryStaysBounded()
    {
        const int Rounds = 40;
        var (peer, accepted) = await ConnectRawAsync();
        await using (accepted)
        {
            var before = GC.GetTotalMemory(forceFullCollection: true);

            // Each asks for an answer, and there are a million in all.
            var pings = Enumerable.Repeat(new Frame(FrameKind.Ping), 25_000).ToList();
            for (var i = 0; i < Rounds; i++)
            {
                await peer.SendAsync(pings, _limit.Token);
            }

            // Read after everything else, so the server has handled all pings by then.
            await peer.SendAsync([new(FrameKind.LastData, 0)], _limit.Token);
            await using var stream = await accepted.AcceptStreamAsync(_limit.Token);
            Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, 4 << 20);
            await peer.DisposeAsync();
        }
    }

    [Fact]
    public async Task Handshakes_OneAddressBeginsManyAndEndsNone_OthersAreServed()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has more than one loopback address by default");
        var silent = new List<Socket>();
        try
        {
            for (var i = 0; i < 1200; i++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                silent.Add(socket);
                socket.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), 0));
                await socket.ConnectAsync(_listener.LocalEndPoint, _limit.Token);
            }

            await using var client = await ConnectAsync();
            await using var accepted = await _listener.AcceptAsync(_limit.Token);
            Assert.Equal(client.LocalEndPoint, accepted.RemoteEndPoint);

            // The listener has closed what exceeds the address's share.
            Assert.Equal(0, await silent[^1].ReceiveAsync(new byte[1], _limit.Token));
        }
        finally
        {
            silent.ForEach(static socket => socket.Dispose());
        }
    }

    // Mostly streams that may exist, and small numbers, so that many frames are valid.
    private static byte[] RandomFrame(Random random)
    {
        var kind = (FrameKind)random.Next((int)FrameKind.Close);
        var isData = kind is FrameKind.Data or FrameKind.LastData;
        var id = (random.Next(StreamLimit) << 2) | (random.Next(4) == 0 ? random.Next(4) : 0);
        var frame = new Frame(kind, id, random.Next(isData ? 200 : 1000));
        var bytes = new byte[Frame.MaxSize + (isData ? frame.Second : 0)];
        var size = frame.Write(bytes);
        return bytes[..(size + (isData ? (int)frame.Second : 0))];
    }

    /// <summary>Answers every stream of a connection until its end.</summary>
    private async Task EchoAsync(ITransportConnection connection)
    {
        var buffer = new byte[50];
        try
        {
            while (true)
            {
                await using var stream = await connection.AcceptStreamAsync(_limit.Token);
                try
                {
                    var count = await stream.ReadAsync(buffer, _limit.Token);
                    if (stream.CanWrite)
                    {
                        await stream.WriteAsync(buffer.AsMemory(0, count), endStream: true, _limit.Token);
                    }
                }
                catch (TransportException e) when (e.Error == TransportError.StreamAborted)
                {
                    // The peer has reset or stopped it.
                }
            }
        }
        catch (TransportException) when (connection.Closed.IsCompleted)
        {
            // What the test waits for.
        }
    }

    private async Task<ITransportConnection> ConnectAsync() => await new TcpTransport().ConnectAsync(
        new TransportConnectOptions
        {
            EndPoint = _listener.LocalEndPoint,
            ApplicationProtocols = [s_alpn],
            IdleTimeout = TimeSpan.FromSeconds(30),
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = s_certificates.Trust },
        },
        _limit.Token);

    private async Task<(RawTcpPeer Peer, ITransportConnection Accepted)> ConnectRawAsync()
    {
        var peer = await RawTcpPeer.ConnectAsync(_listener.LocalEndPoint, s_alpn, _limit.Token);
        await peer.SendAsync([new(FrameKind.Settings)], _limit.Token);
        return (peer, await _listener.AcceptAsync(_limit.Token));
    }
}
