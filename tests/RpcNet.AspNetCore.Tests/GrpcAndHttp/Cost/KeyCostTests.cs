using System.Buffers;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using AspNetCore.Tests.GrpcAndHttp.GrpcCode;
using AspNetCore.Tests.GrpcAndHttp.Libraries;
using Google.Protobuf;
using Grpc.Core;
using Nerdbank.MessagePack;

namespace AspNetCore.Tests.GrpcAndHttp.Cost;

/// <summary>Keys that would take quadratic time are sorted or refused, also where another library creates the collection.</summary>
public sealed class KeyCostTests(CostFixture fixture) : IClassFixture<CostFixture>
{
    private const int Count = 8000;
    private const string Refusal = "Too many keys";

    private static readonly long[] Ordinary = Multiples(1000);
    private static readonly long[] SameHash = Multiples((1L << 32) + 1);
    private static readonly long[] SameBucket = Multiples(GrownSize(Count));

    [Theory]
    [InlineData("""{"Map":{*}}""", "\"#\":0")]
    [InlineData("""{"M\u0061p":{*}}""", "\"#\":0")]
    [InlineData("""{"ReadOnly":{*}}""", "\"#\":0")]
    [InlineData("""{"Concurrent":{*}}""", "\"#\":0")]
    [InlineData("""{"Immutable":{*}}""", "\"#\":0")]
    [InlineData("""{"Enums":{*}}""", "\"#\":0")]
    [InlineData("""{"Doubles":{*}}""", "\"~\":0")]
    [InlineData("""{"Set":[*]}""", "#")]
    [InlineData("""{"Quoted":[*]}""", "\"#\"")]
    [InlineData("""{"Records":[*]}""", """{"Value":#}""")]
    [InlineData("""{"Items":[{"Named":{"a":{"$type":"more","More":{*}}}}]}""", "\"#\":0")]
    public void RpcJson_WithCollidingKeys_IsRefused(string shape, string entry)
    {
        Assert.NotNull(Wire.Read<JsonTables>(PackJson(Fill(shape, entry, Ordinary))));
        Wire.AssertNotRead<JsonTables>(PackJson(Fill(shape, entry, SameHash)), Refusal);
        Wire.AssertNotRead<JsonTables>(PackJson(Fill(shape, entry, SameBucket)), Refusal);
    }

    [Fact]
    public void RepeatedKeys_AreRefusedOnlyInALongChain()
    {
        const string Shape = """{"Set":[*]}""";
        var repeats = Enumerable.Repeat(SameBucket[0], 5 * Count).ToList();
        Assert.Equal(Count + 1, Wire.Read<JsonTables>(PackJson(Fill(Shape, "#", [.. Ordinary, .. repeats]))).Set!.Count);
        Wire.AssertNotRead<JsonTables>(PackJson(Fill(Shape, "#", [.. SameBucket[..2000], .. Ordinary[..3000], .. repeats])), Refusal);
    }

    [Fact]
    public void SortedList_InDescendingJson_IsFilledInOrder()
    {
        var inner = Fill("""{"Sorted":{ "1000":1, *, "1000":2 }}""", " \"#\" : 0", Enumerable.Reverse(Ordinary));
        var outer = Fill("""{"Named":{"z":""" + inner + ",*}}", "\"#\":null", Ordinary);
        RankConverter.Order = [];
        var named = Wire.Read<JsonTables>(PackJson(outer)).Named!;
        var inserted = RankConverter.Order[^Count..];

        Assert.Equal(inserted.Order(), inserted);
        Assert.Equal((Count + 1, Count, 2), (named.Count, named["z"]!.Sorted!.Count, named["z"]!.Sorted![(Rank)1000]));
    }

    [Theory]
    [InlineData(nameof(ICost.Json), """{"Map":{*}}""")]
    [InlineData(nameof(ICost.Extensible), """{"MAP":{*}}""")]
    [InlineData(nameof(ICost.Filled), """{"map":{*}}""")]
    [InlineData(nameof(ICost.Protobuf), """{"wide":{*}}""")]
    public async Task Http_WithCollidingKeys_IsRefused(string method, string shape)
    {
        Assert.InRange((await fixture.PostAsync(method, Fill(shape, "\"#\":0", Ordinary))).Status, 200, 204);
        foreach (var keys in new[] { SameHash, SameBucket })
        {
            var (status, body) = await fixture.PostAsync(method, Fill(shape, "\"#\":0", keys));
            Assert.Equal(400, status);
            Assert.Contains(Refusal, body, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("int64")]
    [InlineData("sint32")]
    [InlineData("fixed64")]
    [InlineData("merged")]
    [InlineData("nested")]
    [InlineData("unknown")]
    [InlineData("group")]
    public Task Protobuf_WithCollidingKeys_IsRefused(string shape) =>
        AssertOnlyBadIsRefusedAsync(Encode(shape, Ordinary), Encode(shape, SameBucket), Refusal);

    [Fact]
    public Task Protobuf_ThatRepeatsAOneofManyTimes_IsRefused()
    {
        return AssertOnlyBadIsRefusedAsync(Join(keysInEach: 100), Join(keysInEach: 1), "occurs too often");

        static byte[] Join(int keysInEach) => Field(
            Table.ItemsFieldNumber,
            [.. Ordinary[..500].Chunk(keysInEach).SelectMany(static keys => Field(Table.NextFieldNumber, Encode("int64", keys)))]);
    }

    /// <summary>A reader that looks ahead on each level would report the missing end first.</summary>
    [Fact]
    public void Protobuf_AsNestedMaps_IsReadWithoutLookingAhead() =>
        Wire.AssertNotRead<Table>([0x81, 0xA4, .. "Next"u8, 0x82, 0xA6, .. "Number"u8, 0xC3], "Expected an integer");

    [Fact]
    public void BigIntegers_ThatCollideWithEverySeed_GetOtherHashCodes()
    {
        // In xxHash32, the fifth word undoes what the first word has changed.
        const uint Prime1 = 2654435761, InverseOfPrime2 = 3066638151;
        var keys = Enumerable.Range(1, 20).Select(static i => (uint)i * InverseOfPrime2)
            .Select(static i => new BigInteger(MemoryMarshal.AsBytes<uint>([i << 19, 0, 0, 0, 0 - (i * Prime1), 0, 0, 1])));
        var sent = keys.ToDictionary(static key => key, static _ => new Checked(1));
        var received = Wire.Read<Dictionary<BigInteger, Checked>>(Wire.Write(sent));
        Assert.InRange(received.Keys.DistinctBy(received.Comparer.GetHashCode).Count(), 15, 20);
    }

    [Fact]
    public async Task InvalidValue_WithAHugeKey_IsNamedByItsIndex()
    {
        var (_, body) = await fixture.PostAsync(nameof(ICost.Huge), $"{{\"{new string('7', 200)}\":{{\"count\":0}}}}");
        Assert.Contains("value[0].count", body, StringComparison.Ordinal);
    }

    private async Task AssertOnlyBadIsRefusedAsync(byte[] good, byte[] bad, string refusal)
    {
        Assert.Equal(Table.Parser.ParseFrom(good), Wire.Read<Table>(Wire.Write(good)));
        Wire.AssertNotRead<Table>(Wire.Write(bad), refusal);
        Wire.AssertNotRead<Table>(Wire.Write(bad[..^1]), refusal);

        var bytes = Marshallers.Create(static b => b, static b => b);
        var method = new Method<byte[], byte[]>(MethodType.Unary, "tables.Tables", "Take", bytes, bytes);
        var invoker = fixture.Deployment.ChannelOf(Way.Direct).CreateCallInvoker();
        await invoker.AsyncUnaryCall(method, null, default, good);
        var error = await Assert.ThrowsAsync<RpcException>(async () => await invoker.AsyncUnaryCall(method, null, default, bad));
        Assert.Contains(refusal, error.Message, StringComparison.Ordinal);
    }

    private static long[] Multiples(long step) => [.. Enumerable.Range(1, Count).Select(i => i * step)];

    private static int GrownSize(int count)
    {
        var table = new Dictionary<int, int>();
        while (table.Count < count)
        {
            table.Add(table.Count, 0);
        }

        return table.Capacity;
    }

    /// <summary>Replaces * with the entries. In an entry, # is the key, and ~ is the double with the key's bits.</summary>
    internal static string Fill(string shape, string entry, IEnumerable<long> keys)
    {
        var entries = entry.Contains('~')
            ? keys.Select(key => entry.Replace("~", $"{BitConverter.Int64BitsToDouble(key)}"))
            : keys.Select(key => entry.Replace("#", $"{key}"));
        return shape.Replace("*", string.Join(',', entries));
    }

    internal static byte[] PackJson(string json)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.Write(new Nerdbank.MessagePack.Extension(20, Encoding.UTF8.GetBytes(json)));
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Protobuf merges messages that follow each other, so the test needs no dictionary with these keys.</summary>
    private static byte[] Encode(string shape, long[] keys) => shape switch
    {
        "nested" => Field(Table.ItemsFieldNumber, Field(Table.NamedFieldNumber, Field(2, Encode("int64", keys)))),
        "group" => [(9 << 3) | 3, .. Encode("unknown", keys), (9 << 3) | 4],
        _ => [.. keys.SelectMany(key => Encode(shape, key))],
    };

    private static byte[] Encode(string shape, long key) => shape switch
    {
        "int64" => new Table { Wide = { [key] = 1 } }.ToByteArray(),
        "sint32" => new Table { Zigzag = { [(int)-key] = 1 } }.ToByteArray(),
        "fixed64" => new Table { Fixed = { [(ulong)key] = 1 } }.ToByteArray(),
        "merged" => Field(Table.PartFieldNumber, Encode("int64", key)),
        _ => Field((int)key, [1]),
    };

    private static byte[] Field(int number, byte[] value)
    {
        var buffer = new byte[value.Length + 10];
        using var output = new CodedOutputStream(buffer);
        output.WriteTag(number, WireFormat.WireType.LengthDelimited);
        output.WriteBytes(ByteString.CopyFrom(value));
        return buffer[..(int)output.Position];
    }
}
