using System.Net.ServerSentEvents;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Cli.Tests;

/// <summary>How the tool shows and calls agents.</summary>
public sealed class AgentTests(AgentCluster cluster, ITestOutputHelper log) : IClassFixture<AgentCluster>
{
    private const string Office = "agents:name=office-1";
    private const string Echo = "test.v1.Echo/Echo";
    private const string Hello = """{"text":"hello"}""";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Timeout = 60_000)]
    public async Task Members_WithAnAgent_ListsItApart()
    {
        var table = await RunAsync("members");
        AssertPrints("Members that accept agents: hub", table);
        Assert.Contains("2 members", table.Output);
        Assert.Matches(@"(?m)^office-1 +connected +\d+ \w+ +hub +127.0.0.1:\d+ +expires in \d+ days +gpu=a\\u202Eb\s*$", table.Output);

        var json = JsonElement.Parse((await RunAsync("members", "--json")).Output);
        var members = json.GetProperty("members").EnumerateArray();
        Assert.Equal([false, true], members.Select(static m => m.TryGetProperty("acceptsAgents", out _)));
        var agent = json.GetProperty("agents").EnumerateArray().Single(static a => a.GetProperty("name").ValueEquals("office-1"));
        Assert.Equal(
            ["id", "name", "member", "address", "since", "tags", "state", "certificateExpires", "renewBy"],
            agent.EnumerateObject().Select(static p => p.Name));
    }

    [Fact(Timeout = 60_000)]
    public async Task Watch_WhenAnAgentComesAndGoes_PrintsOnlyTheChanges()
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var text = new SharedWriter();
        var json = new SharedWriter();
        var running = Task.WhenAll(Start(text, ended, "members", "--watch"), Start(json, ended, "members", "--watch", "--json"));
        await text.WaitForAsync("agent office-1 is connected to hub");
        await using (await cluster.StartAgentAsync("office-2"))
        {
            await text.WaitForAsync("agent office-2 is connected to hub");
            await json.WaitForAsync("""{"agent":{"id":"office-2/""");
        }

        await text.WaitForAsync("agent office-2 is gone");
        await json.WaitForAsync("""office-2","state":"gone"}}""");
        await text.WaitForAsync("agent office-2 is stopped");
        Assert.Matches(@"(?m)^office-2 +stopped +\d+ s +hub", (await RunAsync("members")).Output);
        AssertPrints("The agent office-2 stopped", await RunAsync("events"));
        AssertPrints("All members forget the agent office-2", await RunAsync("evict", "office-2"));
        await ended.CancelAsync();
        await running;
        Assert.Single(text.ToString().Split('\n'), static line => line.Contains("office-1", StringComparison.Ordinal));
    }

    [Fact(Timeout = 60_000)]
    [Tier(Tier.Nightly)]
    public async Task Watch_WhenAnAgentsMemberStops_ShowsItAbsentAndThenGone()
    {
        await using var front = await ServerHost.StartAsync(static s => s.AddRpcNet().AddCluster());
        var output = new SharedWriter();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var running = Program.RunAsync(
            ["members", "-w", "--cluster", front.Address], new() { Output = output, IsTerminal = false }, ended.Token);
        await output.WaitForAsync("is alive");

        var hub = await ServerHost.StartAsync(s => s.AddRpcNet().AddCluster(o => o.Seeds.Add(front.Address)).AcceptAgents());
        await using var agent = await AgentCluster.StartAgentAsync(hub, "office-1", certificates: null);
        await output.WaitForAsync("agent office-1 is connected");
        await hub.DisposeAsync();
        await output.WaitForAsync("agent office-1 is gone");
        await ended.CancelAsync();
        log.WriteLine(output.ToString());
        Assert.Contains("agent office-1 is absent", output.ToString());
        await running;
    }

    [Fact(Timeout = 60_000)]
    public async Task Watcher_ThatDoesNotAskForAgents_GetsNone() =>
        Assert.Null((await cluster.Front.Services.GetRequiredService<IAdminService>().WatchAsync(new(), Token).FirstAsync(Token)).Agents);

    [Theory(Timeout = 60_000)]
    [InlineData("drain office-1", "office-1 is an agent")]
    [InlineData("evict office-1", "office-1 is an agent")]
    [InlineData("tag office-1 a=b", "office-1 is an agent")]
    [InlineData("drain office-9", "No member is called 'office-9'")]
    public async Task Action_OnWhatIsNoMember_IsExplained(string command, string reason) =>
        AssertFails(RpcStatusCode.NotFound, reason, await RunAsync(command.Split(' ')));

    [Fact(Timeout = 60_000)]
    public async Task Agent_CalledByAnOperator_SeesTheOperatorsCertificate()
    {
        AssertPrints("CN=alice says hello", await RunAsync("call", Office, Echo, Hello, "--explain"));
        AssertPrints("CN=alice says hello", await RunAsync("call", "agents:", Echo, Hello, "--insecure"));
        AssertPrints("test.v1.Echo", await RunAsync("describe", Office));
        AssertPrints("latency", await RunAsync("bench", Office, Echo, Hello, "-s", "0.1", "-c", "1"));
    }

    [Fact(Timeout = 60_000)]
    public async Task Call_WithAMistake_IsExplained()
    {
        AssertFails(RpcStatusCode.Unavailable, "no agent has these tags", await RunAsync("describe", "agents:name=office-9"));
        var asClient = await Tool.RunAsync(["describe", Office, .. cluster.OptionsOf("web")]);
        AssertFails(RpcStatusCode.PermissionDenied, "Use an operator's certificate", asClient);
        Assert.Contains("Which cluster?", (await Tool.RunAsync("describe", Office)).Errors);
        Assert.Contains("takes tags", (await RunAsync("describe", $"agents:{cluster.Front.Address}")).Errors);
    }

    [Fact(Timeout = 60_000)]
    public async Task Agent_InDevelopment_IsCalledWithoutOptions()
    {
        await using var hub = await ServerHost.StartAsync(static s => s.AddRpcNet().AcceptAgents(), null, ("Cluster:ClusterName", "shop"));
        await using var agent = await AgentCluster.StartAgentAsync(hub, "office-1", certificates: null);
        AssertPrints("says hello", await Tool.RunAsync("call", Office, Echo, Hello, "--cluster", hub.Address));
    }

    [Fact(Timeout = 60_000)]
    public async Task Cluster_ThatAcceptsNoAgents_MentionsThemOnlyToCallers()
    {
        await using var member = await ServerHost.StartAsync(static s => s.AddRpcNet().AddCluster(static o => o.NodeId = "alone"));
        Assert.DoesNotMatch("(?i)agent", (await Tool.RunAsync("members", "--cluster", member.Address)).Output);
        Assert.DoesNotMatch("(?i)agent", (await Tool.RunAsync("members", "--json", "--cluster", member.Address)).Output);
        var call = await Tool.RunAsync("describe", Office, "--cluster", member.Address);
        AssertFails(RpcStatusCode.Unavailable, "member accepts agents", call);
    }

    [Fact(Timeout = 60_000)]
    public async Task Dashboard_OfAnOperator_ReachesOnlyListedAgents()
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var output = new SharedWriter();
        var running = Start(output, ended, "dashboard");
        await output.WaitForAsync(Environment.NewLine);
        var address = new Uri(output.ToString().Trim());
        using var browser = new HttpClient();
        await browser.GetStringAsync(address, Token);
        await using var stream = await browser.GetStreamAsync(new Uri(address, "/stream"), Token);
        Assert.Contains("office-1", (await SseParser.Create(stream).EnumerateAsync(Token).FirstAsync(Token)).Data);
        Assert.Contains(Echo, await browser.GetStringAsync(new Uri(address, $"/services?member={Office}"), Token));
        Assert.Contains("No member or agent", await browser.GetStringAsync(new Uri(address, "/services?member=agents:"), Token));
        await ended.CancelAsync();
        await running;
    }

    private void AssertPrints(string text, ToolResult result)
    {
        log.WriteLine(result.ToString());
        Assert.Equal(0, result.Code);
        Assert.Contains(text, result.Output);
    }

    private void AssertFails(RpcStatusCode status, string reason, ToolResult result)
    {
        log.WriteLine(result.ToString());
        Assert.Equal(ExitCodes.Of(status), result.Code);
        Assert.Contains(reason, result.Errors);
    }

    private Task<ToolResult> RunAsync(params string[] arguments) => Tool.RunAsync([.. arguments, .. cluster.OptionsOf("alice")]);

    private Task<int> Start(SharedWriter output, CancellationTokenSource ended, params string[] arguments) => Program.RunAsync(
        [.. arguments, .. cluster.OptionsOf("alice")], new() { Output = output, Error = TextWriter.Null, IsTerminal = false }, ended.Token);
}
