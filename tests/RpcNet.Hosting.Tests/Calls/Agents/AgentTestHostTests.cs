using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Calls.Agents;

public sealed class AgentTestHostTests
{
    [Fact]
    public async Task Agent_Alone_AnswersTheTestsClient()
    {
        await using var agent = await RpcTestHost.StartAsync(ConfigureAgent);

        Assert.Equal("client/", await agent.CreateClient<IMirror>().DescribeCallerAsync());
    }

    [Fact]
    public async Task Agent_ThatJoinsAHost_IsCalledThroughIt()
    {
        await using var hub = await RpcTestHost.StartAsync(static builder =>
            builder.Services.AddRpcNet().AddCluster(static o => o.NodeId = "hub").AcceptAgents().Services.AddRpcClient<IMirror>("agents:"));
        await using var agent = await RpcTestHost.StartAsync(ConfigureAgent, new RpcTestHostOptions { Join = hub });

        Assert.Equal("client/hub", await CallAsync(hub.Services));
    }

    [Fact]
    public async Task Urls_OfAgentsAndClients_StayInTheTestsNetwork()
    {
        const string Url = "wss://shop.example/rpc";
        await using var hub = await RpcTestHost.StartAsync(
            static b => b.Services.AddRpcNet().AddService<IMirror, Mirror>().AcceptAgents().Services.AddRpcClient<IMirror>("agents:"),
            new RpcTestHostOptions { HostName = "shop.example" });
        await using var agent = await RpcTestHost.StartAsync(
            static b => b.Services.AddRpcNet().AddService<IMirror, Mirror>().AddAgent(Url).Services.AddRpcClient<IMirror>(Url),
            new RpcTestHostOptions { Network = hub.Network });

        Assert.StartsWith("client/", await CallAsync(hub.Services), StringComparison.Ordinal);
        Assert.Equal("client/", await CallAsync(agent.Services));
    }

    private static async Task<string> CallAsync(IServiceProvider caller) =>
        await caller.GetRequiredService<IMirror>().DescribeCallerAsync();

    private static void ConfigureAgent(HostApplicationBuilder builder) =>
        builder.Services.AddRpcNet().AddService<IMirror, Mirror>().AddAgent("hub.example:61000");
}
