using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cli.Commands;
using RpcNet.Server;

namespace RpcNet.Cli.Tests.Services;

public sealed class CallCommandTests(OrdersServer server) : IClassFixture<OrdersServer>
{
    private const string Id = "0f8fad5b-d9cb-469f-a165-70867728950e";

    [Theory]
    [InlineData("Find", """{"id":"0f8fad5b-d9cb-469f-a165-70867728950e"}""", $$"""{"Id":"{{Id}}","Customer":"Zoë","State":"Sent","Note":null}""")]
    [InlineData("Find", $"\"{Id}\"", $$"""{"Id":"{{Id}}","Customer":"Zoë","State":"Sent","Note":null}""")]
    [InlineData("Place", """{"copies":2,"order":{"id":"0f8fad5b-d9cb-469f-a165-70867728950e","customer":"Ada","state":"sent"}}""", "\"2 × Ada, Sent\"")]
    [InlineData("Clear", "", "")]
    [InlineData("Clear", "{}", "")]
    [InlineData("Watch", "3", "1\n2\n3")]
    public async Task Call_PrintsTheResultAsLines(string method, string json, string output) =>
        Assert.Equal((0, output, ""), await CallAsync(method, [json]));

    [Theory]
    [InlineData(51, 73, """FailedPrecondition: Sold out. SoldOut {"Available":50,"State":"Open"}""")]
    [InlineData(-2, 67, "InvalidArgument: copies: The field copies must be between 0 and 100.")]
    public async Task DeclaredErrorsAndInvalidMembers_ArePrinted(int copies, int code, string error) =>
        Assert.Equal((code, "", $"rpcnet: {error}"), await CallAsync("Place", [$$"""{"order":{"id":"{{Id}}","customer":"Ada"},"copies":{{copies}}}"""]));

    [Fact]
    public async Task Streams_AreReadLineByLine()
    {
        Assert.Equal((0, "6", ""), await CallAsync("Total", [], "1\n2\n\n3\n"));
        Assert.Equal((0, "\">a\"\n\">b\"", ""), await CallAsync("Echo", ["""{"prefix":">"}"""], "\"a\"\n\"b\""));
        Assert.Equal((0, "0", ""), await CallAsync("Total", ["-"]));
    }

    [Fact]
    public async Task Arguments_ComeFromAFileOrTheInput()
    {
        using var tool = new Tool();
        await File.WriteAllTextAsync(tool.PathOf("a.json"), """{"count":1} // lenient""", TestContext.Current.CancellationToken);
        Assert.Equal((0, "1", ""), await CallAsync("Watch", [$"@{tool.PathOf("a.json")}"]));
        Assert.Equal((0, "1\n2", ""), await CallAsync("Watch", ["-"], "2"));
        Assert.Equal((0, "\"Ada\"", ""), await CallAsync("Who", ["--metadata", "name=Ada"]));
    }

    [Theory]
    [InlineData("Fnid", "", "Did you mean shop.v1.Orders/Find?")]
    [InlineData("Wat", "", "Did you mean shop.v1.Orders/Watch?")]
    [InlineData("find", "", "Did you mean shop.v1.Orders/Find?")]
    [InlineData("Whatever", "", "'rpcnet describe 127.0.0.1:")]
    [InlineData("Find", "{id:1}", "isn't valid JSON")]
    [InlineData("Find", """{"id":"1"}""", "id: expected a UUID such as \"0f8fad5b-d9cb-469f-a165-70867728950e\", got \"1\". An example: '{\"id\":")]
    [InlineData("Find", "", "id: missing")]
    [InlineData("Clear", "[1]", "has no parameters")]
    [InlineData("Watch", "@/no/such-file", "such-file")]
    [InlineData("Echo", "-", "reads a stream from the input, so its arguments can't come from there")]
    public async Task Mistakes_AreExplainedInOneLine(string method, string json, string message)
    {
        var (code, output, errors) = await CallAsync(method, [json]);
        Assert.Contains(message, errors);
        Assert.Single(errors.Split('\n'));
        Assert.Equal(("", json.StartsWith('@') ? ExitCodes.Failed : ExitCodes.Usage), (output, code));
    }

    [Fact]
    public async Task Mistake_InAStream_NamesItsLine()
    {
        var (code, _, errors) = await CallAsync("Total", [], "1\nx\n");
        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains("Line 2 of the input isn't valid JSON", errors);
        (code, _, errors) = await CallAsync("Total", [], "1\n\"x\"\n");
        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains("input: expected a whole number", errors);
    }

    /// <summary>A read from a terminal ends only when somebody types.</summary>
    [Fact(Timeout = 60_000)]
    public async Task Call_ThatHasFailed_DoesNotWaitForTheInput()
    {
        using var input = new SilentInput();
        var (code, _, errors) = await Tool.RunAsync(["call", server.Address, "shop.v1.Orders/Total", "--timeout", "5"], input);
        Assert.Equal(ExitCodes.Of(RpcStatusCode.DeadlineExceeded), code);
        Assert.Contains("--timeout SECONDS", errors);
    }

    [Fact]
    public async Task Fault_IsTheExitCode()
    {
        var (code, output, errors) = await CallAsync("Find", [$"\"{Guid.Empty}\""]);
        Assert.Equal((64 + 5, "", "rpcnet: NotFound: There's no such order."), (code, output, errors));
    }

    [Fact]
    public async Task Explain_SaysWhereAndHowLong()
    {
        var (code, output, errors) = await CallAsync("Watch", ["2", "--explain"]);
        Assert.Equal((0, "1\n2"), (code, output));
        Assert.Matches($@"^server    {server.Address}, the only one of this target\n +[\d.]+ ms  connect\n +[\d.]+ ms  ask what the method takes\n +[\d.]+ ms  call, until the first message\n +[\d.]+ ms  until the end, 2 messages$", errors);
        var json = JsonElement.Parse((await CallAsync("Watch", ["2", "--explain", "--json"])).Errors);
        Assert.Equal(server.Address, json.GetProperty("target").GetString());
        Assert.Equal(4, json.GetProperty("steps").GetArrayLength());
    }

    /// <summary>A name stands for all of its addresses, so the channel decides which one takes the call.</summary>
    [Fact]
    public async Task Explain_NamesTheServerThatWasChosen()
    {
        var (code, _, errors) = await Run(["call", server.Address.Replace("127.0.0.1", "localhost"), "shop.v1.Orders/Clear", "--explain"]);
        Assert.Equal(0, code);
        Assert.Contains(server.Address, errors);
    }

    [Fact(Timeout = 60_000)]
    public async Task Explain_NamesTheWorkerAndWhyItWasChosen()
    {
        await using var director = await ServerHost.StartAsync(static s => s.AddRpcNet().AddCluster(static o => o.NodeId = "director").AddDirector());
        void Join(IServiceCollection services, string name) => services.AddRpcNet().AddService<IOrders, Orders>().AddCluster(options =>
        {
            options.NodeId = name;
            options.Seeds.Add(director.Address);
            options.Tags["role"] = "worker";
        });
        await using var first = await ServerHost.StartAsync(s => Join(s, "worker-a"));
        await using var second = await ServerHost.StartAsync(s => Join(s, "worker-b"));

        // The director can know one worker before the other.
        string errors;
        do
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            (_, _, errors) = await Run(["call", $"director:{director.Address}?role=worker", "shop.v1.Orders/Who", "--explain"]);
        }
        while (!errors.Contains("because", StringComparison.Ordinal));

        Assert.Matches(@"^server    worker-[ab] at 127\.0\.0\.1:\d+, because none has fewer calls in progress \(worker-[ab]: 0 in progress\)\n", errors);
    }

    [Fact]
    public async Task Terminal_GetsIndentedJson()
    {
        var result = await Tool.RunAsync(["call", server.Address, "shop.v1.Orders/Find", $"\"{Id}\""], TextReader.Null, isTerminal: true);
        Assert.Contains("\n  \"Customer\": \"Zoë\",", result.Output.ReplaceLineEndings("\n"));
    }

    /// <summary>A server in another language need not describe its messages.</summary>
    [Fact]
    public async Task Server_WithoutDescriptions_IsNamedAsSuch()
    {
        await using var old = await PlainServer.StartAsync(new RpcServiceMap().MapUnary<string, string>("old.Service/Method", static (text, _, _) => new(text)));
        var (code, _, errors) = await Run(["call", old.Address, "old.Service/Method", "\"x\"", "--insecure"]);
        Assert.Equal(ExitCodes.Of(RpcStatusCode.Unimplemented), code);
        Assert.Contains("Call it with its contract", errors);
    }

    private static async Task<(int Code, string Output, string Errors)> Run(string[] arguments, string input = "")
    {
        var (code, output, errors) = await Tool.RunAsync(arguments, new StringReader(input));
        return (code, output.ReplaceLineEndings("\n").TrimEnd('\n'), errors.ReplaceLineEndings("\n").TrimEnd('\n'));
    }

    private Task<(int Code, string Output, string Errors)> CallAsync(string method, string[] arguments, string input = "") => Run(["call", server.Address, $"shop.v1.Orders/{method}", .. arguments], input);

    private sealed class SilentInput : TextReader
    {
        private readonly ManualResetEventSlim _ended = new();

        public override string? ReadLine()
        {
            _ended.Wait();
            return null;
        }

        protected override void Dispose(bool disposing) => _ended.Set();
    }
}
