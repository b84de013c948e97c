using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using RpcNet.Core.Tests.Support;
using RpcNet.Descriptions;
using RpcNet.Serialization;
using RpcNet.Server;

namespace RpcNet.Core.Tests.Descriptions;

/// <summary>Calls a server with JSON alone, whose handlers see real .NET objects.</summary>
public sealed class DescriptionTests : IAsyncLifetime
{
    private RpcFixture _fixture = null!;
    private RpcServerDescription _server = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _fixture = await RpcFixture.StartAsync(services: static map => map
            .AddService<IDescribed>(new Described())
            .Map("tests.v1.Plain/Reverse", static (bytes, _, _) => new(bytes.ToArray().Reverse().ToArray()))
            .AddBuiltInServices());
        _server = await RpcServerDescription.GetAsync(_fixture.Channel, cancellationToken: Token);
    }

    public ValueTask DisposeAsync() => _fixture.DisposeAsync();

    [Fact]
    public void Description_HasWhatTheContractSays()
    {
        var method = Find("EchoSimple");
        Assert.Equal((RpcMethodKind.Unary, true, TimeSpan.FromSeconds(5)), (method.Kind, method.Idempotent, method.Timeout));
        Assert.Equal(["left", "number", "data"], Find("Join").Json.GetProperty("request").GetProperty("properties").EnumerateObject().Select(static p => p.Name));
        Assert.Equal(RpcMethodKind.Bidirectional, Find("Discount").Kind);
        Assert.False(Find("Reset").Json.TryGetProperty("request", out _));
        Assert.False(Find("Reset").Json.TryGetProperty("output", out _));
        Assert.DoesNotContain("Computed", _server.Json.GetRawText());
    }

    [Fact]
    public async Task SimpleTypes_KeepTheirValues()
    {
        const string Json = """
            {"Bool":true,"SByte":-128,"Byte":255,"Short":-32768,"UShort":65535,"Int":-2147483648,"UInt":4294967295,"Long":-9223372036854775808,
            "ULong":18446744073709551615,"Float":1.1,"Double":1E+300,"Decimal":79228162514264337593543950335,"Half":1.5,
            "Big":123456789012345678901234567890,"Int128":-170141183460469231731687303715884105728,"UInt128":340282366920938463463374607431768211455,
            "Char":"é","Rune":"😀","Text":"a \"b\"","Uri":"https://example.com/a?b","Version":"1.2.3","DateTime":"2026-01-31T12:00:00.1234567Z",
            "DateTimeOffset":"2026-01-31T12:00:00+01:00","TimeSpan":"1.02:03:04.5000000","TimeOnly":"23:59:59.0000000","DateOnly":"2026-01-31",
            "Guid":"0f8fad5b-d9cb-469f-a165-70867728950e","Colour":"Green","Rights":"Read, Write"}
            """;
        await AssertEchoAsync("EchoSimple", Json.ReplaceLineEndings(""));
        Assert.Equal(Described.Last!.Guid, Guid.Parse("0f8fad5b-d9cb-469f-a165-70867728950e"));
        Assert.Equal((Colour.Green, Rights.Read | Rights.Write, 1.1f), (Described.Last.Colour, Described.Last.Rights, Described.Last.Float));
    }

    [Fact]
    public async Task NestedTypes_KeepTheirValues() => await AssertEchoAsync("EchoNested", """
        {"Number":null,"Text":"t","Bytes":"AAE=","Memory":"Ag==","Items":[{"Name":"a","cost":1.50,"Count":2}],"Rows":[[1,2],[],[3]],"Grid":[[1,2],[3,4]],
        "Set":["x"],"ByName":{"a":null,"b":{"Name":"b","cost":0,"Count":1}},"ByNumber":{"-1":"minus","7":"seven"},
        "ByColour":{"Green":"0f8fad5b-d9cb-469f-a165-70867728950e"},"Pair":[3,"c"],
        "Inner":{"Number":1,"Text":null,"Bytes":"","Memory":"","Items":[],"Rows":[],"Grid":[[0]],"Set":[],"ByName":{},"ByNumber":{},"ByColour":{},"Pair":[0,""],
        "Inner":null,"Colour":null,"Figure":null,"Keyed":null},
        "Colour":"Red","Figure":{"$type":"group","Figures":[{"$type":"Circle","Radius":1.5}]},"Keyed":{"Left":1,"Right":"r","Last":5}}
        """.ReplaceLineEndings(""));

    [Fact]
    public async Task PrivateStateAndJson_KeepTheirValues() => await AssertEchoAsync(
        "EchoLedger", """{"Balance":1.50,"Notes":["a"],"Extra":[1.10,null,123456789012345678901234567890],"Settings":{"a":2.0},"Parent":null,"Name":"n"}""");

    [Fact]
    public async Task Result_WithACycle_NamesItToTheCaller() => Assert.StartsWith(
        "The value has a cycle: Ledger.Parent.Parent is Ledger again.",
        (await Assert.ThrowsAsync<RpcFaultException>(async () => await CallAsync("EchoLedger", """{"Parent":{}}"""))).Message);

    [Fact]
    public async Task OptionalProperties_CanBeLeftOut()
    {
        Assert.Equal(
            """{"Name":"a","cost":1,"Count":1}""",
            (await CallAsync("EchoNested", """{"nested":{"items":[{"name":"a","COST":1}]}}""")).Single().GetProperty("Items")[0].GetRawText());
        Assert.Equal(
            """{"Left":1,"Right":"r","Last":4}""",
            (await CallAsync("EchoNested", """{"keyed":{"left":1,"right":"r"}}""")).Single().GetProperty("Keyed").GetRawText());
    }

    [Fact]
    public async Task Calls_OfEveryKind_TakeAndGiveJson()
    {
        Assert.Equal(["\"a-0-1\""], Raw(await CallAsync("Join", """{"left":"a","data":"AA=="}""")));
        Assert.Equal(["null"], Raw(await CallAsync("EchoNested", "null")));
        Assert.Empty(await CallAsync("Reset", "{}"));
        Assert.Equal(["0", "1", "2"], Raw(await CallAsync("Count", """{"until":3}""")));
        Assert.Equal(["0"], Raw(await CallAsync("Count", "1")));
        Assert.Equal(["6"], Raw(await CallAsync("Sum", "{}", "1", "2", "3")));
        Assert.Equal(
            ["""{"Name":"a","cost":5.0,"Count":1}"""], Raw(await CallAsync("Discount", """{"factor":0.5}""", """{"Name":"a","cost":10}""")));
        var reverse = _server.Methods.Single(static m => m.FullName == "tests.v1.Plain/Reverse");
        Assert.Equal(["\"AQA=\""], Raw(await Collect(reverse.InvokeAsync(_fixture.Channel, JsonElement.Parse("\"AAE=\""), cancellationToken: Token))));
    }

    [Theory]
    [InlineData("EchoNested", """{"nested":{"Items":[{"Name":"a","cost":1},{"Name":"b","cost":"abc"}]}}""", """nested.Items[1].cost: expected a number, got "abc""")]
    [InlineData("EchoNested", """{"nested":{"Items":[{"Name":"a"}]}}""", "nested.Items[0].cost: missing; expected a number")]
    [InlineData("EchoNested", """{"nested":{"Itemz":[]}}""", "nested.Itemz: there's no such name; there's Number, Text,")]
    [InlineData("EchoNested", """{"nested":{"ByNumber":{"x":"y"}}}""", """nested.ByNumber["x"]: expected a whole number""")]
    [InlineData("EchoNested", """{"nested":{"Figure":{"Radius":1}}}""", """nested.Figure.$type: missing; it must be "Circle" or "group""")]
    [InlineData("EchoNested", """{"nested":{"Colour":"Blue"}}""", """nested.Colour: expected "Red" or "Green", got "Blue""")]
    [InlineData("EchoNested", """{"nested":{"Pair":[1]}}""", "nested.Pair: expected 2 elements, got 1")]
    [InlineData("EchoNested", """{"nested":{"Bytes":"?"}}""", "nested.Bytes: expected bytes as base64")]
    [InlineData("Join", """{"left":1,"data":""}""", "left: expected a text, got 1")]
    [InlineData("Join", """{"left":null,"data":""}""", "left: expected a text, got null")]
    [InlineData("Join", "3", "expected an object with left, number, data, got 3")]
    [InlineData("Count", """{"until":2147483648}""", "until: expected a whole number from -2147483648 to 2147483647")]
    [InlineData("Count", "{}", "until: missing; expected a whole number")]
    [InlineData("Reset", """{"a":1}""", "has no parameters")]
    public async Task Mistake_InTheJson_IsNamedWithItsPlace(string method, string json, string message) =>
        Assert.Contains(message, (await Assert.ThrowsAsync<JsonException>(async () => await CallAsync(method, json))).Message);

    /// <summary>Random messages survive the way to .NET and back.</summary>
    [Fact]
    public async Task RandomJson_OfASchema_RoundTrips()
    {
        var random = new Random(4711);
        foreach (var method in new[] { Find("EchoSimple"), Find("EchoNested") })
        {
            for (var i = 0; i < 300; i++)
            {
                var json = RandomJson.Create(method.Json.GetProperty("output"), _server.Json.GetProperty("$defs"), random);
                var payload = method.WriteRequest(json);
                var echoed = method == Find("EchoSimple") ? Echo<Simple>(payload) : Echo<Nested>(payload);
                Assert.True(JsonElement.DeepEquals(json, method.ReadOutput(echoed)), $"{json}\n{method.ReadOutput(echoed)}");
            }
        }

        await Task.CompletedTask;

        static ReadOnlyMemory<byte> Echo<T>(ReadOnlyMemory<byte> payload)
        {
            var value = MessagePackRpcSerializer.Default.Deserialize<T>(ref payload);
            Assert.True(payload.IsEmpty);
            var writer = new System.Buffers.ArrayBufferWriter<byte>();
            MessagePackRpcSerializer.Default.Serialize(writer, value);
            return writer.WrittenMemory;
        }
    }

    [Fact]
    public async Task Examples_AreAccepted()
    {
        foreach (var method in _server.Methods.Where(static m => m.ServiceName == "tests.v1.Described"))
        {
            var example = method.CreateExampleRequest() ?? "{}";
            var input = method.CreateExampleInput() is { } item ? new[] { item } : [];
            _ = await CallAsync(method.Name, example, input);
        }

        Assert.Contains("\"nested\":{\"Number\":1,", Find("EchoNested").CreateExampleRequest());
    }

    [Fact]
    public async Task Server_WithoutDescriptions_IsNamedAsSuch()
    {
        await using var old = await RpcFixture.StartAsync();
        var fault = await Assert.ThrowsAsync<RpcFaultException>(async () => await RpcServerDescription.GetAsync(old.Channel, cancellationToken: Token));
        Assert.Equal(RpcStatusCode.Unimplemented, fault.Status);
        Assert.Contains("Call it with its contract", fault.Message);
    }

    [Fact]
    public void Response_ThatIsMalformed_IsAFault()
    {
        foreach (var payload in new byte[][] { [], [0x93], [0xc1], [0x81, 0xa1], [.. Enumerable.Repeat((byte)0x91, 100_000)] })
        {
            Assert.Equal(RpcStatusCode.Internal, Assert.Throws<RpcFaultException>(() => Find("EchoNested").ReadOutput(payload)).Status);
        }
    }

    private static string[] Raw(IEnumerable<JsonElement> all) => [.. all.Select(static e => e.GetRawText())];

    private static async Task<List<JsonElement>> Collect(IAsyncEnumerable<JsonElement> items)
    {
        var all = new List<JsonElement>();
        await foreach (var item in items)
        {
            all.Add(item);
        }

        return all;
    }

    private static async IAsyncEnumerable<JsonElement> Stream(string[] items)
    {
        foreach (var item in items)
        {
            await Task.Yield();
            yield return JsonElement.Parse(item);
        }
    }

    private RpcMethodDescription Find(string name) => _server.Methods.Single(m => m.FullName == $"tests.v1.Described/{name}");

    private Task<List<JsonElement>> CallAsync(string method, string json, params string[] input) =>
        Collect(Find(method).InvokeAsync(_fixture.Channel, JsonElement.Parse(json), input.Length > 0 ? Stream(input) : null, cancellationToken: Token));

    private async Task AssertEchoAsync(string method, string json)
    {
        var answer = (await CallAsync(method, json)).Single();
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(json), answer), $"{json}\n{answer.GetRawText()}");
    }

    private sealed class Described : IDescribed
    {
        public static Simple? Last { get; private set; }

        public ValueTask<Ledger> EchoLedgerAsync(Ledger ledger, CancellationToken cancellationToken)
        {
            ledger.Parent?.Parent = ledger;
            return new(ledger);
        }

        public ValueTask<Simple> EchoSimpleAsync(Simple simple, CancellationToken cancellationToken) => new(Last = simple);

        public ValueTask<Nested?> EchoNestedAsync(Nested? nested, CancellationToken cancellationToken) => new(nested);

        public ValueTask<string> JoinAsync(string left, int? number, byte[] data, CancellationToken cancellationToken) =>
            new(string.Create(CultureInfo.InvariantCulture, $"{left}-{number ?? 0}-{data.Length}"));

        public ValueTask ResetAsync(CancellationToken cancellationToken) => default;

        public async IAsyncEnumerable<int> CountAsync(int until, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            for (var i = 0; i < until; i++)
            {
                await Task.Yield();
                yield return i;
            }
        }

        public async ValueTask<int> SumAsync(IAsyncEnumerable<int> numbers, CancellationToken cancellationToken)
        {
            var sum = 0;
            await foreach (var number in numbers.WithCancellation(cancellationToken))
            {
                sum += number;
            }

            return sum;
        }

        public async IAsyncEnumerable<Item> DiscountAsync(decimal factor, IAsyncEnumerable<Item> items, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var item in items.WithCancellation(cancellationToken))
            {
                yield return item with { Price = item.Price * factor };
            }
        }
    }
}
