using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Testing.Tests.Support;

namespace RpcNet.Testing.Tests.Hosting;

/// <summary>When a start returns, the host can be called: the first call succeeds, without waiting for ready.</summary>
public sealed class ArrivalTests
{
    public static MatrixTheoryData<StartKind, string> Cases => new(
        Enum.GetValues<StartKind>(), ["agents:", "cluster:", "director:hub:61000?"]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Start_OfAServer_LetsEveryClientCallIt(StartKind kind, string scheme)
    {
        await using var hosts = new Hosts(kind);
        List<IServiceProvider> callers =
        [
            await hosts.StartAsync("hub", static rpc => rpc.AcceptAgents().AddDirector()),
            await hosts.StartAsync("other-hub", static rpc => rpc.AcceptAgents()),
            await hosts.StartAsync("web", static rpc => rpc.AddCluster()),
        ];
        if (scheme.StartsWith("director", StringComparison.Ordinal))
        {
            callers.Add(await hosts.StartAsync("caller", rpc => Serve(rpc, "agents:", "caller")));
        }

        var toAll = callers.ConvertAll(caller => hosts.Connect(caller, $"{scheme}role=worker"));
        foreach (var name in new[] { "one", "two" })
        {
            var used = callers.ConvertAll(caller => hosts.Connect(caller, $"{scheme}label={name}"));
            var unused = callers.ConvertAll(caller => hosts.Connect(caller, $"{scheme}label={name}"));
            await Task.WhenAll(used.Select(channel => Assert.ThrowsAsync<RpcFaultException>(() => hosts.CallAsync(channel))));

            await hosts.StartAsync(name, rpc => Serve(rpc, scheme, name));

            // A call with a key goes to a server that is ready, and not to one that is starting.
            Assert.All(used, static channel => Assert.Equal(RpcEndpointState.Ready, Assert.Single(channel.Endpoints).State));
            Assert.All(await Task.WhenAll(used.Concat(unused).Select(hosts.CallAsync)), answer => Assert.Equal(name, answer));
            await Task.WhenAll(toAll.Select(hosts.CallAsync));
            Assert.All(toAll, channel => Assert.Contains(channel.Endpoints, server => server.Name == name));
        }

        var late = await hosts.StartAsync("late", static rpc => rpc.AddCluster());
        Assert.Equal("two", await hosts.CallAsync(hosts.Connect(late, $"{scheme}label=two")));
    }

    [Theory]
    [MemberData(nameof(Cases))]
    [InlineData(StartKind.Join, "")]
    [InlineData(StartKind.Cluster, "")]
    public async Task Restart_OfAServer_LetsItsClientCallAgain(StartKind kind, string scheme)
    {
        await using var hosts = new Hosts(kind);
        var hub = await hosts.StartAsync("hub", static rpc => rpc.AcceptAgents().AddDirector());
        var channel = hosts.Connect(hub, scheme == "" ? "one:61000" : $"{scheme}label=one");
        await Assert.ThrowsAsync<RpcFaultException>(() => hosts.CallAsync(channel));
        for (var life = 0; life < 2; life++)
        {
            await hosts.StartAsync("one", rpc => Serve(rpc, scheme, "one"));
            Assert.Equal("one", await hosts.CallAsync(channel));
            await hosts.StopAsync("one");
        }
    }

    [Theory]
    [InlineData("agents:", "one")]
    [InlineData("cluster:", "one")]
    [InlineData("cluster:", "hub")]
    [InlineData("director:hub:61000?", "one")]
    [InlineData("director:hub:61000?", "hub")]
    public async Task Restart_AfterAKill_LetsItsClientCallAgain(string scheme, string killed)
    {
        await using var hosts = new Hosts(StartKind.Cluster);
        await hosts.StartAsync("hub", static rpc => Serve(rpc.AcceptAgents().AddDirector(), "cluster:", "hub"));
        await hosts.StartAsync("one", rpc => Serve(rpc, scheme, "one"));
        var channel = hosts.Connect(await hosts.StartAsync("web", static rpc => rpc.AddCluster()), $"{scheme}label={killed}");
        await hosts.CallAsync(channel);
        await hosts.KillAsync(killed);

        await hosts.StartAsync(killed, static _ => { });

        Assert.Equal(killed, await hosts.CallAsync(channel));
    }

    [Fact]
    public async Task Start_AfterAMemberHasLeft_DoesNotWaitForIt()
    {
        await using var cluster = new RpcTestCluster();
        cluster.Add("hub", static b => b.Services.AddRpcNet().AddCluster());
        var left = cluster.Add("left", static b => b.Services.AddRpcNet().AddCluster());
        await cluster.StartAsync();
        await cluster.AdvanceUntilAsync(
            left.Services.GetRequiredService<IClusterMembership>().LeaveAsync().AsTask(), TimeSpan.FromMinutes(1));
        cluster.Add("one", static b => b.Services.AddRpcNet().AddCluster());
        var began = cluster.Time.GetTimestamp();

        await cluster.StartAsync();

        Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(0.5));
    }

    [Fact]
    public async Task Start_OfTestHostsInVirtualTime_NeedsNoRealTime()
    {
        await using var cluster = new RpcTestCluster();
        var test = cluster.RunAsync(async () =>
        {
            await using var hub = await RpcTestHost.StartAsync(
                static b => b.Services.AddRpcNet().AddCluster(), new() { Network = cluster.Network });
            var began = cluster.Time.GetTimestamp();
            await using var one = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().AddCluster(), new() { Join = hub });
            Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(0.5));
        });

        await cluster.AdvanceUntilAsync(test, TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Agent_ThatJoinsAnyMember_FindsTheHub()
    {
        await using var hub = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().AcceptAgents());
        await using var web = await RpcTestHost.StartAsync(
            static b => b.Services.AddRpcNet().AddCluster().Services.AddRpcClient<INamed>("agents:name=one"), new() { Join = hub });
        await using var agent = await RpcTestHost.StartAsync(
            static b => Serve(b.Services.AddRpcNet(), "agents:", "one"), new() { Join = web });

        Assert.Equal("one", await web.Services.GetRequiredService<INamed>().GetNameAsync());
    }

    [Theory]
    [InlineData("agents:")]
    [InlineData("cluster:")]
    public async Task Start_WithAClockThatStandsStill_Returns(string scheme)
    {
        await using var hub = await RpcTestHost.StartAsync(
            b => b.Services.AddRpcNet().AcceptAgents().Services.AddRpcClient<INamed>($"{scheme}label=one"),
            new() { Time = new FakeTimeProvider(DateTimeOffset.UtcNow) });
        await using var server = await RpcTestHost.StartAsync(b => Serve(b.Services.AddRpcNet(), scheme, "one"), new() { Join = hub });

        Assert.Equal("one", await hub.Services.GetRequiredService<INamed>().GetNameAsync());
    }

    [Fact]
    public async Task Start_OfANodeThatTheTestCalledTooEarly_LetsTheTestCallIt()
    {
        await using var cluster = new RpcTestCluster();
        var client = cluster.Add("one", static b => Serve(b.Services.AddRpcNet(), "", "one")).CreateClient<INamed>();
        await Assert.ThrowsAsync<RpcFaultException>(() => cluster.AdvanceUntilAsync(client.GetNameAsync(), TimeSpan.FromMinutes(1)));

        await cluster.StartAsync();

        await cluster.AdvanceUntilAsync(client.GetNameAsync(), TimeSpan.Zero);
    }

    [Theory]
    [InlineData("agents:", "refuses")]
    [InlineData("agents:", "killed")]
    [InlineData("agents:", "paused")]
    [InlineData("agents:", "cut off")]
    [InlineData("cluster:", "refuses")]
    [InlineData("cluster:", "killed")]
    [InlineData("cluster:", "paused")]
    [InlineData("cluster:", "cut off")]
    public async Task Start_OfAHostThatCannotJoin_DoesNotWait(string scheme, string hub)
    {
        await using var cluster = new RpcTestCluster();
        var options = new RpcTestNodeOptions();
        if (hub == "refuses")
        {
            options.Settings["RpcNet:Cluster:ClusterName"] = "other";
            options.Settings["RpcNet:AcceptedAgents:AllowedTags:other"] = "gpu";
        }

        cluster.Add("hub", static b => b.Services.AddRpcNet().AcceptAgents(), options);
        await cluster.StartAsync();
        cluster.Add("one", b => Serve(b.Services.AddRpcNet(), scheme, "one"));
        await (hub switch
        {
            "killed" => cluster.KillAsync("hub"),
            "paused" => cluster.PauseAsync("hub"),
            "cut off" => cluster.PartitionAsync(["hub"], ["one"]),
            _ => Task.CompletedTask,
        });
        var began = cluster.Time.GetTimestamp();

        await cluster.StartAsync("one");

        Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(0.5));
    }

    private static void Serve(IRpcNetBuilder rpc, string scheme, string name)
    {
        rpc.AddService<INamed>(new Named(name));
        if (scheme == "agents:")
        {
            rpc.AddAgent("hub:61000,other-hub:61000", o => (o.Name, o.Tags["role"], o.Tags["label"]) = (name, "worker", name));
        }
        else if (scheme != "")
        {
            rpc.AddCluster(o => (o.Tags["role"], o.Tags["label"]) = ("worker", name));
        }
    }

    private sealed class Named(string name) : INamed
    {
        public Task<string> GetNameAsync() => Task.FromResult(name);
    }
}
