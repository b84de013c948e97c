using System.Buffers;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Nerdbank.MessagePack;
using RpcNet.Descriptions;
using RpcNet.Serialization.Tests.Versions.Events;
using RpcNet.Testing;

namespace RpcNet.Serialization.Tests.Versions;

public sealed class UnknownDerivedTypeTests
{
    private static readonly Dictionary<string, IRpcSerializer> s_serializers = new()
    {
        ["codecs"] = MessagePackRpcSerializer.Default,
        ["library"] = new MessagePackRpcSerializer(new MessagePackSerializer()),
        ["camelCase"] = new MessagePackRpcSerializer(new MessagePackSerializer { PropertyNamingPolicy = MessagePackNamingPolicy.CamelCase }),
    };

    public static TheoryData<string, string> Pairs => new()
    {
        { "codecs", "codecs" }, { "codecs", "library" }, { "library", "codecs" }, { "camelCase", "camelCase" },
    };

    [Theory]
    [MemberData(nameof(Pairs))]
    public void ConcreteBase_ReadsWhatSystemTextJsonReads(string from, string to)
    {
        NewConcrete[] values = [new(1), new NewPaid(2, 20), new NewRefunded(3, 30), new(4, new NewRefunded(5, 50))];
        foreach (var value in values)
        {
            Assert.Equal(value, Send<NewConcrete, NewConcrete>(from, to, value));
            Assert.Equal(JsonSerializer.Deserialize<Tolerant>(JsonSerializer.Serialize(value)), Send<NewConcrete, Tolerant>(from, to, value));
        }
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public void ConcreteBase_AndAPeerThatIgnoresJsonDerivedType_ReadEachOther(string from, string to)
    {
        Assert.Equal(new(1), Send<Plain, Strict>(from, to, new(1)));
        Assert.Equal(new(1), Send<Strict, Plain>(from, to, new(1)));
        Assert.Equal(new(1), Send<Strict, Plain>(from, to, new StrictPaid(1, 10)));
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public void AbstractBase_WithAFallback_GetsItsMembers(string from, string to)
    {
        Batch<NewAbstract> sent = new([new NewStarted(1), new NewPaused(2, "a"), new NewFailed(3, "b"), new NewStarted(4)], After: 5);
        var received = Send<Batch<NewAbstract>, Batch<Open>>(from, to, sent);
        Assert.Equal([new OpenStarted(1), new Unknown(2), new Unknown(3), new OpenStarted(4)], received.Items);
        Assert.Equal(5, received.After);
        Assert.Equal(received.Items, Send<Batch<Open>, Batch<Open>>(from, to, received).Items);
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public void UnknownTag_WithoutAFallback_IsRefused(string from, string to)
    {
        AssertRefused(() => Send<NewConcrete, Strict>(from, to, new NewRefunded(1, 10)));
        AssertRefused(() => Send<INewUnion, IClosedUnion>(from, to, new Second(1, "a")));
    }

    [Fact]
    public void UnknownTag_ThatIsThePlaceOfANamedType_IsRefused() =>
        AssertRefused(static () => Send<NewAbstract, Closed>("codecs", "codecs", new NewPaused(1, "a")));

    [Theory]
    [MemberData(nameof(Pairs))]
    public void Union_WithAFallback_GetsItsMembers(string from, string to)
    {
        Assert.Equal(new First(1), Send<INewUnion, OpenUnion>(from, to, new First(1)));
        Assert.Equal(new Other(2), Send<INewUnion, OpenUnion>(from, to, new Second(2, "a")));
    }

    /// <summary>The lists are long enough to travel without the names of their members.</summary>
    [Fact(Timeout = 60_000)]
    public async Task Calls_ToANewerServer_GoOn()
    {
        await using var server = await StartAsync();
        var client = new FeedClient(server.Channel);
        var batches = await client.Watch(CancellationToken.None).ToListAsync();
        Assert.Equal([0, 1], batches.Select(static b => b.After));
        Assert.All(batches, static b => Assert.Equal(Repeat<Open>(new OpenStarted(1), new Unknown(2), new Unknown(3)), b.Items));

        var copy = await client.Copy(new(Repeat<Tolerant>(new(1), new TolerantPaid(2, 20)), After: 0), CancellationToken.None);
        Assert.Equal([.. Repeat<Tolerant>(new(1), new TolerantPaid(2, 20)), new(9)], copy.Items);
    }

    [Fact(Timeout = 60_000)]
    public async Task Tool_ReadsAndWritesInlineTags()
    {
        await using var server = await StartAsync();
        var method = (await RpcServerDescription.GetAsync(server.Channel)).Methods.Single(static m => m.Name == "Copy");
        var request = JsonElement.Parse("""{"Items":[{"Id":1},{"$type":"paid","Id":2,"Sum":20}],"After":0}""");
        var items = (await method.InvokeAsync(server.Channel, request).SingleAsync()).GetProperty("Items");
        Assert.Equal(
            ["Id=1", "$type=paid Sum=20 Id=2", "$type=NewRefunded Sum=90 Id=9"],
            items.EnumerateArray().Select(static item => string.Join(
                ' ', item.EnumerateObject().Where(static p => p.Name != "Cause").Select(static p => $"{p.Name}={p.Value}"))));
    }

    private static Task<RpcTestHost> StartAsync() =>
        RpcTestHost.StartAsync(static builder => builder.Services.AddRpcNet().AddService<INewFeed>(new Feed()));

    private static List<T> Repeat<T>(params T[] items) => [.. Enumerable.Repeat(items, 40).SelectMany(static all => all)];

    private static void AssertRefused(Func<object> send) =>
        Assert.Contains("add [RpcFallbackType]", Assert.Throws<RpcSerializationException>(send).Message, StringComparison.Ordinal);

    private static TTo Send<TFrom, TTo>(string from, string to, TFrom value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        s_serializers[from].Serialize(buffer, value);
        var payload = buffer.WrittenMemory;
        var received = s_serializers[to].Deserialize<TTo>(ref payload);
        Assert.Equal(0, payload.Length);
        return received;
    }

    private sealed class Feed : INewFeed
    {
        public IAsyncEnumerable<Batch<NewAbstract>> Watch(CancellationToken cancellationToken) => AsyncEnumerable.Range(0, 2)
            .Select(static i => new Batch<NewAbstract>(Repeat<NewAbstract>(new NewStarted(1), new NewPaused(2, "a"), new NewFailed(3, "b")), i));

        public Task<Batch<NewConcrete>> Copy(Batch<NewConcrete> batch, CancellationToken cancellationToken) =>
            Task.FromResult(batch with { Items = [.. batch.Items, new NewRefunded(9, 90)] });
    }
}
