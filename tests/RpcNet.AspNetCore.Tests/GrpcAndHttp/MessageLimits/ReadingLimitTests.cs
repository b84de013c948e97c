using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using AspNetCore.Tests.GrpcAndHttp.Cost;
using AspNetCore.Tests.GrpcAndHttp.GrpcCode;
using Grpc.Core;
using RpcNet.Cluster;
using RpcNet.Serialization;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.MessageLimits;

[Collection(nameof(Allocations))]
[Tier(Tier.CI)]
public sealed class ReadingLimitTests
{
    private const int Small = 1 << 20, Default = 4 << 20;

    /// <summary>A <see cref="Row"/> and its place in a list.</summary>
    private const int RowBytes = 320;

    private static readonly string[] Members = [.. typeof(Batch).GetProperties().Select(static p => p.Name)];

    /// <summary>Each creates a value with that many items.</summary>
    private static readonly (string Name, Func<int, Ordinary> Create)[] Shapes =
    [
        ("small objects", static n => new() { SmallObjects = Items(n, static i => new OldRow { Id = i % 100 }) }),
        ("lines", static n => new() { Lines = Items(n, CreateLine) }),
        ("strings", static n => new() { Strings = Items(n, static i => $"{i % 1000:000}") }),
        ("text", static n => new() { Text = new string('é', n) }),
        ("numbers by number", static n => new() { ByNumber = Enumerable.Range(0, n).ToDictionary(static i => i, static i => i % 100) }),
        ("texts by name", static n => new() { ByName = Enumerable.Range(0, n).ToDictionary(static i => $"k{i}", static _ => "v") }),
        ("immutable", static n => new() { Immutable = Items(n, static i => i).ToImmutableDictionary(static i => $"key {i}") }),
        ("set", static n => new() { Set = [.. Enumerable.Range(0, n)] }),
        ("nested lists", static n => new() { Nested = Items(n, static i => new List<int> { i, 1, 2 }) }),
        ("small numbers", static n => new() { SmallNumbers = Items(n, static i => i % 100L) }),
        ("decimals", static n => new() { Decimals = Items(n, static i => i / 100m) }),
        ("enums", static n => new() { Enums = Items(n, static i => (DayOfWeek)(i % 7)) }),
        ("byte arrays", static n => new() { Chunks = Items(n, static _ => new byte[4]) }),
        ("bytes", static n => new() { Bytes = new byte[n] }),
        ("untyped", static n => new() { Untyped = Items<object>(n, static i => i) }),
        ("JSON element", static n => new() { Element = JsonSerializer.SerializeToElement(Items(n, CreateLine)) }),
        ("library", static n => new() { Library = new() { Value = Items(n, CreateLine) } }),
        ("library text", static n => new() { LibraryText = new() { Value = new string('€', n) } }),
        ("grid", static n => new() { Grid = new double[n, 4] }),
        ("attributed", static n => new() { Attributed = new() { Rows = Items(n, static i => new OldAttributedRow { Id = i }) } }),
        ("JSON", static n => new() { Json = new() { Rows = Items(n, static i => new OldRow { Id = i }) } }),
        ("protobuf", static n => new() { Protobuf = new() { Notes = { Items(n, static i => new Doors.Protos.Note { Text = $"n{i}" }) } } }),
    ];

    public static TheoryData<string> Readers => new(Members);

    /// <summary>Without the limit, the objects would take more than twice as much.</summary>
    [Theory]
    [InlineData(Place.Request, false)]
    [InlineData(Place.RequestItem, true)]
    [InlineData(Place.Response, false)]
    [TierData(Tier.Nightly, Place.RequestItem, false)]
    [TierData(Tier.Nightly, Place.ResponseItem, false)]
    public async Task EachReader_StopsAtTheLimit(Place place, bool usesShapes)
    {
        await using var rows = await RowsFixture.StartAsync(Small, usesShapes);

        // Nerdbank.MessagePack creates these arrays in one step.
        foreach (var member in Members.Where(m => !usesShapes || m != nameof(Batch.GridOfStructs)))
        {
            await rows.SendAsync(place, member, count: 1000);
            await AssertStopsAsync(rows, place, member, count: 200_000, Small, maxMebibytes: 36);
        }
    }

    [Theory(Timeout = 300_000)]
    [InlineData(Place.Request)]
    [TierData(Tier.Nightly, Place.RequestItem)]
    [TierData(Tier.Nightly, Place.Response)]
    [TierData(Tier.Nightly, Place.ResponseItem)]
    public Task Rows_ArriveJustBelowTheLimit_AndAreRefusedAboveIt(Place place) =>
        CappedProcess.RunAsync(Allocations.SmallHeapMebibytes, async () =>
        {
            const int AtLimit = 16 * Default / RowBytes;
            await using var rows = await RowsFixture.StartAsync(Default);
            foreach (var count in new[] { AtLimit * 102 / 100, 700_000 })
            {
                await AssertStopsAsync(rows, place, nameof(Batch.Generated), count, Default, maxMebibytes: 100);
            }

            // Ten times the limit needs smaller items than rows.
            await AssertStopsAsync(rows, place, nameof(Batch.Structs), 10 * AtLimit, Default, maxMebibytes: 100);
            await rows.SendAsync(place, nameof(Batch.Generated), AtLimit * 98 / 100);
        });

    /// <summary>Any thread's allocation can fail in a full heap, and that can end the process.</summary>
    [Theory(Timeout = 300_000)]
    [InlineData(Place.Request)]
    [TierData(Tier.Nightly, Place.RequestItem)]
    [TierData(Tier.Nightly, Place.Response)]
    [TierData(Tier.Nightly, Place.ResponseItem)]
    public Task Rows_BesideALargeCache_StopBeforeTheHeapIsFull(Place place) =>
        CappedProcess.RunAsync(Allocations.SmallHeapMebibytes, async () =>
        {
            await using var rows = await RowsFixture.StartAsync(Default);
            var cache = Enumerable.Range(0, 110).Select(static _ => new byte[1 << 20]).ToList();
            var failedAllocations = 0;
            AppDomain.CurrentDomain.FirstChanceException += (_, e) =>
                failedAllocations += e.Exception.GetType() == typeof(OutOfMemoryException) ? 1 : 0;

            Task SendAsync() => rows.SendAsync(place, nameof(Batch.Generated), count: 400_000);
            await Allocations.AssertStopsAsync($"{place}", maxMebibytes: 80, SendAsync, "ran out of memory");

            // The garbage of the refused message doesn't count against the next one.
            await rows.SendAsync(place, nameof(Batch.Generated), count: 30_000);
            Assert.Equal(0, failedAllocations);
            GC.KeepAlive(cache);
        });

    /// <summary>Each has its own process, because the arrays that Nerdbank.MessagePack pools keep their items for a while.</summary>
    [Theory(Timeout = 300_000)]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Readers))]
    public Task EachReader_SurvivesAFullMessage_InASmallHeap(string member) =>
        CappedProcess.RunAsync(Allocations.SmallHeapMebibytes, async () =>
        {
            await using var rows = await RowsFixture.StartAsync(Default);
            await AssertStopsAsync(rows, Place.Request, member, count: 800_000, Default, maxMebibytes: 150);
        });

    [Theory(Timeout = 300_000)]
    [InlineData(Small, false)]
    [TierData(Tier.Nightly, Default, false)]
    [TierData(Tier.Nightly, Default, true)]
    public async Task OrdinaryMessage_OfTheLargestSize_Arrives(int limit, bool usesShapes)
    {
        await using var rows = await RowsFixture.StartAsync(limit, usesShapes);
        var refused = new List<string>();

        // The buffers in which Nerdbank.MessagePack collects so many short entries count too.
        foreach (var (name, create) in Shapes.Where(s => !usesShapes || s.Name is not ("texts by name" or "immutable")))
        {
            // Later items are larger, so the second estimate is a little below the limit.
            var count = (int)(10_000L * limit / SizeOf(create(10_000)));
            var value = create((int)(0.99 * count * limit / SizeOf(create(count))));
            Assert.InRange(SizeOf(value), limit * 0.9, limit);
            if (await Record.ExceptionAsync(() => rows.Client.EchoAsync(value)) is { } failure)
            {
                refused.Add($"{name}: {failure.Message}");
            }
        }

        Assert.True(refused.Count == 0, string.Join('\n', refused));
    }

    [Fact]
    public async Task Request_ThatExpands_IsNotSentToAnotherServer()
    {
        await using var rows = await RowsFixture.StartAsync(Small);
        await rows.Deployment.AddWorkerAsync();
        await rows.WaitForWorkersAsync(2);

        await AssertStopsAsync(rows, Place.Request, nameof(Batch.Generated), count: 200_000, Small, maxMebibytes: 30);
    }

    [Fact]
    public async Task DeclaredError_ThatExpands_BecomesAnOrdinaryFault()
    {
        await using var rows = await RowsFixture.StartAsync(Small);

        var small = await Assert.ThrowsAsync<RpcFaultException>(() => rows.SendAsync(Place.Response, "error", count: 100));
        var large = await Assert.ThrowsAsync<RpcFaultException>(() => rows.SendAsync(Place.Response, "error", count: 1200));

        Assert.True(small.Error is RowsException, $"{small}");
        Assert.Equal((RpcStatusCode.FailedPrecondition, null), (large.Status, large.Error));
        Assert.Contains("MaxResponseBytes", large.InnerException!.Message);
    }

    [Theory]
    [InlineData(Way.Direct)]
    [InlineData(Way.Gateway)]
    public async Task GrpcRequest_StopsAtTheLimit(Way way)
    {
        await using var rows = await RowsFixture.StartAsync(Small);
        var client = new Tables.TablesClient(rows.Deployment.ChannelOf(way));
        await client.TakeAsync(OldBatch.CreateTable(1000));

        await Allocations.AssertStopsAsync(
            $"{way}",
            maxMebibytes: 36,
            () => client.TakeAsync(OldBatch.CreateTable(400_000)).ResponseAsync,
            nameof(StatusCode.ResourceExhausted),
            "RpcNet:Server:MaxMessageBytes");
    }

    [Fact]
    public async Task TopicMessage_ThatExpands_IsAGap()
    {
        await using var host = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().AddCluster().AddClusterTopic<Batch>());
        var topic = host.Services.GetRequiredService<IClusterTopic<Batch>>();
        await using var items = topic.SubscribeAsync().GetAsyncEnumerator();
        var first = items.MoveNextAsync();
        await topic.PublishAsync(new Batch());
        await first;
        while (items.Current.IsGap)
        {
            await items.MoveNextAsync();
        }

        await topic.PublishAsync(new Batch { Protobuf = OldBatch.CreateTable(400_000) });

        Assert.True(await items.MoveNextAsync());
        Assert.True(items.Current.IsGap);
    }

    private static Task AssertStopsAsync(RowsFixture rows, Place place, string member, int count, int limit, int maxMebibytes) =>
        Allocations.AssertStopsAsync(
            $"{place}, {member}, {count}",
            maxMebibytes,
            () => rows.SendAsync(place, member, count),
            $"{16 * limit} bytes of objects",
            place is Place.Request or Place.RequestItem ? "RpcNet:Server:MaxMessageBytes" : "MaxResponseBytes");

    private static Line CreateLine(int id) => new(id, $"Line {id}", id / 100m, IsOpen: true);

    private static List<T> Items<T>(int count, Func<int, T> create) => [.. Enumerable.Range(0, count).Select(create)];

    private static int SizeOf(Ordinary value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(bytes, value);
        return bytes.WrittenCount;
    }
}
