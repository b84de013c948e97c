using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting;

namespace RpcNet.Cli.Tests;

/// <summary>The commands against three members on loopback, of which two are workers.</summary>
[Tier(Tier.CI)]
public sealed class ClusterCommandsTests : IAsyncLifetime
{
    private readonly Dictionary<string, ServerHost> _members = [];
    private readonly EchoGate _gate = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Address => _members["director"].Address;

    private WorkerRegistry Registry => _members["director"].Services.GetRequiredService<WorkerRegistry>();

    public async ValueTask InitializeAsync()
    {
        await StartAsync("director", role: "director");
        await StartAsync("worker-a", role: "worker");
        await StartAsync("worker-b", role: "worker");
        foreach (var member in _members.Values)
        {
            await member.Services.GetRequiredService<IClusterMembership>().WaitForAsync(static m => m.Length == 3, Token);
        }

        await Eventually.True(() => Registry.Workers.Length == 2, "the director knows the workers");
    }

    public async ValueTask DisposeAsync()
    {
        _gate.Opened.TrySetResult();
        foreach (var member in _members.Values.Reverse())
        {
            await member.DisposeAsync();
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task Members_ShowsAllWithTheirLoadAndVersions()
    {
        var result = await Tool.RunAsync("members", "--cluster", Address);
        Assert.Equal((0, ""), (result.Code, result.Errors));
        var lines = result.Output.Split(Environment.NewLine);
        Assert.Matches(@"^MEMBER\s+STATE\s+SINCE\s+CALLS\s", lines[0]);
        Assert.Equal(["director", "worker-a", "worker-b"], lines[1..4].Select(static l => l.Split(' ')[0]));
        Assert.All(lines[1..4], static l => Assert.Matches(@"^\S+\s+alive\s+\d+ s\s+0\s", l));
        Assert.Contains("Cluster rpcnet (Development), as director sees it: 3 members", result.Output, StringComparison.Ordinal);
        Assert.Contains("by role: director 1 of 1, worker 2 of 2", result.Output, StringComparison.Ordinal);
    }

    [Fact(Timeout = 60_000)]
    public async Task Members_AsJson_HasWhatTheTableHas()
    {
        var result = await Tool.RunAsync("members", "--json", "--cluster", _members["worker-b"].Address);
        using var json = JsonDocument.Parse(result.Output);
        var member = json.RootElement.GetProperty("members").EnumerateArray().Single(static m => m.GetProperty("id").GetString() == "worker-a");
        Assert.Equal("alive", member.GetProperty("state").GetString());
        Assert.Equal(_members["worker-a"].Address, member.GetProperty("address").GetString());
        Assert.Equal("worker", member.GetProperty("tags").GetProperty("role").GetString());
        Assert.Equal(0, member.GetProperty("inFlight").GetInt32());
        Assert.True(member.TryGetProperty("rpcNetVersion", out _));
        Assert.Equal("worker-b", json.RootElement.GetProperty("observer").GetString());
    }

    [Fact(Timeout = 60_000)]
    public async Task Members_AfterACrash_SaysWhoFailedAndSinceWhen_UntilItIsEvicted()
    {
        await CrashAsync("worker-b");
        var result = await Tool.RunAsync("members", "--cluster", Address);
        Assert.Equal(1, result.Code);
        Assert.Matches(@"^worker-b\s+FAILED\s+\d+ s\s", result.Output.Split(Environment.NewLine)[1]);

        var drained = await Tool.RunAsync("drain", "worker-b", "--cluster", Address);
        Assert.Equal(64 + (int)RpcStatusCode.Unavailable, drained.Code);
        Assert.Contains("worker-b has failed, so it can't do that. To make all members forget it, evict it.", drained.Errors, StringComparison.Ordinal);

        // All members forget it, whichever was asked.
        var evicted = await Tool.RunAsync("evict", "worker-b", "--cluster", Address);
        Assert.Equal((0, $"worker-b had failed, and all members forget it.{Environment.NewLine}"), (evicted.Code, evicted.Output));
        while ((await Tool.RunAsync("members", "--cluster", _members["worker-a"].Address)).Output.Contains("worker-b", StringComparison.Ordinal))
        {
            await Task.Delay(10, Token);
        }

        Assert.Equal(0, (await Tool.RunAsync("members", "--cluster", Address)).Code);
    }

    [Fact(Timeout = 60_000)]
    public async Task Members_WithAnEjectedOne_SayWhoSendsItNoCallsAndWhy()
    {
        Registry.ReportFailure(Registry.Workers[0], "5 consecutive calls failed");
        foreach (var asked in (string[])["director", "worker-b"])
        {
            var result = await Tool.RunAsync("members", "--cluster", _members[asked].Address);
            Assert.Matches(@"^worker-a\s+ejected\s", result.Output.Split(Environment.NewLine)[1]);
            Assert.Matches(@"worker-a gets fewer or no calls: ejected by director: 5 consecutive calls failed; back in \d s", result.Output);
        }

        var events = await Tool.RunAsync("events", "--cluster", _members["worker-b"].Address);
        Assert.Contains("director sends no calls to worker-a for 10 s: 5 consecutive calls failed", events.Output, StringComparison.Ordinal);
    }

    [Fact(Timeout = 60_000)]
    public async Task Drain_SendsNoNewCalls_FinishesThoseThatRun_AndCanBeUndone()
    {
        var channels = _members["director"].Services.GetRequiredService<IRpcChannelFactory>();
        await using var channel = channels.Create("cluster:role=worker");
        var echo = channel.CreateClient<IEcho>();
        var running = await StartCallsUntilBothWorkAsync(echo);

        var drained = await Tool.RunAsync("drain", "worker-a", "--cluster", Address);
        Assert.Equal(0, drained.Code);
        Assert.Matches(@"^worker-a gets no new calls and finishes its (last call|\d+ calls)\.", drained.Output);
        await Eventually.True(() => Registry.Workers[0].State == RpcEndpointState.Draining, "the director knows that worker-a drains");
        _gate.Opened.SetResult();
        await Task.WhenAll(running);
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal("worker-b", await echo.EchoAsync("x", Token));
        }

        Assert.Equal(3, _members["director"].Services.GetRequiredService<IClusterMembership>().Members.Length);
        Assert.Contains("draining", (await Tool.RunAsync("members", "--cluster", Address)).Output, StringComparison.Ordinal);

        Assert.Equal(0, (await Tool.RunAsync("drain", "worker-a", "--undo", "--cluster", Address)).Code);
        await Eventually.True(() => Registry.Workers[0].State == RpcEndpointState.Ready, "the director knows that worker-a is back");
        var answers = new HashSet<string>();
        while (!answers.Contains("worker-a"))
        {
            answers.Add(await echo.EchoAsync("x", Token));
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task Drain_OfTheLastWorker_Warns_AndTopShowsThatCallsFail()
    {
        await Tool.RunAsync("tag", "director", "label=front", "--cluster", Address);
        var first = await Tool.RunAsync("drain", "worker-a", "--cluster", Address);
        Assert.Equal((0, ""), (first.Code, first.Errors));
        var last = await Tool.RunAsync("drain", "worker-b", "--cluster", Address);
        Assert.Equal(0, last.Code);
        Assert.StartsWith("rpcnet: warning: worker-b is the last member with the role worker that takes calls.", last.Errors, StringComparison.Ordinal);
        await Eventually.True(() => Registry.Workers.All(static w => w.State == RpcEndpointState.Draining), "the director knows that both drain");

        await using var channel = _members["director"].Services.GetRequiredService<IRpcChannelFactory>().Create("cluster:role=worker");
        var echo = channel.CreateClient<IEcho>().WithTimeout(TimeSpan.FromMilliseconds(90));
        await Assert.ThrowsAsync<RpcFaultException>(async () => await echo.EchoAsync("x", Token));

        var lines = (await Tool.RunAsync("top", "--once", "--cluster", Address)).Output.Split(Environment.NewLine);
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', lines));
        Assert.EndsWith("Cluster rpcnet (Development), as front sees it", lines[0], StringComparison.Ordinal);
        Assert.StartsWith("PROBLEM  Calls of test.v1.Echo/Echo from front to cluster:role=worker failed with Unavailable", lines[1], StringComparison.Ordinal);
        Assert.Contains("PROBLEM  No member with the role worker takes calls: worker-a is draining and worker-b is draining", lines);
        Assert.Matches(
            @"calls/s, 100 % fail\. Servers: 0 calls/s\. 3 members, 2 draining$",
            Assert.Single(lines, static l => l.StartsWith("Callers: ", StringComparison.Ordinal)));
        Assert.Contains("Callers outside the cluster aren't measured", lines);
    }

    [Fact(Timeout = 60_000)]
    public async Task Drain_WithWait_EndsAfterTheCalls_OrAtItsLimit()
    {
        await using var channel = _members["director"].Services.GetRequiredService<IRpcChannelFactory>().Create("cluster:role=worker");
        var running = await StartCallsUntilBothWorkAsync(channel.CreateClient<IEcho>());
        var late = await Tool.RunAsync("drain", "worker-a", "--wait-timeout", "100ms", "--json", "--cluster", Address);
        Assert.Equal(68, late.Code);
        Assert.False(JsonElement.Parse(late.Output).GetProperty("callsEnded").GetBoolean());
        foreach (var wrong in (string[][])[["--undo", "--wait"], ["--wait-timeout", "soon"], ["--wait-timeout", "00:30"], ["--wait-timeout", "0"]])
        {
            Assert.Equal(2, (await Tool.RunAsync(["drain", "worker-a", .. wrong, "--cluster", Address])).Code);
        }

        _gate.Opened.SetResult();
        await Task.WhenAll(running);
        var done = await Tool.RunAsync("drain", "--wait", "worker-a", "--cluster", Address);
        Assert.Equal(0, done.Code);
        Assert.EndsWith($"worker-a has finished its calls.{Environment.NewLine}", done.Output, StringComparison.Ordinal);
    }

    [Fact(Timeout = 60_000)]
    public async Task Evict_ALiveMember_StopsItsProcessInOrder()
    {
        var lifetime = _members["worker-b"].Services.GetRequiredService<IHostApplicationLifetime>();
        var stopping = new TaskCompletionSource();
        lifetime.ApplicationStopping.Register(stopping.SetResult);
        var result = await Tool.RunAsync("evict", "worker-b", "--cluster", Address);
        Assert.Equal((0, $"worker-b leaves the cluster and stops.{Environment.NewLine}"), (result.Code, result.Output));
        await stopping.Task.WaitAsync(Token);
    }

    [Fact(Timeout = 60_000)]
    public async Task Tag_MovesAWorkerToOtherClients_AndRemovesTags()
    {
        var set = await Tool.RunAsync("tag", "worker-a", "gpu=true", "zone=eu", "--cluster", Address);
        Assert.Equal((0, $"worker-a has new tags: gpu=true, zone=eu.{Environment.NewLine}"), (set.Code, set.Output));
        await Eventually.True(() => Registry.WorkersWithTags("gpu=true") is [{ Label: "worker-a" }], "clients with gpu=true find worker-a");

        Assert.Equal(0, (await Tool.RunAsync("tag", "worker-a", "gpu=", "--cluster", Address)).Code);
        await Eventually.True(() => Registry.WorkersWithTags("gpu").IsEmpty, "no worker has the tag gpu");
        Assert.Equal("eu", Registry.Workers[0].Tags["zone"]);

        var malformed = await Tool.RunAsync("tag", "worker-a", "gpu", "--cluster", Address);
        Assert.Equal((2, $"rpcnet: 'gpu' isn't a tag. Write gpu=VALUE to set it, or gpu= to remove it.{Environment.NewLine}"), (malformed.Code, malformed.Errors));
        var large = await Tool.RunAsync("tag", "worker-a", $"note={new string('x', 600)}", "--cluster", Address);
        Assert.Equal(64 + (int)RpcStatusCode.InvalidArgument, large.Code);
        var address = await Tool.RunAsync("tag", "worker-a", "gpu=true", "--cluster", "nowhere:port");
        Assert.Equal(2, address.Code);
        Assert.DoesNotContain("Parameter", address.Errors, StringComparison.Ordinal);
        Assert.Contains("may take 512", large.Errors, StringComparison.Ordinal);
    }

    [Fact(Timeout = 60_000)]
    public async Task Name_UnknownOrAmbiguous_IsExplained()
    {
        var unknown = await Tool.RunAsync("drain", "worker-x", "--cluster", Address);
        Assert.Equal(64 + (int)RpcStatusCode.NotFound, unknown.Code);
        Assert.Contains("No member is called 'worker-x'. Did you mean worker-a or worker-b?", unknown.Errors, StringComparison.Ordinal);

        await Tool.RunAsync("tag", "worker-a", "label=thumbnails", "--cluster", Address);
        await Tool.RunAsync("tag", "worker-b", "label=thumbnails", "--cluster", Address);
        await Eventually.True(() => Registry.Workers.All(static w => w.Label == "thumbnails"), "both have the same name");
        var ambiguous = await Tool.RunAsync("drain", "thumbnails", "--cluster", Address);
        Assert.Equal(64 + (int)RpcStatusCode.InvalidArgument, ambiguous.Code);
        Assert.Contains("Several members are called 'thumbnails'. Use an id: worker-a, worker-b", ambiguous.Errors, StringComparison.Ordinal);
    }

    [Fact(Timeout = 60_000)]
    public async Task Top_ShowsWhereTheCallsGoAndWhoIsDown()
    {
        _gate.Opened.SetResult();
        await CrashAsync("worker-b");
        await using var channel = _members["director"].Services.GetRequiredService<IRpcChannelFactory>().Create("cluster:role=worker");
        var echo = channel.CreateClient<IEcho>();
        await echo.EchoAsync("x", Token);
        await Assert.ThrowsAsync<RpcFaultException>(async () => await echo.EchoAsync("missing", Token));
        var result = await Tool.RunAsync("top", "--once", "--cluster", Address);
        Assert.Equal((0, ""), (result.Code, result.Errors));
        Assert.Matches(@"FAILED  worker-b at \S+, since \d\d:\d\d:\d\d \(\d+ s\)", result.Output);
        Assert.Matches(@"worker-a\s+alive\s+[\d.]+\s+100 %\s+[\d.]+\s+[\d.]+ ms", result.Output);
        Assert.Matches(@"worker-a\s+alive.* \d+/\d+ MiB", result.Output);
        Assert.Matches(@"test.v1.Echo/Echo\s+[\d.]+\s+[\d.]+\s.*\d+ NotFound", result.Output);
    }

    [Fact(Timeout = 60_000)]
    public async Task Calls_ShowsAStuckCall_AndItsFailureAfterCancel()
    {
        await using var channel = _members["director"].Services.GetRequiredService<IRpcChannelFactory>().Create(_members["worker-b"].Address);
        var stuck = channel.CreateClient<IEcho>().WithTimeout(TimeSpan.FromMinutes(1)).EchoAsync("secret", Token).AsTask();
        await Eventually.True(() => !_gate.Entered.IsEmpty, "the handler has started");

        var listed = await Tool.RunAsync("calls", "--cluster", Address);
        var row = Regex.Match(listed.Output, @"\d+ s\s+worker-b\s+(\w{8})\s+test.v1.Echo/Echo\s+running\s.*\sdirector");
        Assert.True(row.Success, listed.ToString());
        Assert.DoesNotContain("secret", listed.Output, StringComparison.Ordinal);
        var id = row.Groups[1].Value;
        var cancelled = await Tool.RunAsync("cancel", "worker-b", id, "--cluster", Address);

        Assert.StartsWith($"worker-b has cancelled the call {id} of test.v1.Echo/Echo", cancelled.Output, StringComparison.Ordinal);
        Assert.Equal(RpcStatusCode.Cancelled, (await Assert.ThrowsAsync<RpcFaultException>(() => stuck)).Status);
        var json = JsonElement.Parse((await Tool.RunAsync("calls", "--json", "--cluster", _members["worker-a"].Address)).Output);
        var failure = Assert.Single(json.GetProperty("failed").EnumerateArray());
        Assert.Equal((id, "Cancelled"), (failure.GetProperty("id").GetString(), failure.GetProperty("status").GetString()));
        Assert.Contains($"The call {id} at worker-b was cancelled by", (await Tool.RunAsync("events", "--cluster", Address)).Output, StringComparison.Ordinal);
        Assert.Equal(64 + (int)RpcStatusCode.NotFound, (await Tool.RunAsync("cancel", "worker-b", id, "--cluster", Address)).Code);
    }

    [Fact(Timeout = 60_000)]
    public async Task Events_TellWhatHappened_AndGoOnAtAnotherMemberWhenTheFirstOneDies()
    {
        await Tool.RunAsync("drain", "worker-a", "--cluster", Address);
        var past = await Tool.RunAsync("events", "--cluster", Address);
        Assert.Matches(@"\d\d:\d\d:\d\d  worker-a joined at ", past.Output);
        Assert.Matches(@"worker-a was drained by .+ at 127\.0\.0\.1", past.Output);

        var (output, errors, address) = (new SharedWriter(), new SharedWriter(), _members["worker-b"].Address);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var following = Program.RunAsync(
            ["events", "--follow", "--cluster", address], new() { Output = output, Error = errors, IsTerminal = false }, ended.Token);
        await output.WaitForAsync("worker-a was drained");
        await CrashAsync("worker-b");
        await output.WaitForAsync("worker-b failed");
        Assert.Contains($"{address} no longer answers", errors.ToString(), StringComparison.Ordinal);
        await Tool.RunAsync("drain", "worker-a", "--undo", "--cluster", Address);
        await output.WaitForAsync("worker-a gets calls again");
        await ended.CancelAsync();
        Assert.Equal(130, await following);
        Assert.Single(output.ToString().Split(Environment.NewLine), static l => l.Contains("worker-a was drained", StringComparison.Ordinal));
    }

    [Fact(Timeout = 60_000)]
    public async Task Watch_PrintsALineForEachChange()
    {
        var output = new SharedWriter();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var watching = Program.RunAsync(["members", "--watch", "--cluster", Address], new() { Output = output, Error = TextWriter.Null, IsTerminal = false }, ended.Token);
        await output.WaitForAsync($"worker-b at {_members["worker-b"].Address} is alive");
        await Tool.RunAsync("drain", "worker-b", "--cluster", Address);
        await output.WaitForAsync($"worker-b at {_members["worker-b"].Address} is draining");
        await ended.CancelAsync();
        Assert.Equal(130, await watching);
    }

    [Fact(Timeout = 60_000)]
    public async Task Cluster_NotNamedOrNotAMember_IsExplained()
    {
        var unnamed = await Tool.RunAsync("members");
        Assert.Equal(2, unnamed.Code);
        Assert.Contains("--cluster HOST:PORT", unnamed.Errors, StringComparison.Ordinal);

        await using var server = await ServerHost.StartAsync(services => services.AddRpcNet().AddService<IEcho>(new MemberEcho("alone", _gate)));
        var alone = await Tool.RunAsync("members", "--cluster", server.Address);
        Assert.Equal(64 + (int)RpcStatusCode.Unimplemented, alone.Code);
        Assert.Contains($"{server.Address} isn't a member of a cluster", alone.Errors, StringComparison.Ordinal);
    }

    private async Task StartAsync(string id, string role) => _members[id] = await ServerHost.StartAsync(
        services => services.AddRpcNet().AddService<IEcho>(new MemberEcho(id, _gate)).AddCluster(o =>
        {
            o.NodeId = id;
            o.Tags["role"] = role;
            if (_members.TryGetValue("director", out var director))
            {
                o.Seeds.Add(director.Address);
            }
        }));

    /// <summary>Ends a member without a good-bye, and waits until the others have noticed.</summary>
    private async Task CrashAsync(string id)
    {
        _members.Remove(id, out var member);
        await member!.Services.GetRequiredService<ClusterNode>().DisposeAsync();
        await member.DisposeAsync();
        await _members["director"].Services.GetRequiredService<IClusterMembership>().WaitForAsync(members => members.All(m => m.Id.Value != id), Token);
    }

    /// <summary>Makes calls that wait at the gate, until both workers have some.</summary>
    private async Task<List<Task>> StartCallsUntilBothWorkAsync(IEcho echo)
    {
        var calls = new List<Task>();
        while (_gate.Entered.Count < 2)
        {
            calls.Add(echo.EchoAsync("x", Token).AsTask());
            await Task.Delay(10, Token);
        }

        return calls;
    }
}
