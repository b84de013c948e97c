using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Coordination.Topics;

public sealed record PriceChanged(int Number, byte[]? Padding = null);

public sealed record ItemRenamed(string Name);

public sealed record Unseen(int Number);

public sealed class TopicTests : IAsyncDisposable
{
    private const string Gap = "gap";

    private readonly Members _members = new();
    private readonly ConcurrentDictionary<string, Subscriber> _subscribers = new();

    [Fact]
    public async Task Messages_OfAllMembers_ReachAll_InEachSendersOrder()
    {
        await StartAsync(3);
        await _members.DrainAsync("c");

        await _members.RunAsync(() => new(Task.WhenAll(_members.Running.Select(m => Task.Run(() => Publish(m, 1, 5000))))));
        await _members.AdvanceAsync(2);

        foreach (var subscriber in _subscribers.Values)
        {
            Assert.Equal(15_000, subscriber.Items.Count);
            Assert.All(_members.Running, sender => Assert.Equal(Expect(sender, 1, 5000), subscriber.Items.Where(i => i.StartsWith(sender, StringComparison.Ordinal))));
        }
    }

    [Fact]
    public async Task Messages_BeforeTheMembersHaveMet_Arrive_ButNotThoseBeforeTheSubscription()
    {
        await StartAsync(1);
        await PublishAsync("a", 1, 1);
        await _members.AdvanceAsync(1);

        await _members.AddAsync(Configure);
        await PublishAsync("a", 2, 2);
        await PublishAsync("b", 1, 1);
        await _members.AdvanceAsync(1);

        Assert.Equal(["a1", "a2", "b1"], Seen("a"));
        Assert.Equal(["a2", "b1"], Seen("b").Order());
    }

    [Fact]
    public async Task Member_ThatJoinsPublishesAndStopsAtOnce_IsHeard()
    {
        await StartAsync(2);

        await _members.AddAsync(static (_, rpc) => rpc.AddClusterTopic<PriceChanged>());
        await PublishAsync("c", 1, 2);
        await _members.Cluster.StopAsync("c");
        await _members.AdvanceAsync(1);

        Assert.All(_subscribers.Values, static s => Assert.Equal(["c1", "c2"], s.Items));
    }

    [Fact]
    public async Task RollingRestart_LosesNothing_AndIsNoGap()
    {
        await StartAsync(3);
        await _members.AdvanceAsync(20);

        foreach (var member in new[] { "b", "c" })
        {
            await PublishAsync(member, 1, 1000);
            await _members.Cluster.StopAsync(member);
            await _members.Cluster.StartAsync(member);
            await PublishAsync(member, 1001, 1002);
            await _members.AdvanceAsync(1);
        }

        Assert.Equal([.. Expect("b", 1, 1002), .. Expect("c", 1, 1002)], Seen("a"));
    }

    [Fact]
    public async Task StoppingMember_StillSendsAndReceives()
    {
        await StartAsync(1);
        await _members.AddAsync((builder, rpc) =>
        {
            Configure(builder, rpc);
            builder.Services.AddHostedService(services => new SlowStop(async () =>
            {
                await Task.Delay(TimeSpan.FromSeconds(5), services.GetRequiredService<TimeProvider>());
                Publish("a", 1, 1);
                await Task.Delay(TimeSpan.FromSeconds(1), services.GetRequiredService<TimeProvider>());
                Publish("b", 1, 1);
            }));
        });
        var topic = _members.Get<IClusterTopic<PriceChanged>>("b");

        await _members.Cluster.StopAsync("b");

        Assert.Equal(["a1", "b1"], Seen("a"));
        Assert.Equal("a1", Seen("b")[0]);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await topic.PublishAsync(new PriceChanged(2), TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Sender_ThatDiesHalfway_IsAGapForThoseWhoMissedIt()
    {
        await StartAsync(3);

        await _members.Cluster.PartitionAsync(["b"], ["c"]);
        await PublishAsync("b", 1, 1);
        await _members.AdvanceAsync(0.1);
        await _members.Cluster.KillAsync("b");
        await _members.AdvanceUntilAsync(() => Seen("c") is [Gap], 8);

        Assert.Equal("b1", Seen("a")[0]);
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Sender_ThatFallsSilentJustAfterJoining_IsAGap(bool isPaused)
    {
        await StartAsync(12);
        await _members.AdvanceAsync(12);
        var others = _members.Running.Skip(1).ToList();
        var sender = await _members.AddAsync(Configure);
        await PublishAsync(sender, 1, 1);
        await _members.AdvanceUntilAsync(() => _members.Get<IClusterMembership>("a").Members.Length == 13, 1);

        await (isPaused ? _members.Cluster.PauseAsync(sender) : _members.CutOffAsync(sender));

        await _members.AdvanceUntilAsync(() => others.All(m => Seen(m).Count > 0), 30);
    }

    /// <summary>The members choose at random in each run.</summary>
    public static MatrixTheoryData<string, bool, int> LostSeeds =>
        new(["stops", "dies", "freezes"], TestRun.IsNightly ? [false, true] : [false], Enumerable.Range(0, TestRun.IsNightly ? 5 : 1));

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(LostSeeds))]
    public async Task Sender_ThatDiesJustAfterJoining_IsAGapWithoutItsSeed(string seedEnd, bool seedHasTopic, int run)
    {
        await _members.AddAsync(seedHasTopic ? Configure : static (_, _) => { });
        await StartAsync(11);
        await _members.AdvanceAsync(12 + (0.13 * run));
        var others = _members.Running.Skip(1).ToList();
        var sender = await _members.AddAsync(Configure);
        await PublishAsync(sender, 1, 1);
        await _members.AdvanceUntilAsync(() => _members.Get<IClusterMembership>("a").Members.Length == 13, 1);
        await _members.Cluster.KillAsync(sender);
        if (!seedHasTopic && seedEnd != "stops")
        {
            // This seed's failure is no gap, so its first gossip has to get out.
            await _members.AdvanceAsync(0.25);
        }

        await (seedEnd switch
        {
            "stops" => _members.Cluster.StopAsync("a"),
            "dies" => _members.Cluster.KillAsync("a"),
            _ => _members.Cluster.PauseAsync("a"),
        });

        await _members.AdvanceUntilAsync(() => others.All(m => Seen(m).Count > 0), 30);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Seed_ThatStopsJustAfterAJoin_IsNoGap()
    {
        await StartAsync(12);
        await _members.AdvanceAsync(12);
        var others = _members.Running.Skip(1).ToList();
        var sender = await _members.AddAsync(Configure);
        await PublishAsync(sender, 1, 1);
        await _members.AdvanceUntilAsync(() => _members.Get<IClusterMembership>("a").Members.Length == 13, 1);

        await _members.Cluster.StopAsync("a");
        await _members.AdvanceAsync(20);

        Assert.All(others, m => Assert.Equal([$"{sender}1"], Seen(m)));
    }

    public static IEnumerable<ITheoryDataRow> ShortLives => TestRun.Rows(new MatrixTheoryData<int, bool, double, bool>(
        TestRun.IsNightly ? [4, 12, 24] : [12], [false, true], [0, 3, double.PositiveInfinity], [false, true]));

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(ShortLives))]
    public async Task Sender_ThatDiesBeforeTheOthersHaveHeardOfIt_IsAGap(int members, bool ranBefore, double downtime, bool moves)
    {
        await StartAsync(members);

        // In their first seconds, members take the seed's word for a newcomer.
        await _members.AdvanceAsync(12);
        var others = _members.Running.ToList();
        var sender = await _members.AddAsync(Configure);
        if (ranBefore)
        {
            await _members.AdvanceAsync(4);
            await _members.Cluster.StopAsync(sender);
            await _members.Cluster.StartAsync(sender);
        }

        others.ForEach(m => _subscribers[m].Items.Clear());
        await PublishAsync(sender, 1, 1);
        await _members.AdvanceUntilAsync(() => _members.Get<IClusterMembership>("a").Members.Length > members, 1);
        await _members.Cluster.KillAsync(sender);
        if (double.IsFinite(downtime))
        {
            await _members.AdvanceAsync(downtime);
            await (moves
                ? _members.AddAsync((builder, rpc) => Configure(builder, rpc.AddCluster(cluster => cluster.NodeId = sender)))
                : _members.Cluster.StartAsync(sender));
        }

        await _members.AdvanceUntilAsync(() => others.All(m => Seen(m).Count > 0), 30);
    }

    [Fact]
    public async Task Sender_ThatTheClusterKeepsOut_IsStillHeard()
    {
        await StartAsync(5);
        await _members.AdvanceAsync(15);
        for (var pauses = 0; pauses < 8 && _members.Get<IClusterMembership>("a").Members.Length == 5; pauses++)
        {
            await _members.Cluster.PauseAsync("c");
            await _members.AdvanceAsync(7);
            await _members.Cluster.ResumeAsync("c");
            await _members.AdvanceAsync(4);
        }

        await PublishAsync("c", 1, 1);
        await _members.AdvanceAsync(1);

        Assert.Equal((4, "c1"), (_members.Get<IClusterMembership>("a").Members.Length, Seen("a")[^1]));
    }

    public static MatrixTheoryData<bool, string> KeptOutAndNewcomer => new([true, false], ["runs", "stops", "dies"]);

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(KeptOutAndNewcomer))]
    public async Task Newcomer_AndAMemberThatIsKeptOut_HearEachOther(bool keptOutSends, string senderEnd)
    {
        await StartAsync(5);
        await KeepOutAsync("c");

        // Otherwise the start would wait until the two have met.
        _members.Cluster.Add("f", builder => Configure(builder, builder.Services.AddRpcNet().AddCluster(static o => o.NodeId = "f")));
        await _members.CutOffAsync("f");
        await _members.Cluster.StartAsync("f");
        await _members.Cluster.HealAsync();
        await _members.AdvanceUntilAsync(() => _members.Get<IClusterMembership>("f").Members.Length > 1, 10);
        var (sender, receiver) = keptOutSends ? ("c", "f") : ("f", "c");
        _subscribers[receiver].Items.Clear();

        await PublishAsync(sender, 1, 1);
        await _members.AdvanceAsync(0.05);
        await (senderEnd switch
        {
            "stops" => _members.Cluster.StopAsync(sender),
            "dies" => _members.Cluster.KillAsync(sender),
            _ => Task.CompletedTask,
        });

        await _members.AdvanceUntilAsync(
            () => Seen(receiver).Contains($"{sender}1") || (senderEnd == "dies" && Seen(receiver).Contains(Gap)), 20);
    }

    [Fact]
    public async Task Crash_BeforeTheSubscribersMemberJoins_IsNoGap()
    {
        await StartAsync(3);
        await _members.Cluster.KillAsync("c");
        await _members.AdvanceAsync(15);

        await _members.AddAsync(Configure);
        await _members.AdvanceAsync(20);
        await PublishAsync("b", 1, 1);
        await _members.AdvanceAsync(1);

        Assert.Equal(["b1"], Seen("d"));
        Assert.DoesNotContain(_members.Log, static l => l is { Member: "d", Level: >= LogLevel.Warning });
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(50, true)]
    [InlineData(50, false)]
    public async Task Sender_ThatLeavesWhileTheSubscriberLooksForTheCluster_IsAGap(int seedClockError, bool seedHasTopic)
    {
        var options = new RpcTestNodeOptions { ConfigureServices = services => WrongClock.Use(services, seedClockError) };
        await _members.AddAsync(seedHasTopic ? Configure : static (_, _) => { }, options);
        await StartAsync(1);
        _members.Cluster.Add("c", builder => Configure(builder, builder.Services.AddRpcNet()));
        await _members.CutOffAsync("c");
        await _members.Cluster.StartAsync("c");

        await PublishAsync("b", 1, 1);
        await _members.Cluster.StopAsync("b");
        await _members.AdvanceAsync(2);
        await _members.Cluster.HealAsync();

        await _members.AdvanceUntilAsync(() => Seen("c") is [Gap], 10);
    }

    [Fact]
    public async Task Crash_OfAMemberWithoutTheTopic_IsNoGap()
    {
        await StartAsync(2);
        await _members.AddAsync(static (_, _) => { });
        await _members.AdvanceAsync(1);

        await _members.Cluster.KillAsync("c");
        await _members.AdvanceAsync(15);
        await PublishAsync("b", 1, 1);
        await _members.AdvanceAsync(1);

        Assert.Equal(["b1"], Seen("a"));
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(false, 0.5)]
    [InlineData(false, 12)]
    [InlineData(false, 90)]
    [InlineData(true, 2)]
    [InlineData(true, 12)]
    [InlineData(true, 90)]
    public async Task Subscriber_AwayForAWhile_GetsEachMessageOnceOrAGapAfterwards(bool isPaused, double seconds)
    {
        await StartAsync(3);
        await PublishAsync("b", 1, 1);
        await _members.AdvanceAsync(15);

        await (isPaused ? _members.Cluster.PauseAsync("c") : _members.CutOffAsync("c"));
        await PublishAsync("b", 2, 2);
        await _members.AdvanceAsync(seconds);
        await PublishAsync("b", 3, 3);
        var away = Seen("c").Count;
        await (isPaused ? _members.Cluster.ResumeAsync("c") : _members.Cluster.HealAsync());
        await _members.AdvanceUntilAsync(() => Seen("c").Contains("b3"), 40);

        // The machine of a paused process keeps what has arrived.
        Assert.Equal(seconds < 60 || isPaused ? ["b1", "b2", "b3"] : ["b1", "b3"], Seen("c").Where(static i => i != Gap));
        Assert.True(seconds > 5 ? Seen("c").Skip(away).Contains(Gap) : !Seen("c").Contains(Gap), string.Join(' ', Seen("c")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Member_ThatCameAndWentWhileTheSubscriberWasAway_IsAGap(bool isPaused)
    {
        await StartAsync(3);
        await _members.AdvanceAsync(15);

        await (isPaused ? _members.Cluster.PauseAsync("c") : Task.CompletedTask);
        _members.Cluster.Add("d", static builder => builder.Services.AddRpcNet().AddClusterTopic<PriceChanged>());
        await (isPaused ? Task.CompletedTask : _members.CutOffAsync("c"));
        await _members.AdvanceAsync(8);
        await _members.Cluster.StartAsync("d");
        await PublishAsync("d", 1, 1);
        await _members.Cluster.StopAsync("d");
        _subscribers["c"].Items.Clear();
        await (isPaused ? _members.Cluster.ResumeAsync("c") : _members.Cluster.HealAsync());

        await _members.AdvanceUntilAsync(() => Seen("c").Contains(Gap), 40);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SlowSubscriber_HoldsUpNobody_AndGetsAGapThenTheNewestMessages(bool isPaused)
    {
        await StartAsync(3);
        var gate = new TaskCompletionSource();
        _subscribers["c"].Gate = gate.Task;
        await (isPaused ? _members.Cluster.PauseAsync("c") : Task.CompletedTask);

        for (var first = 1; first <= 100; first += 10)
        {
            await PublishAsync("b", first, first + 9, bytes: 500_000);
            await _members.AdvanceUntilAsync(() => Seen("a").Count == first + 9, 0.5);
        }

        await (isPaused ? _members.Cluster.ResumeAsync("c") : Task.CompletedTask);
        await _members.AdvanceAsync(1);
        await _members.RunAsync(async () => gate.SetResult());
        await _members.AdvanceAsync(1);

        Assert.Equal(Expect("b", 1, 100), Seen("a"));
        Assert.Equal([Gap, .. Expect("b", 68, 100)], Seen("c").TakeLast(34));
        Assert.InRange(Seen("c").Count, 34, 36);
        Assert.Contains(_members.Log, static l => l is { Member: "c", Id: 3100 });
    }

    [Fact]
    public async Task Gaps_ForTheSameReason_AreLoggedOnce()
    {
        await StartAsync(2);

        for (var burst = 0; burst < 3; burst++)
        {
            await PublishAsync("b", 1, 40, bytes: 1_000_000);
            await _members.AdvanceAsync(1);
        }

        Assert.True(Seen("a").Count(static item => item == Gap) >= 3);
        Assert.Single(_members.Log, static l => l is { Member: "a", Id: 3100 } && l.Text.Contains("publishes faster"));
    }

    [Fact]
    public async Task Message_TooLargeOrNull_IsTheSendersError_AndNobodyNotices()
    {
        await StartAsync(2);
        var topic = _members.Get<IClusterTopic<PriceChanged>>("b");

        var e = await Assert.ThrowsAsync<ArgumentException>(() => PublishAsync("b", 1, 1, bytes: 1024 * 1024));
        await Assert.ThrowsAsync<ArgumentNullException>(() => _members.RunAsync(() => topic.PublishAsync(null!)));
        await PublishAsync("b", 2, 2, bytes: (1024 * 1024) - 30);
        await _members.AdvanceAsync(1);

        Assert.Contains("the limit of 1048576 bytes", e.Message);
        Assert.Equal(["b2"], Seen("a"));
    }

    [Fact]
    public async Task Message_OfAnotherType_IsAGapAndAWarning()
    {
        await StartAsync(1);
        await _members.AddAsync(static (_, rpc) => rpc.AddClusterTopic<string>(nameof(PriceChanged)));

        await _members.RunAsync(() => _members.Get<IClusterTopic<string>>("b").PublishAsync("42"));
        await _members.AdvanceAsync(1);

        Assert.Equal([Gap], Seen("a"));
        Assert.Single(_members.Log, static l => l.Id == 3101);
    }

    [Fact]
    public async Task Message_WithNullInAMemberThatRefusesIt_WarnsThePublisher()
    {
        await _members.AddAsync(static (_, rpc) => rpc.AddClusterTopic<ItemRenamed>());
        var topic = _members.Get<IClusterTopic<ItemRenamed>>("a");

        await _members.RunAsync(() => topic.PublishAsync(new("tea")));
        Assert.DoesNotContain(_members.Log, static l => l.Id == 3103);
        await _members.RunAsync(() => topic.PublishAsync(new(null!)));
        await _members.RunAsync(() => topic.PublishAsync(new(null!)));

        Assert.Contains("ItemRenamed.Name", Assert.Single(_members.Log, static l => l.Id == 3103).Text);
    }

    [Fact]
    public async Task Streams_WithMalformedFrames_AreEnded_AndHarmNobody()
    {
        await StartAsync(2);
        var random = new Random(33);
        byte[] addressee = [8, .. "a rpcnet"u8];
        byte[] ends = [.. addressee, 1, (byte)'x', .. new byte[8]];
        byte[][] starts =
            [[], [1, 1, (byte)'a'], [1, .. addressee], [1, .. ends], [2, .. ends], [9, .. ends], [1, .. ends, 12, .. "PriceChanged"u8], [2]];

        await _members.RunAsync(async () =>
        {
            await using var connection = await _members.Cluster.Network.CreateTransport("stranger").ConnectAsync(new TransportConnectOptions
            {
                EndPoint = _members.Cluster["a"].Address,
                ApplicationProtocols = [ClusterProtocol.Alpn],
                Tls = Members.Tls,
            });
            for (var i = 0; i < 300; i++)
            {
                byte[] frame = [.. starts[i % starts.Length], .. random.GetItems<byte>([0, 1, 127, 255], random.Next(40))];
                await using var stream = await connection.OpenStreamAsync(TransportStreamDirection.Bidirectional);
                await Record.ExceptionAsync(async () =>
                {
                    await stream.WriteAsync((byte[])[.. BitConverter.GetBytes(i % 7 == 0 ? random.Next(-9, int.MaxValue) : frame.Length), .. frame], endStream: true);
                    while (await stream.ReadAsync(new byte[256]) > 0)
                    {
                    }
                });
            }

            Assert.False(connection.Closed.IsCompleted);
        });
        await PublishAsync("a", 1, 1);
        await _members.AdvanceAsync(1);

        Assert.Equal(["a1"], Seen("b"));
        Assert.DoesNotContain(_members.Log, static l => l.Level >= LogLevel.Warning);
    }

    [Fact]
    public void Gap_HasNoMessage() => Assert.Throws<InvalidOperationException>(static () => default(TopicItem<int>).Message);

    [Fact]
    public void Topics_WithTheSameNameOrType_AreRefused()
    {
        var rpc = new ServiceCollection().AddRpcNet().AddClusterTopic<PriceChanged>().AddClusterTopic<PriceChanged>();

        Assert.Throws<ArgumentException>(() => rpc.AddClusterTopic<PriceChanged>("prices"));
        Assert.Throws<ArgumentException>(() => rpc.AddClusterTopic<int>(nameof(PriceChanged)));
        Assert.Contains("Set such a name", Assert.Throws<ArgumentException>(() => rpc.AddClusterTopic<List<int>>()).Message);
    }

    [Fact]
    public void Topic_AddedByAGenericMethod_IsRefusedAtOnce()
    {
        static void Add<T>()
            where T : notnull => new ServiceCollection().AddRpcNet().AddClusterTopic<T>();

        Assert.Contains("not with a type parameter", Assert.Throws<InvalidOperationException>(Add<Unseen>).Message);
    }

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    private static List<string> Expect(string sender, int first, int last) => [.. Enumerable.Range(first, last - first + 1).Select(n => $"{sender}{n}")];

    private async Task StartAsync(int count)
    {
        await _members.AddAsync(count, Configure);
        await _members.AdvanceAsync(1);
    }

    /// <summary>A member that fails while it hears the others is put on probation: it runs, but counts as failed.</summary>
    private async Task KeepOutAsync(string member)
    {
        var others = _members.Running.Except([member]).ToList();
        await _members.AdvanceAsync(15);
        foreach (var other in others)
        {
            _members.Cluster.Network.PartitionOneWay(TransportOf(member), TransportOf(other));
        }

        await _members.AdvanceUntilAsync(() => others.All(IsOutAt), 15);
        await _members.Cluster.HealAsync();
        await _members.AdvanceAsync(4);
        Assert.True(others.All(IsOutAt), _members.Story);

        InMemoryTransport TransportOf(string name) => (InMemoryTransport)_members.Get<ITransport>(name);

        bool IsOutAt(string other) => _members.Get<IClusterMembership>(other).Members.All(m => m.Id.Value != member);
    }

    private void Configure(HostApplicationBuilder builder, IRpcNetBuilder rpc) => rpc.AddClusterTopic<PriceChanged>().Services.AddHostedService(services =>
        _subscribers[builder.Environment.ApplicationName] = new Subscriber(services.GetRequiredService<IClusterTopic<PriceChanged>>()));

    private List<string> Seen(string member) => [.. _subscribers[member].Items];

    private Task PublishAsync(string member, int first, int last, int bytes = 0) => _members.RunAsync(async () => Publish(member, first, last, bytes));

    private void Publish(string member, int first, int last, int bytes = 0)
    {
        for (var number = first; number <= last; number++)
        {
            Assert.True(_members.Get<IClusterTopic<PriceChanged>>(member).PublishAsync(new PriceChanged(number, new byte[bytes])).AsTask().IsCompletedSuccessfully);
        }
    }

    private sealed class Subscriber(IClusterTopic<PriceChanged> topic) : BackgroundService
    {
        public ConcurrentQueue<string> Items { get; } = new();

        public Task Gate { get; set; } = Task.CompletedTask;

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await foreach (var item in topic.SubscribeAsync(stoppingToken))
            {
                Items.Enqueue(item.IsGap ? Gap : $"{item.Sender}{item.Message.Number}");
                await Gate;
            }
        }
    }

    private sealed class SlowStop(Func<Task> stop) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => stop();
    }
}
