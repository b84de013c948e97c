using System.Net;
using System.Net.Sockets;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using static RpcNet.Transports.Tests.Ngtcp2.ShardShuffler;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Neither an application nor a peer can tell which thread serves a connection, or that the thread changes.</summary>
public sealed class Ngtcp2MovingTests
{
    private static readonly byte[] s_data = [.. Enumerable.Range(0, 700_000).Select(static i => (byte)(i % 251))];

    [Fact]
    public async Task Connections_ThatMoveWhileTheyOpenTransferAndClose_LoseNothing()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: ByHand);
        var lasting = await pair.ConnectAsync();
        LoopGroup[] groups = [PortOf(pair).Loops, pair.Transport.ClientLoops!];
        HashSet<EndpointLoop> visited = [];
        using var stop = new CancellationTokenSource();
        var work = Task.WhenAll(
            RepeatAsync(() => Ngtcp2PacketTests.EchoAsync(lasting.Client, lasting.Server), stop.Token),
            RepeatAsync(() => ConnectAndTransferAsync(pair), stop.Token));

        var random = new Random(81);
        for (var round = 1; round <= (TestRun.IsNightly ? 10_000 : 150) && !work.IsCompleted; round++)
        {
            foreach (var group in groups)
            {
                Shuffle(group, random);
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
        Assert.True(visited.Count > 2 * Threads, $"only {visited.Count} threads served the connection");
    }

    [Fact]
    public async Task Work_ForALoopThatHasEnded_FollowsTheShard()
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: ByHand);
        await pair.ConnectAsync();
        var group = pair.Transport.ClientLoops!;
        var member = new Requester(group.GetPlacement().Shards.Single());
        group.Place([member.Shard], [1]);
        await SettleAsync(group);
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
        await using var pair = await Ngtcp2Pair.StartAsync(engine: ByHand);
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
    [InlineData(4, "::")]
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

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(true)]
    [TierData(Tier.Nightly, false)]
    public async Task Threads_ByDefault_ComeWithTheLoadAndGoWithIt(bool oneStaysBusy)
    {
        await using var pair = await Ngtcp2Pair.StartAsync(engine: new() { Processors = 4 });
        Assert.Equal(1, PortOf(pair).Loops.Count);
        List<(ITransportConnection Client, ITransportConnection Server)> connections = [];
        while (connections.Count < 16)
        {
            connections.Add(await pair.ConnectAsync());
        }

        LoopGroup[] groups = [PortOf(pair).Loops, pair.Transport.ClientLoops!];
        using var stopAll = new CancellationTokenSource();
        using var stopMost = CancellationTokenSource.CreateLinkedTokenSource(stopAll.Token);
        List<Task> work = [.. connections.Select(c => RepeatAsync(() => TransferAsync(c.Client, c.Server), stopMost.Token))];
        try
        {
            await Eventually.True(() => groups.All(static group => group.Count == 4));
            await stopMost.CancelAsync();
            await Task.WhenAll(work);
            if (oneStaysBusy)
            {
                work.Add(RepeatAsync(() => OccupyAsync(connections[0].Client, connections[0].Server), stopAll.Token));
            }

            await Eventually.True(() => groups.All(static group => group.Count == 1));
        }
        finally
        {
            await stopAll.CancelAsync();
            await Task.WhenAll(work);
        }

        await Task.WhenAll(connections.Select(static c => Ngtcp2PacketTests.EchoAsync(c.Client, c.Server)));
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

    /// <summary>Keeps the threads of one connection busy on any machine, as slow handlers would.</summary>
    private static Task OccupyAsync(ITransportConnection client, ITransportConnection server)
    {
        ((Connection)client).Shard.Post(static () => Thread.Sleep(50));
        ((Connection)server).Shard.Post(static () => Thread.Sleep(50));
        return TransferAsync(client, server);
    }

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
