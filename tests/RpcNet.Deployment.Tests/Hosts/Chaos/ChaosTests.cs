using RpcNet.Deployment.Tests.Hosts.Bed;
using RpcNet.Hosting;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Deployment.Tests.Hosts.Chaos;

/// <summary>No call fails while both of its processes live. RPCNET_SEEDS chooses other faults and calls.</summary>
[Tier(Tier.Nightly)]
public sealed class ChaosTests
{
    private static int s_runs;

    public enum Route
    {
        Direct,
        TcpProxy,
        WebSocketThroughNginx,
        WebSocketThroughHAProxy,
    }

    public static IEnumerable<TheoryDataRow<RpcTransportEngine, Route, int>> Engines =>
        TestRun.Seeds(1, 1).SelectMany(static seed => new TheoryDataRow<RpcTransportEngine, Route, int>[]
        {
            new(RpcTransportEngine.Tcp, Route.Direct, seed),
            new(RpcTransportEngine.Tcp, Route.TcpProxy, seed),
            new(RpcTransportEngine.Auto, Route.WebSocketThroughNginx, seed),
            new(RpcTransportEngine.Auto, Route.Direct, seed),
            new(RpcTransportEngine.Ngtcp2, Route.Direct, seed),
            new(RpcTransportEngine.SystemNetQuic, Route.Direct, seed),
        });

    [Theory]
    [MemberData(nameof(Engines))]
    public Task Calls_SeededFaults_FailOnlyWithAKilledServer(RpcTransportEngine engine, Route route, int seed)
    {
        Assert.SkipUnless(engine != RpcTransportEngine.Ngtcp2 || Ngtcp2Transport.IsSupported, "libngtcp2 is missing.");
        Assert.SkipUnless(
            engine != RpcTransportEngine.SystemNetQuic || SystemNetQuicTransport.IsSupported, "libmsquic is missing.");
        List<Fault> breaks = [Fault.ForgetFlows];
        if (engine is RpcTransportEngine.Tcp or RpcTransportEngine.Auto)
        {
            breaks.AddRange(Fault.ResetAtClient, Fault.ResetAtServer);
        }

        if (route != Route.Direct)
        {
            breaks.Add(Fault.RestartProxy);
        }

        Fault[] first = [.. breaks, Fault.FreezeClient, Fault.FreezeServer, Fault.KillServer];

        // The kill hides the server's leaks and excuses calls that hang, so the path breaks again afterwards.
        Fault[] second = [.. breaks];
        var random = new Random(seed);
        random.Shuffle(first);
        random.Shuffle(second);
        return RunAsync(engine, route, isAgent: false, seed, [.. first, .. second]);
    }

    [Theory]
    [InlineData(Route.WebSocketThroughNginx)]
    [InlineData(Route.WebSocketThroughHAProxy)]
    public Task CallsToAnAgent_ProxyIsRestartedAndReloaded_NoneFails(Route route)
    {
        Fault[] faults = [Fault.RestartProxy, Fault.ReloadProxy, Fault.RestartProxy, Fault.ReloadProxy];
        return RunAsync(RpcTransportEngine.Auto, route, isAgent: true, seed: 1, faults);
    }

    /// <param name="isAgent">Whether the server is an agent, and the client is the member that it connects to.</param>
    private static async Task RunAsync(RpcTransportEngine engine, Route route, bool isAgent, int seed, Fault[] faults)
    {
        await Requirements.CheckAsync();
        var name = $"{NetworkNamespace.OwnPrefix}chaos{++s_runs}";
        var folder = Path.Combine(Requirements.Folder, name);
        TestContext.Current.TestOutputHelper!.WriteLine($"Logs: {folder}");
        using var authority = ClusterAuthority.Create(Path.Combine(folder, "ca"), "chaos");
        await using var network = await HostNetwork.CreateAsync($"{name}-", IpVersions.V4);
        var clientHost = await network.AddAsync("client", 1);
        var serverHost = await network.AddAsync("server", 2);
        var proxyHost = await network.AddAsync("proxy", 3);
        var listener = isAgent ? clientHost : serverHost;
        var rpcAddress = $"{listener.Address}:{ChaosNode.RpcPort}";
        var httpAddress = $"{listener.Address}:{ChaosNode.HttpPort}";
        var target = route switch
        {
            Route.Direct => rpcAddress,
            Route.TcpProxy => $"{proxyHost.Address}:{ReverseProxy.Port}",
            _ => $"ws://{proxyHost.Address}:{ReverseProxy.Port}/rpc",
        };
        await using var proxy = route switch
        {
            Route.TcpProxy => ReverseProxy.CreateHAProxy(proxyHost, rpcAddress, folder, "tcp"),
            Route.WebSocketThroughHAProxy => ReverseProxy.CreateHAProxy(proxyHost, httpAddress, folder, "http"),
            Route.WebSocketThroughNginx => ReverseProxy.CreateNginx(proxyHost, httpAddress, folder),
            _ => null,
        };
        await using var server = CreateNode(serverHost, isAgent ? "agent" : "server");
        await using var client = CreateNode(clientHost, isAgent ? "hub" : "client");
        if (proxy is not null)
        {
            await proxy.StartAsync();
        }

        await new ChaosRun(network, client, server, proxy, new Random(seed)).RunAsync(faults);

        ChaosNode CreateNode(NetworkHost host, string role)
        {
            var home = Path.Combine(folder, host.Name);
            using var certificate = role switch
            {
                "client" => authority.IssueClient(home, host.Name),
                "agent" => authority.IssueAgent(home, host.Name),
                _ => authority.IssueMember(home, host.Name, [$"{host.Address}", $"{proxyHost.Address}"]),
            };
            string[] settings = [$"--Role={role}", $"--Seed={seed}", $"--RpcNet:Transport:Engine={engine}"];
            var address = host == listener ? $"--RpcNet:Listen:Address={rpcAddress}" : $"--Target={target}";
            return new ChaosNode(host, home, [.. settings, address]);
        }
    }
}
