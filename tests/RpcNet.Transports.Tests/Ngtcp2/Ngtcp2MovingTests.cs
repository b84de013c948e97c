using System.Net;
using System.Net.Sockets;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Endpoints;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Neither an application nor a peer can tell which thread serves a connection, or that the thread changes.</summary>
public sealed class Ngtcp2MovingTests
{
    private static readonly Ngtcp2TransportOptions s_byHand = new() { Processors = ShardShuffler.Threads, Balances = false };
    private static readonly byte[] s_data = [.. Enumerable.Range(0, 700_000).Select(static i => (byte)(i % 251))];

    [Fact]
    public async Task Connections_ThatMoveWhileTheyOpenTransferAndClose_LoseNothing()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: s_byHand);
        var lasting = await pair.ConnectAsync();
        LoopGroup[] groups = [PortOf(pair).Loops, pair.Transport.ClientLoops!];
        HashSet<EndpointLoop> visited = [];
        using var stop = new CancellationTokenSource();
        var work = Task.WhenAll(
            RepeatAsync(() => Ngtcp2PacketTests.EchoAsync(lasting.Client, lasting.Server), stop.Token),
            RepeatAsync(() => ConnectAndTransferAsync(pair), stop.Token));

        var random = new Random(81);
        for (var round = 1; round <= (TestRun.IsSweep ? 10_000 : 150) && !work.IsCompleted; round++)
        {
            foreach (var group in groups)
            {
                ShardShuffler.Shuffle(group, random);
                if (random.Next(10) == 0)
                {
                    await group.GatherAsync().WaitAsync(Eventually.Limit);
                    Assert.Equal(1, group.Count);
                }
            }

            await Task.Delay(1);
            visited.UnionWith([((Connection)lasting.Client).Loop, ((Connection)lasting.Server).Loop]);
        }

        await stop.CancelAsync();
        await work;
        Assert.True(visited.Count > 2 * ShardShuffler.Threads, $"only {visited.Count} threads served the connection");
    }

    [Fact]
    public async Task Work_ForALoopThatHasEnded_FollowsTheShard()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: s_byHand);
        await pair.ConnectAsync();
        var group = pair.Transport.ClientLoops!;
        var member = new Requester(group.GetPlacement().Shards.Single());
        group.Place([member.Shard], [1]);
        await ShardShuffler.SettleAsync(group);
        var ended = member.Loop;
        await group.GatherAsync().WaitAsync(Eventually.Limit);

        var hasRun = false;
        ended.Post(member.Shard, () => hasRun = true);
        await Eventually.True(() => hasRun);
        ended.PostReady(member);
        await Eventually.True(() => member.WasServed);
        Assert.True(ended.Ended.IsCompleted);
    }

    [Fact]
    public async Task ClosedConnection_ThatMoves_IsFreedByItsTimer()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: s_byHand);
        var client = (Connection)(await pair.ConnectAsync()).Client;
        var group = pair.Transport.ClientLoops!;
        await client.CloseAsync(0);
        group.Place([client.Shard], [1]);

        await Eventually.True(() => pair.Transport.ClientLoops is null);
        await group.WaitForEndAsync().WaitAsync(Eventually.Limit);
    }

    [Theory]
    [InlineData(0, "127.0.0.1")]
    [InlineData(0, "0.0.0.0")]
    [InlineData(0, "::")]
    [InlineData(4, "127.0.0.1")]
    public async Task Packets_AfterRebindingOrMigration_ArriveOnTheirConnectionsThread(int ioThreads, string address)
    {
        await using var pair = await StartOnSeveralThreadsAsync(ioThreads, address);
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
            client.Shard.Post(() => client.Path.Migrate());
            await EchoBothAsync();
            await Eventually.True(() => !rebound.Server.RemoteEndPoint.Equals(first) && !migrated.Server.RemoteEndPoint.Equals(second));
        }

        Assert.Equal(0, PortOf(pair).ForwardedPackets);

        Task EchoBothAsync() => Task.WhenAll(
            Ngtcp2PacketTests.EchoAsync(rebound.Client, rebound.Server), Ngtcp2PacketTests.EchoAsync(migrated.Client, migrated.Server));
    }

    [Theory]
    [InlineData(0, "127.0.0.1")]
    [InlineData(0, "0.0.0.0")]
    [InlineData(0, "::")]
    [InlineData(4, "127.0.0.1")]
    [InlineData(16, "::")]
    public async Task Address_OnSeveralThreads_IsInUseUntilTheListenerEnds(int ioThreads, string address)
    {
        await using var pair = await StartOnSeveralThreadsAsync(ioThreads, address);
        var endPoint = pair.Listener.LocalEndPoint;
        await AssertInUseAsync(endPoint);
        if (ioThreads == 0)
        {
            await PortOf(pair).Loops.GatherAsync();
            await AssertInUseAsync(endPoint);
            ShardShuffler.Shuffle(PortOf(pair).Loops, new Random(2));
            await AssertInUseAsync(endPoint);
        }

        await pair.Listener.DisposeAsync();

        // A process that another test is starting has a copy of each socket for a moment.
        await Eventually.True(() => TryBind(endPoint, shares: false));
    }

    [Fact]
    public async Task Packets_OnTheWrongThread_AreForwardedUpToALimit()
    {
        const int Limit = 100_000;
        await using var pair = await Ngtcp2Pair.StartAsync(engine: new() { IoThreads = 2, SocketBufferSize = Limit });
        var port = PortOf(pair);
        var busy = port.Shards[1];
        Assert.True(busy.Loop.ListeningSocket!.TrySetSteering(PacketSteering.Compile([1, 0])));
        var (client, server) = await pair.ConnectAsync().WaitAsync(Eventually.Limit);
        await Ngtcp2PacketTests.EchoAsync(client, server);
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

    [Fact]
    [Tier(Tier.System)]
    public async Task Threads_ByDefault_ComeWithTheLoadAndGoWithIt()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: new() { Processors = 4 });
        Assert.Equal(1, PortOf(pair).Loops.Count);
        List<(ITransportConnection Client, ITransportConnection Server)> connections = [];
        while (connections.Count < 16)
        {
            connections.Add(await pair.ConnectAsync());
        }

        LoopGroup[] groups = [PortOf(pair).Loops, pair.Transport.ClientLoops!];
        using var stop = new CancellationTokenSource();
        var work = Task.WhenAll(connections.Select(c => RepeatAsync(() => TransferAsync(c.Client, c.Server), stop.Token)));
        try
        {
            await Eventually.True(() => groups.All(static group => group.Count == 4));
        }
        finally
        {
            await stop.CancelAsync();
            await work;
        }

        await Eventually.True(() => groups.All(static group => group.Count == 1));
        await Task.WhenAll(connections.Select(static c => Ngtcp2PacketTests.EchoAsync(c.Client, c.Server)));
    }

    private static ListenerPort PortOf(Ngtcp2Pair pair) => ((Listener)pair.Listener).Port;

    private static async Task<Ngtcp2Pair> StartOnSeveralThreadsAsync(int ioThreads, string address)
    {
        Assert.SkipWhen(address == "::" && !Socket.OSSupportsIPv6, "This machine has no IPv6.");
        var options = Ngtcp2Pair.ListenerOptions(new IPEndPoint(IPAddress.Parse(address), 0));
        if (ioThreads != 0)
        {
            return await Ngtcp2Pair.StartAsync(options, new() { IoThreads = ioThreads });
        }

        var pair = await Ngtcp2Pair.StartAsync(options, s_byHand);
        ShardShuffler.Shuffle(PortOf(pair).Loops, new Random(1));
        await ShardShuffler.SettleAsync(PortOf(pair).Loops);
        return pair;
    }

    private static async Task AssertInUseAsync(IPEndPoint endPoint)
    {
        Assert.False(TryBind(endPoint, shares: false));
        Assert.False(TryBind(endPoint, shares: true));
        foreach (var ioThreads in (int[])[0, 1, 2])
        {
            var e = await Assert.ThrowsAsync<TransportException>(
                () => Ngtcp2Pair.StartAsync(Ngtcp2Pair.ListenerOptions(endPoint), new() { IoThreads = ioThreads }));
            Assert.Equal(TransportError.AddressInUse, e.Error);
        }
    }

    private static bool TryBind(IPEndPoint endPoint, bool shares)
    {
        // A socket for IPv4 and IPv6. On Linux, ReuseAddress sets SO_REUSEPORT too.
        using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, shares);
        try
        {
            socket.Bind(endPoint);
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return false;
        }
    }

    private static Task RepeatAsync(Func<Task> work, CancellationToken stop) => Task.Run(
        async () =>
        {
            do
            {
                await work().WaitAsync(Eventually.Limit);
            }
            while (!stop.IsCancellationRequested);
        },
        CancellationToken.None);

    private static async Task ConnectAndTransferAsync(Ngtcp2Pair pair)
    {
        var (client, server) = await pair.ConnectAsync();
        await TransferAsync(client, server);
        await TransferAsync(server, client);
        await client.DisposeAsync();
        await server.DisposeAsync();
    }

    private static async Task TransferAsync(ITransportConnection from, ITransportConnection to)
    {
        await using var sent = await from.OpenStreamAsync(TransportStreamDirection.Unidirectional);
        var writing = sent.WriteAsync(s_data, endStream: true).AsTask();
        await using var received = await to.AcceptStreamAsync();
        var buffer = new byte[65_536];
        var position = 0;
        while (await received.ReadAsync(buffer) is var read and > 0)
        {
            Assert.True(buffer.AsSpan(0, read).SequenceEqual(s_data.AsSpan(position, read)), $"wrong bytes at {position}");
            position += read;
        }

        await writing;
        Assert.Equal(s_data.Length, position);
    }

    private sealed class Requester(Shard shard) : LoopMember(shard)
    {
        public bool WasServed { get; private set; }

        public override UdpSocket? OwnSocket => null;

        public override void ProcessRequests()
        {
            Loop.AssertOwned();
            WasServed = true;
        }

        public override void OnTimer() => throw new NotSupportedException();

        public override void Write() => throw new NotSupportedException();

        public override void Abort(OutOfMemoryException cause) => throw new NotSupportedException();
    }
}
