using System.Text;
using System.Text.Json;

namespace AspNetCore.Tests.GrpcAndHttp.Http;

public sealed class JsonTests(StoreFixture store) : IClassFixture<StoreFixture>
{
    [Theory]
    [InlineData("wide", "9007199254740993", "\"9007199254740993\"")]
    [InlineData("wide", "\"-9223372036854775808\"", null)]
    [InlineData("unsigned", "\"18446744073709551615\"", null)]
    [InlineData("number", "-2147483648", null)]
    [InlineData("number", "1e3", "1000")]
    [InlineData("number", "\"5\"", "5")]
    [InlineData("ratio", "0.1", null)]
    [InlineData("ratio", "\"NaN\"", null)]
    [InlineData("single", "0.1", null)]
    [InlineData("money", "79228162514264337593543950335", null)]
    [InlineData("money", "1.10", null)]
    [InlineData("huge", "123456789012345678901234567890", "\"123456789012345678901234567890\"")]
    [InlineData("flag", "true", null)]
    [InlineData("text", "\"\\u0061\\n<ü>\"", "\"a\\n<ü>\"")]
    [InlineData("id", "\"0f8fad5b-d9cb-469f-a165-70867728950e\"", null)]
    [InlineData("at", "\"2026-01-31T12:00:00.123Z\"", null)]
    [InlineData("at", "\"2026-01-31T12:00:00\"", "\"2026-01-31T12:00:00\"")]
    [InlineData("local", "\"2026-01-31T13:00:00-03:30\"", null)]
    [InlineData("day", "\"2026-01-31\"", null)]
    [InlineData("span", "\"1.02:03:04.5000000\"", null)]
    [InlineData("size", "\"xl\"", null)]
    [InlineData("size", "\"small\"", "\"Small\"")]
    [InlineData("size", "7", null)]
    [InlineData("share", "\"Read, Delete\"", null)]
    [InlineData("bytes", "\"AAH/\"", null)]
    [InlineData("bytes", "\"AAH\\/\"", "\"AAH/\"")]
    [InlineData("maybe", "null", null)]
    [InlineData("pair", "[1,\"a\"]", null)]
    [InlineData("byNumber", "{\"9007199254740993\":null,\"-1\":\"a\"}", null)]
    [InlineData("byName", "{\"Upper\":\"xl\"}", null)]
    [InlineData("any", "{\"A\":[1.10,null,9007199254740993]}", null)]
    [InlineData("sku", "\"T-1\"", null)]
    public async Task Value_ComesBack(string member, string sent, string? expected) =>
        Assert.Equal(expected ?? sent, (await store.CallAsync("Copy", $$$"""{"values":{"inner":{"{{{member}}}":{{{sent}}} } } }""")).GetProperty("inner").GetProperty(member).GetRawText());

    [Theory]
    [InlineData("wide", "9223372036854775808", "9223372036854775807")]
    [InlineData("unsigned", "-1", "from 0")]
    [InlineData("number", "2147483648", "2147483647")]
    [InlineData("number", "1.5", "whole number")]
    [InlineData("number", "null", "null")]
    [InlineData("number", "\"abc\"", "abc")]
    [InlineData("number", "{}", "an object")]
    [InlineData("tiny", "256", "255")]
    [InlineData("ratio", "1e999", "at most")]
    [InlineData("ratio", "1e-999", "become 0")]
    [InlineData("single", "1e39", "at most")]
    [InlineData("money", "0.12345678901234567890123456789012", "too many digits")]
    [InlineData("money", "\"1,5\"", "a number")]
    [InlineData("flag", "\"true\"", "true or false")]
    [InlineData("flag", "1", "true or false")]
    [InlineData("text", "5", "a text")]
    [InlineData("text", "null", "a text")]
    [InlineData("text", "\"\\ud800\"", "Unicode")]
    [InlineData("id", "\"x\"", "UUID")]
    [InlineData("at", "\"01/02/2026\"", "date and time")]
    [InlineData("at", "1769860800", "date and time")]
    [InlineData("size", "\"medium\"", "xl")]
    [InlineData("size", "256", "xl")]
    [InlineData("bytes", "\"%%%\"", "base64")]
    [InlineData("pair", "[1]", "2 elements")]
    [InlineData("pair", "[1,\"a\",2]", "2 elements")]
    [InlineData("byNumber", "{\"1\":\"a\",\"01\":\"b\"}", "twice")]
    [InlineData("byNumber", "{\"x\":\"a\"}", "whole number")]
    [InlineData("sku", "5", "Sku")]
    [InlineData("inner", "[]", "an object")]
    [InlineData("number", "1,\"NUMBER\":2", "twice")]
    public async Task WrongValue_IsRefusedWithItsPath(string member, string sent, string reason)
    {
        var error = Assert.Single((await store.CallAsync("Copy", $$$"""{"values":{"{{{member}}}":{{{sent}}} } }""", 400)).GetProperty("errors").EnumerateObject());

        Assert.StartsWith($"values.{member}", error.Name);
        Assert.Contains(reason, error.Value[0].GetString());
    }

    [Theory]
    [InlineData("""{"order":{"id":1,"lines":[{"sku":"a","qty":1},{"sku":"b"}]}}""", "order.lines[1].qty", "required")]
    [InlineData("""{"order":{"id":1,"lines":[{"sku":"a","qty":0}]}}""", "order.lines[0].qty", "between 1 and 100")]
    [InlineData("""{"order":{"id":1,"lines":[null]}}""", "order.lines[0]", "an object")]
    [InlineData("""{"order":null}""", "order", "an object")]
    [InlineData("""{"priority":1}""", "order", "required")]
    [InlineData("""{"priority":1,"priority":1}""", "priority", "twice")]
    [InlineData("""{"id":1,"lines":[]}""", "$", "Send an object with \"order\"")]
    [InlineData("", "order", "required")]
    [InlineData("[]", "$", "an object with the arguments")]
    [InlineData(" ", "$", "can't be read")]
    [InlineData("""{"order":{"id":1,""", "$", "can't be read")]
    [InlineData("""{"order":{"id":1,"lines":[]}} x""", "$", "can't be read")]
    public async Task WrongArguments_AreRefused(string json, string path, string reason) =>
        Assert.Contains(reason, (await store.CallAsync("Place", json, 400)).GetProperty("errors").GetProperty(path)[0].GetString());

    [Theory]
    [InlineData("Place", """{"order":{"id":1,"lines":[{"sku":"a","qty":2,"price":1.50}]}}""", """{"id":"1","lines":[{"sku":"a","qty":2,"price":1.50}],"note":"3"}""")]
    [InlineData("Place", "\uFEFF{\"new\":{},\"Priority\":9,\"ORDER\":{\"Lines\":[],\"new\":[1],\"Id\":1}}", """{"id":"1","lines":[],"note":"9"}""")]
    [InlineData("Load", "", """{"name":"ann","balance":0}""")]
    [InlineData("Load", """{"account":{"name":"a","passwordHash":"x","isAdmin":true,"adm":true,"tenant":"x","nickname":"n","balance":5}}""", """{"name":"a","nickname":"n","balance":0}""")]
    [InlineData("Pay", """{"payment":{"amount":1,"due":"2026-01-31","$type":"Invoice"}}""", """{"$type":"Invoice","amount":1,"due":"2026-01-31"}""")]
    [InlineData("Pay", """{"payment":{"$type":"Card","amount":1,"number":"4"}}""", """{"$type":"Card","amount":1,"number":"4"}""")]
    [InlineData("Pay", """{"payment":{"$type":"GiftCard","amount":1,"number":"4","from":"a"}}""", """{"$type":"GiftCard","amount":1,"number":"4","from":"a"}""")]
    [InlineData(
        "Show",
        """{"extras":{"card":"4111","figure":{"kind":1,"radius":2},"open":{"z":1}}}""",
        """{"card":"****","figure":{"kind":1,"radius":2},"open":{"z":1},"guarded":null}""")]
    [InlineData("Keep", """{"legacy":{"id":9007199254740993}}""", """{"id":"9007199254740993"}""")]
    public async Task Message_HasItsMembersAndNoIgnoredOnes(string method, string json, string expected)
    {
        var answer = await store.CallAsync(method, json);

        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(expected), answer), answer.GetRawText());
    }

    [Theory]
    [InlineData("""{"payment":{"amount":1}}""", "required")]
    [InlineData("""{"payment":{"$type":"Cash","amount":1}}""", "\"Card\" or \"Invoice\"")]
    public async Task DerivedType_MustBeNamed(string json, string reason) =>
        Assert.Contains(reason, (await store.CallAsync("Pay", json, 400)).GetProperty("errors").GetProperty("payment.$type")[0].GetString());

    [Theory]
    [InlineData(-1, "extras.guarded: Nobody is that young")]
    [InlineData(201, "extras.guarded: The value isn't valid.")]
    public async Task Constructor_ThatRefuses_ShowsOnlyWhatIsAboutTheValue(int age, string beginning) =>
        Assert.StartsWith(beginning, (await store.CallAsync("Show", $$"""{"extras":{"guarded":{"age":{{age}} } } }""", 400)).GetProperty("detail").GetString());

    [Fact]
    public async Task DeclaredError_HasItsData()
    {
        var problem = await store.CallAsync("Place", """{"order":{"id":13,"lines":[]}}""", 409);

        Assert.Equal(("SoldOut", """{"item":"tea","available":"9223372036854775807"}"""), (problem.GetProperty("error").GetString(), problem.GetProperty("data").GetRawText()));
    }

    [Theory]
    [InlineData("inner", "{\"inner\":")]
    [InlineData("any", "[")]
    [InlineData("unknown", "[")]
    public async Task DeepJson_NamesTheLimit(string member, string level) =>
        Assert.Contains("64", (await store.CallAsync("Copy", $"{{\"values\":{{\"{member}\":{string.Concat(Enumerable.Repeat(level, 20_000))}", 400)).GetProperty("detail").GetString());

    /// <summary>Whatever is cut out of a request or put into it, the answer is a result or a 400.</summary>
    [Fact]
    public async Task MutatedJson_NeverFailsTheServer()
    {
        var valid = Encoding.UTF8.GetBytes($$"""{"values":{{(await store.CallAsync("Copy", """{"values":{"any":{"a":[1]},"sku":"a","bytes":"AA==","byName":{"a":"xl"},"inner":{}}}""")).GetRawText()}}}""");
        var (random, noise) = (new Random(32), "{}[]\",:\\-0e.nu \u00ff\0".Select(static c => (byte)c).ToArray());
        for (var i = 0; i < 300; i++)
        {
            var at = random.Next(valid.Length);
            byte[] mutated = [.. valid[..at], .. random.GetItems(noise, random.Next(3)), .. valid[Math.Min(valid.Length, at + random.Next(3))..]];

            var answer = await store.PostAsync("Copy", () => new ByteArrayContent(mutated) { Headers = { ContentType = new("application/json") } });

            Assert.True(answer.Status is 200 or 400, $"{answer}: {Encoding.Latin1.GetString(mutated)}");
        }
    }
}
