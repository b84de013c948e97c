using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;

namespace RpcNet.Cli.Tests;

public sealed class SingletonsTests
{
    [Fact(Timeout = 60_000)]
    public async Task Members_ShowsWhoRunsEachSingleton_AndWhyNobodyDoes()
    {
        await using var member = await ServerHost.StartAsync(static services => services.AddSingleton<ILeaseStore, Store>().AddRpcNet()
            .AddCluster(static o => o.NodeId = "worker-a").AddClusterSingleton<Job>(static o => o.Name = "Nightly").AddClusterSingleton<Job>(static o => o.Name = "Broken"));
        var output = "";
        while (!output.Contains("Nightly on worker-a", StringComparison.Ordinal) || !output.Contains("refused", StringComparison.Ordinal))
        {
            output = (await Tool.RunAsync("members", "--cluster", member.Address)).Output;
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
        }

        var json = JsonElement.Parse((await Tool.RunAsync("members", "--json", "--cluster", member.Address)).Output).GetProperty("singletons");

        Assert.Equal(
            ["Singletons: Broken on no member, Nightly on worker-a", "PROBLEM  No member runs the singleton Broken", "         worker-a: connection refused", ""],
            output.Split(Environment.NewLine)[^4..]);
        Assert.Equal((0, "worker-a"), (json[0].GetProperty("holders").GetArrayLength(), json[1].GetProperty("holders")[0].GetString()));
        Assert.True(json[1].GetProperty("fencingNumber").GetInt64() > 0);
    }

    private sealed class Job : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }

    private sealed class Store : ILeaseStore
    {
        public ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken) => name == "Broken" ? throw new IOException("connection refused") : default;

        public ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken) => new(true);
    }
}
