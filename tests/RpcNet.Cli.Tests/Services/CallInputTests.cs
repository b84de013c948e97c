using System.Text;
using RpcNet.Cli.Commands;

namespace RpcNet.Cli.Tests.Services;

/// <summary>What <c>rpcnet call</c> reads from arguments, files and the input, and what it shows.</summary>
public sealed class CallInputTests(ValuesServer server) : IClassFixture<ValuesServer>, IDisposable
{
    private readonly Tool _tool = new();

    public void Dispose() => _tool.Dispose();

    [Theory]
    [InlineData("Purge", """{"name":"a"}""", "a True 10")]
    [InlineData("Purge", """'{"name":"a","dryRun":null}'""", "a  10")]
    [InlineData("Watch", "", "True 10")]
    [InlineData("Collect", """{"limit":2}""", "x True 2")]
    [InlineData("Chat", "{}", "x True 10")]
    [InlineData("Search", "", "all")]
    [InlineData("Search", """{"page":1}""", "True 1 name")]
    public async Task ArgumentsAndMembers_LeftOut_GetTheirDefaults(string method, string json, string result) =>
        Assert.Equal(new(0, $"\"{result}\"", ""), await CallAsync(method, [json], """{"text":"x"}"""u8.ToArray()));

    [Fact]
    public async Task Describe_ShowsDefaults()
    {
        var output = (await Tool.RunAsync("describe", server.Address, "tests.v1.Values/Purge")).Output;
        Assert.Contains("dryRun: boolean? (optional) = true, limit: integer (optional) = 10", output, StringComparison.Ordinal);
        Assert.Contains("""{"name":"text","dryRun":true,"limit":10}""", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task FileAndInput_InUtf16_AreRead()
    {
        byte[] json = [0xFF, 0xFE, .. Encoding.Unicode.GetBytes("{\r\n\"name\":\"Müller\"}\r\n")];
        Assert.Equal(new(0, "\"Müller True 10\"", ""), await CallAsync("Purge", [await SaveAsync(json)]));
        Assert.Equal(new(0, "\"Müller True 10\"", ""), await CallAsync("Purge", ["-"], json));
    }

    [Fact]
    public void PipedInput_InEachEncoding_HasTheSameLines()
    {
        var random = new Random(29);
        string[] letters = ["a", "ü", "茶", "😀", "\u0A00", "\u010A", "\uFFFD"];
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32 })
        {
            for (var i = 0; i < 50; i++)
            {
                var lines = Enumerable.Range(0, random.Next(1, 5)).Select(_ => "1" + string.Concat(random.GetItems(letters, random.Next(6)))).ToList();
                var end = random.Next(2) == 0 ? "\n" : "\r\n";
                var mark = encoding is not UTF8Encoding || random.Next(2) == 0 ? encoding.GetPreamble() : [];
                using var input = TextInput.Open(new MemoryStream([.. mark, .. encoding.GetBytes(string.Join(end, lines) + (random.Next(2) == 0 ? end : ""))]));
                Assert.Equal([.. lines, null], Enumerable.Range(0, lines.Count + 1).Select(_ => input.ReadLine()).ToList());
            }
        }
    }

    [Fact]
    public async Task Text_ThatIsNotUtf8_IsRefused()
    {
        var json = Encoding.Latin1.GetBytes("{\n\"name\":\"Müller\"}");
        AssertRefused("a.json isn't valid UTF-8", await CallAsync("Purge", [await SaveAsync(json)]));
        AssertRefused("a.json isn't valid UTF-8", await CallAsync("Purge", [await SaveAsync([0xEF, 0xBB, 0xBF, .. json])]));
        AssertRefused("The input isn't valid UTF-8", await CallAsync("Purge", ["-"], json));
        AssertRefused("The input isn't valid UTF-8", await CallAsync("Collect", [], Encoding.Latin1.GetBytes("{}\n\n{\"text\":\"Müller\"}")));
        AssertRefused("Argument 4 isn't valid UTF-8", await CallAsync("Purge", [Encoding.UTF8.GetString(json)]));
    }

    [Theory]
    [InlineData("// A comment\n\n{\n\"values\":{\n\"weight\":\"1,5\"}}", "a.json, line 5: values.Weight: expected a number")]
    [InlineData("{\r\"text\":\"a\",\r\"text\":\"b\"}", "a.json, line 3: text: given twice")]
    [InlineData("{\r\n\"txet\":1}", "a.json, line 2: values.txet: there's no such name")]
    [InlineData("{\n\"count\":1\n\"id\":2}", "a.json, line 3, isn't valid JSON")]
    [InlineData("\n", "a.json is empty")]
    public async Task Mistake_InAFile_NamesItsLine(string json, string message) => AssertRefused(message, await CallAsync("Echo", [await SaveAsync(Encoding.UTF8.GetBytes(json))]));

    [Fact]
    public async Task Value_InAStream_NamesItsLine()
    {
        AssertRefused("Line 3 of the input: input.Duration: expected a duration", await CallAsync("Collect", [], "{}\n\n{\"duration\":\"30\"}"u8.ToArray()));
        var result = await CallAsync("Collect", ["--timeout", "00:30"], """{"duration":"00:30","moment":"2026-01-31T12:00"}"""u8.ToArray());
        Assert.True(result.Code == 0, result.Errors);
        Assert.Matches(
            "^rpcnet: warning: --timeout '00:30' is read as hours:minutes.*\n.*Line 1 of the input: input.Moment: .* is read as UTC.*\n.*input.Duration: \"00:30\" is read as hours", result.Errors);
    }

    [Theory]
    [InlineData("c29sZCBvdXQ=", "Details: sold out")]
    [InlineData("AP8=", "Details in base64: AP8=")]
    public async Task Fault_ShowsDetailsAndTrailers(string details, string shown) =>
        Assert.Equal(new(74, "", $"rpcnet: Aborted: No. {shown} Trailers: retry-after=5, key-bin=AAE="), await CallAsync("Fail", [$"\"{details}\"", "-m", "key-bin=AAE="]));

    [Fact]
    public async Task Response_OverTheDefaultLimit_IsPrinted()
    {
        var result = await CallAsync("Repeat", ["4300000", "--timeout", "1min"]);
        Assert.Equal((0, 4_300_002, ""), (result.Code, result.Output.Length, result.Errors));
    }

    private static void AssertRefused(string message, ToolResult result)
    {
        Assert.Contains(message, Assert.Single(result.Errors.Split('\n')), StringComparison.Ordinal);
        Assert.Equal((ExitCodes.Usage, ""), (result.Code, result.Output));
    }

    private async Task<string> SaveAsync(byte[] content)
    {
        await File.WriteAllBytesAsync(_tool.PathOf("a.json"), content, TestContext.Current.CancellationToken);
        return $"@{_tool.PathOf("a.json")}";
    }

    private async Task<ToolResult> CallAsync(string method, string[] arguments, byte[]? input = null)
    {
        using var piped = TextInput.Open(new MemoryStream(input ?? []));
        var result = await Tool.RunAsync(["call", server.Address, $"tests.v1.Values/{method}", .. arguments], piped);
        return new(result.Code, result.Output.TrimEnd(), result.Errors.ReplaceLineEndings("\n").TrimEnd());
    }
}
