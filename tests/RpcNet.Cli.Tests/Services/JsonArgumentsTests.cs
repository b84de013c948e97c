using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;
using RpcNet.Descriptions;
using RpcNet.Serialization;

namespace RpcNet.Cli.Tests.Services;

/// <summary>A value arrives as it was meant, or is refused with its place, its text and the accepted form.</summary>
public sealed class JsonArgumentsTests(JsonArgumentsTests.Described server) : IClassFixture<JsonArgumentsTests.Described>
{
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    private static int Rounds => TestRun.IsNightly ? 5_000 : 40;

    [Theory]
    [InlineData("Time", "\"04.03.2026\"", "a date and time such as")]
    [InlineData("Time", "\"31 January 2026\"", "a date and time such as")]
    [InlineData("Clock", "\"1:30 PM\"", "a time such as")]
    [InlineData("Time", "\"12:00\"", "a date and time such as")]
    [InlineData("Time", "\"1,5\"", "a date and time such as")]
    [InlineData("Time", "\"March 4\"", "a date and time such as")]
    [InlineData("Time", "\"04-03-26\"", "a date and time such as")]
    [InlineData("Time", "\"0001-01-01T00:00+01:00\"", "a date and time such as")]
    [InlineData("Clock", "\"2026-01-31T12:00:00\"", "a time such as")]
    [InlineData("Clock", "\"12:00:00+02:00\"", "a time such as")]
    [InlineData("Weight", "\"1,5\"", "expected a number, got \"1,5\". Write it like 1234.5")]
    [InlineData("Weight", "1e999", "at most 1.797")]
    [InlineData("Weight", "1e-999", "would become 0")]
    [InlineData("Weight", "9007199254740993", "would become 9007199254740992")]
    [InlineData("Ratio", "1e39", "at most 3.40")]
    [InlineData("Ratio", "16777217", "would become 16777216")]
    [InlineData("Half", "70000", "at most 655")]
    [InlineData("Price", "0.12345678901234567890123456789012", "too many digits")]
    [InlineData("Price", "1e29", "at most 7922")]
    [InlineData("Count", "1.5", "a whole number")]
    [InlineData("Count", "1.000", "a whole number")]
    [InlineData("Count", "3e9", "a whole number")]
    [InlineData("Size", "-1", "a whole number from 0")]
    [InlineData("Duration", "\"30\"", "a duration such as \"30s\"")]
    [InlineData("Duration", "30", "a duration such as \"30s\"")]
    [InlineData("Colour", "\"Green,Blue\"", "or \"Black\", got \"Green,Blue\"")]
    [InlineData("Rights", "\"Read|Write\"", "several with commas")]
    [InlineData("Text", "\"\\ud800\"", "isn't valid Unicode")]
    [InlineData("Text", "\"a\",\"Text\":\"b\"", "twice")]
    [InlineData("Text", "\"a\",\"TEXT\":\"b\"", "twice")]
    [InlineData("ByName", """{"a":1,"a":2}""", "twice")]
    [InlineData("ByName", """{"\udc00":1}""", "isn't valid Unicode")]
    [InlineData("ByNumber", """{"1":1,"01":2}""", "twice")]
    [InlineData("ByColour", """{"Red":1,"red":2}""", "twice")]
    [InlineData("Extra", """[{"a":1,"a":2}]""", "twice")]
    public void Value_WithoutOneMeaning_IsRefused(string member, string json, string message)
    {
        var error = Assert.Throws<JsonException>(() => Send(member, json)).Message;
        Assert.StartsWith($"values.{member}", error, StringComparison.OrdinalIgnoreCase);
        Assert.Contains(message, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Values_WithOneMeaning_AreRead()
    {
        Assert.Equal(TimeSpan.FromHours(24), Send("Duration", "\"24:00:00\"").Duration);
        Assert.Equal(Rights.Read | Rights.Write, Send("Rights", "\"write, Read\"").Rights);
        Assert.Equal((Colour)7, Send("Colour", "7").Colour);
        Assert.Equal(double.NegativeInfinity, Send("Weight", "\"-Infinity\"").Weight);
        Assert.Equal(1e20, Send("Weight", "100000000000000000000").Weight);
        Assert.Equal(16_777_216, Send("Count", "1.6777216e+07").Count);
        Assert.Equal(new DateTime(2026, 1, 31), Send("Time", "\"2026-01-31\"").Time);
        Assert.Equal(new DateTime(2026, 1, 31, 11, 0, 0), Send("Time", "\"2026-01-31T12:00+0100\"").Time?.ToUniversalTime());
        Assert.Equal(2, Send("ByName", """{"a":1,"A":2}""").ByName!.Count);
    }

    [Fact]
    public void Numbers_AsPeopleWriteThem_AreExactOrRefused()
    {
        var random = new Random(29);
        for (var i = 0; i < Rounds; i++)
        {
            var id = random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(60);
            foreach (var json in new[] { Format(id), $"\"{Format(id)}\"", $"{Format(id)}.0", $"{Format(id)}.00e0" })
            {
                Assert.Equal((id, id), (Send("Id", json).Id, (long)Send("Big", json).Big!));
            }

            // So large that three more digits never fit.
            var high = random.Next(1 << 24, int.MaxValue);
            var price = new decimal(random.Next(), random.Next(), high, random.Next(2) == 0, (byte)random.Next(1, 29));
            Assert.Equal(Format(price), Format(Send("Price", Format(price)).Price!.Value));
            Assert.Throws<JsonException>(() => Send("Price", $"{Format(price)}001"));

            var weight = Math.ScaleB(random.NextDouble() - 0.5, random.Next(-100, 100));
            Assert.Equal((weight, (float)weight), (Send("Weight", Format(weight)).Weight, Send("Ratio", Format((float)weight)).Ratio));

            var (whole, part) = (random.Next(1, 1000), random.Next(1000));
            foreach (var member in new[] { "Count", "Id", "Size", "Big", "Ratio", "Weight", "Half", "Price", "Duration", "Time", "Clock", "Day", "Colour" })
            {
                Assert.Throws<JsonException>(() => Send(member, $"\"{whole},{(i % 2 == 0 ? $"{part:000}" : $"{part % 10}")}\""));
            }
        }
    }

    [Fact]
    public void Times_AsPeopleWriteThem_AreExactOrRefused()
    {
        string[] certain = ["O", "yyyy-MM-dd HH:mm:sszzz", "yyyy-MM-ddTHH:mm:ss.000000000zzz", "yyyy-MM-ddTHH:mm:ss,0zzz"];
        string[] local = ["dd.MM.yyyy", "d/M/yyyy", "M/d/yyyy", "dd-MM-yyyy", "dd.MM.yy", "M/d/yy", "yy-MM-dd", "d MMM", "yyyyMMdd"];
        var random = new Random(29);
        for (var i = 0; i < Rounds; i++)
        {
            var moment = DateTimeOffset.FromUnixTimeSeconds(random.Next()).ToOffset(TimeSpan.FromMinutes(30 * random.Next(-24, 25)));
            foreach (var json in certain.Select(format => $"\"{moment.ToString(format, Invariant)}\""))
            {
                Assert.Equal((json, moment, moment.UtcDateTime), (json, Send("Moment", json).Moment, Send("Time", json).Time?.ToUniversalTime()));
            }

            foreach (var json in local.Select(format => $"\"{moment.ToString(format, Invariant)}\""))
            {
                Assert.Null(TrySend("Time", json));
                Assert.Null(TrySend("Moment", json));
                Assert.Null(TrySend("Day", json));
            }

            var clock = TimeOnly.FromDateTime(moment.DateTime);
            Assert.All(["O", "H:mm:ss"], format => Assert.Equal(clock, Send("Clock", $"\"{clock.ToString(format, Invariant)}\"").Clock));
            var duration = TimeSpan.FromTicks(random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(50));
            Assert.Equal(duration, Send("Duration", $"\"{duration:c}\"").Duration);
            Assert.Null(TrySend("Duration", $"\"{random.Next(1, 1000)}\""));
        }
    }

    [Theory]
    [InlineData("Purge", """{"name":"a","limit":1}""", "dryRun: missing; expected true or false, or null. The server doesn't say its default values")]
    [InlineData("Purge", """{"name":"a","dryRun":true}""", "limit: missing; expected a whole number")]
    [InlineData("Watch", """{"limit":1}""", "dryRun: missing")]
    [InlineData("Collect", """{"limit":1}""", "dryRun: missing")]
    [InlineData("Chat", "", "dryRun: missing")]
    [InlineData("Search", "", "filter: missing")]
    public void Argument_LeftOutForAServerThatHidesDefaults_IsRefused(string method, string json, string message)
    {
        var description = JsonNode.Parse(server.Description.Json.GetRawText())!;
        foreach (var request in description["methods"]!.AsArray().Select(static m => m!["request"]!.AsObject()))
        {
            request.Remove("x-msgpack-defaults");
            Assert.All(request["properties"]!.AsObject(), static parameter => parameter.Value!.AsObject().Remove("x-msgpack-default"));
        }

        var old = RpcServerDescription.Parse(description.ToJsonString()).Methods;
        var error = Assert.Throws<JsonException>(() => old.Single(m => m.Name == method).WriteRequest(json.Length == 0 ? default : JsonElement.Parse(json)));
        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
        Assert.Equal([0x93, 0xa1, 0x61, 0xc0, 1], old.Single(static m => m.Name == "Purge").WriteRequest(JsonElement.Parse("""{"name":"a","dryRun":null,"limit":1}""")).ToArray());
    }

    private static string Format(IFormattable number) => number.ToString(null, Invariant);

    private Values Send(string member, string json)
    {
        var payload = server.Description.Methods.Single(static m => m.Name == "Echo").WriteRequest(JsonElement.Parse($"{{\"values\":{{\"{member}\":{json}}}}}"));
        return MessagePackRpcSerializer.Default.Deserialize<Values>(ref payload);
    }

    private Values? TrySend(string member, string json)
    {
        try
        {
            return Send(member, json);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>What a server says about <see cref="IValues"/>.</summary>
    public sealed class Described : IAsyncLifetime
    {
        public RpcServerDescription Description { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await using var server = new ValuesServer();
            await server.InitializeAsync();
            await using var connection = await ServerConnection.OpenAsync(server.Address, new() { IsDefaultFolder = true }, new ToolConsole(), CancellationToken.None);
            Description = await RpcServerDescription.GetAsync(connection.Channel, "tests.v1.Values/");
        }

        public ValueTask DisposeAsync() => default;
    }
}
