using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting;
using RpcNet.Testing.Tests.Support;

namespace RpcNet.Testing.Tests.Cluster;

public sealed class DirectorLogTests
{
    [Fact]
    public async Task Director_StopsGracefully_ItsClientLogsTheWorkersThatRemain()
    {
        var log = new LogLines();
        await using var cluster = new RpcTestCluster();
        var director = cluster.Add("director", static b => b.Services.AddRpcNet().AddDirector());
        cluster.Add("worker", static b => b.Services.AddRpcNet().AddCluster(static o => o.Tags["role"] = "worker"));
        var client = cluster.Add("client", b => b.Logging.AddProvider(log).Services.AddRpcClients());
        await cluster.StartAsync();
        var channel = client.Services.GetRequiredService<IRpcChannelFactory>().Create($"director:{director.Address}");
        await cluster.AdvanceUntilAsync(channel.ConnectAsync().AsTask(), TimeSpan.FromSeconds(10));

        await cluster.StopAsync("director");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        await cluster.AdvanceUntilAsync(channel.DisposeAsync().AsTask(), TimeSpan.FromSeconds(10));
        Assert.Equal([1], log.Numbers(@"(\d+) known workers"));
    }
}
