using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Tests.Support;

/// <summary>Two workers, and a director with the dashboard that calls them all the time.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    private readonly Dictionary<string, WebHost> _members = [];

    public WebHost Director => _members["director"];

    /// <summary>Where the dashboard is.</summary>
    public string Page => GetPage("director");

    public WorkerRegistry Registry => Director.Services.GetRequiredService<WorkerRegistry>();

    public string GetPage(string member) => $"{_members[member].Address}rpcnet";

    public static async Task<TestCluster> StartAsync()
    {
        var cluster = new TestCluster();
        await cluster.StartAsync("director", "eu-1");
        await cluster.StartAsync("worker-a", "eu-1");
        await cluster.StartAsync("worker-b", "eu-2");
        await Eventually.True(() => cluster.Registry.WorkersWithTags("role=worker").Length == 2, "the director knows the workers");
        return cluster;
    }

    public async Task StartAsync(string id, string zone) => _members[id] = await WebHost.StartAsync(
        builder =>
        {
            var isDirector = id == "director";
            builder.Services.AddRpcNet().AddService<IOrders>(new Orders(id)).AddCluster(o =>
            {
                o.NodeId = id;
                o.Tags["role"] = isDirector ? "director" : "worker";
                o.Tags["zone"] = zone;
                if (!isDirector)
                {
                    o.Seeds.Add($"127.0.0.1:{Director.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port}");
                }
            });
            if (isDirector)
            {
                builder.Services.AddRpcClient<IOrders>("cluster:role=worker");
                builder.Services.AddHostedService<Customers>();
            }
        },
        static app => app.MapRpcNetDashboard().AllowAnonymous());

    /// <summary>The calls of a few seconds are a burst, which stays in the rates for minutes. Steady calls leave them soon.</summary>
    public Task WaitForSteadyCallsAsync() => Eventually.True(
        () => _members.Where(static m => m.Key != "director").All(static m => HasDroppedOldCalls(m.Value)), "the workers' calls are steady");

    /// <summary>Ends a member without a good-bye.</summary>
    public async Task KillAsync(string id)
    {
        _members.Remove(id, out var member);
        await member!.Services.GetRequiredService<ClusterNode>().DisposeAsync();
        await member.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members.Values.Reverse())
        {
            await member.DisposeAsync();
        }
    }

    private static bool HasDroppedOldCalls(WebHost worker)
    {
        var meter = worker.Services.GetRequiredService<CallMeter>();
        var all = new CallTotals(meter.Read("", isRecent: false)).Count;
        return new CallTotals(meter.Read("", isRecent: true)).Count < all;
    }

    /// <summary>Calls the workers, so that there's something to see.</summary>
    private sealed class Customers(IOrders orders) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                try
                {
                    await orders.PlaceAsync("tea", 2, stoppingToken);
                }
                catch (RpcFaultException)
                {
                    // A worker was killed, which is what the test is about.
                }
            }
        }
    }
}
