using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace AspNetCore.Tests.GrpcAndHttp.Conversion;

[Tier(Tier.CI)]
public sealed class ConverterTests(ShelfFixture shelf) : IClassFixture<ShelfFixture>
{
    /// <summary>The defaults of ASP.NET Core, with the documented differences that are options.</summary>
    private static readonly JsonSerializerOptions Reference = new(JsonSerializerDefaults.Web)
    {
        AllowOutOfOrderMetadataProperties = true,
        RespectNullableAnnotations = true,
        NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    private static readonly string[] Values =
    [
        "null", "1", "\"1\"", "1.5", "true", "\"-\"", "\"InProgress\"", "\"in_progress\"", "[]", "[1,2]", "[null]", "[1.5]",
        """{"x":1,"label":"a"}""", """[{"X":1,"name":"a"}]""", """{"kind":"dog","name":"a","tricks":1}""",
        """[{"kind":2,"name":"a"},{"name":"a","tricks":1,"kind":"dog"}]""", """[{"kind":"fish","name":"a"}]""",
        """{"1x2":[3,4],"5x6":null}""",
    ];

    public static TheoryData<string> Members => [.. typeof(Converted).GetProperties().Select(static p => p.Name)];

    [Theory]
    [MemberData(nameof(Members))]
    public async Task Member_WithAnyValue_IsConvertedAsBySystemTextJson(string member)
    {
        var differences = new List<string>();
        foreach (var json in Values.Select(value => $$"""{"{{member}}":{{value}}}"""))
        {
            var (status, body) = await shelf.PostAsync("Copy", $$"""{"value":{{json}}}""");
            var expected = CopyWithReference(json);
            if (expected is null ? status != 400 : status != 200 || !JsonNode.DeepEquals(expected, JsonNode.Parse(body)))
            {
                differences.Add($"{json}: expected {expected?.ToJsonString() ?? "400"}, got {status} {body}");
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n", differences));
    }

    [Theory]
    [InlineData("byId", """{"5":1,"-7":2}""", null)]
    [InlineData("shape", """{"type":"ring"}""", null)]
    [InlineData("shape", """{"type":"box","Type":3}""", null)]
    [InlineData("measured", """{"ratio":"NaN"}""", null)]
    [InlineData("formula", "{}", null)]
    [InlineData("masked", """["a"]""", """["****"]""")]
    [InlineData("quoted", "\"5\"", "5")]
    public async Task Value_ThatTheDoorWrites_IsRead(string member, string sent, string? expected)
    {
        var first = await shelf.PostAsync("Keep", $$"""{"value":{"{{member}}":{{sent}} } }""");

        Assert.True(first.Status == 200, first.Body);
        Assert.Equal(expected ?? sent, JsonElement.Parse(first.Body).GetProperty(member).GetRawText());
        Assert.Equal(first, await shelf.PostAsync("Keep", $$"""{"value":{{first.Body}}}"""));
    }

    [Fact]
    public Task Number_WithAsManyDigitsAsAreWritten_IsRead() =>
        Value_ThatTheDoorWrites_IsRead("huge", $"\"{new string('9', 9_863)}\"", null);

    [Theory]
    [InlineData("{}", 500)]
    [InlineData("""{"value":{}}""", 400)]
    public async Task Converter_ThatCallsItself_FailsOnlyItsCall(string json, int status) =>
        Assert.Equal(status, (await shelf.PostAsync("Loop", json)).Status);

    [Fact]
    public async Task Type_ThatTravelsAsAListOfItself_IsLeftOutAndDescribed()
    {
        Assert.Equal(404, (await shelf.PostAsync("Grow", "{}")).Status);
        var method = await shelf.DescribeAsync("Grow");
        var answer = await method.InvokeAsync(shelf.Host.Channel, JsonElement.Parse("[[],[[]]]")).SingleAsync();
        Assert.Equal("[[],[[]]]", answer.GetRawText());
    }

    /// <summary>Following the cycle until the stack ends would delay the application's start by seconds.</summary>
    [Fact]
    public async Task Type_ThatTravelsAsAListOfItself_IsNoticedAtOnce()
    {
        var allocated = 0L;
        await using var deployment = new Deployment
        {
            Serve = static rpc => rpc.AddService<IShelf, Shelf>(),
            MapWorker = app =>
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                app.MapRpcService<IShelf>();
                allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            },
        };

        await deployment.StartAsync();

        Assert.InRange(allocated, 1, 20 << 20);
    }

    [Theory]
    [InlineData("{\r\n\"a\":\n\n1\r}", "data: {\"json\":{  \"a\":  1 }}\n\n")]
    [InlineData("", "event: error")]
    [InlineData("1,2", "event: error")]
    [InlineData("{", "event: error")]
    public async Task Event_WithRawJson_IsOneLineOfJsonOrAnError(string text, string beginning)
    {
        var answer = await shelf.PostAsync("Print", JsonSerializer.Serialize(new { text }));

        Assert.Equal(200, answer.Status);
        Assert.StartsWith(beginning, answer.Body);
    }

    [Fact]
    public async Task ErrorData_OfAnyDepthOrText_IsInAValidProblem()
    {
        var nested = Enumerable.Range(58, 8).Select(static depth => new string('[', depth) + new string(']', depth));
        foreach (var text in nested.Append("\"\\ud800\""))
        {
            var answer = await shelf.PostAsync("Print", JsonSerializer.Serialize(new { text, fails = true }));

            Assert.Equal(answer.Status, JsonElement.Parse(answer.Body).GetProperty("status").GetInt32());
        }
    }

    [Fact]
    public async Task Query_WithValuesOfConverters_IsRead() =>
        Assert.Equal((200, "\"5 3 9\""), await shelf.PostAsync("Find?id=5&others=1&others=2&cell=[8,9]", ""));

    [Fact]
    public async Task OpenApi_WithConvertersAndOddDefaults_SaysOnlyWhatIsTrue()
    {
        var schemas = JsonNode.Parse(await shelf.Deployment.Front.Http.GetStringAsync("/openapi/v1.json"))!["components"]!["schemas"]!;

        Assert.Equal("{}", Properties("Converted")["time"]!.ToJsonString());
        Assert.Equal("""["ring"]""", Properties("ShapeRing")["type"]!["enum"]!.ToJsonString());
        Assert.Contains("double", Properties("Awkward")["measured"]!.ToJsonString());

        JsonNode Properties(string type) => schemas[$"AspNetCore.Tests.GrpcAndHttp.Conversion.{type}"]!["properties"]!;
    }

    [Theory]
    [InlineData("Open", "3", "\"AAAA\"")]
    [InlineData("Open", "0", "\"\"")]
    [InlineData("Open", "-1", "")]
    [InlineData("Split", "{}", "\"\" \"AA==\"")]
    public async Task Tool_WithAStreamResult_ShowsOnlyItsBytes(string method, string json, string expected)
    {
        var messages = await (await shelf.DescribeAsync(method)).InvokeAsync(shelf.Host.Channel, JsonElement.Parse(json)).ToListAsync();

        Assert.Equal(expected, string.Join(' ', messages.Select(static m => m.GetRawText())));
    }

    [Theory]
    [InlineData("""{"$type":"Card","Amount":1,"Number":"4"}""")]
    [InlineData("""{"$type":"GiftCard","Amount":1,"Number":"4","From":"a"}""")]
    public async Task Tool_WithATypeThatDerivesTwice_ReadsWhatItWrites(string json)
    {
        var method = await shelf.DescribeAsync("Keep");

        var answer = await method.InvokeAsync(shelf.Host.Channel, JsonElement.Parse($$"""{"payment":{{json}}}""")).SingleAsync();

        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(json), answer.GetProperty("Payment")), answer.GetRawText());
    }

    /// <summary>Returns null if the JSON is refused.</summary>
    private static JsonNode? CopyWithReference(string json)
    {
        try
        {
            return JsonSerializer.SerializeToNode(JsonSerializer.Deserialize<Converted>(json, Reference), Reference);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException or NotSupportedException)
        {
            return null;
        }
    }
}
