using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster.Director;
using RpcNet.Cluster.Tests.Client;
using RpcNet.Testing;

namespace RpcNet.Cluster.Tests.Routing;

public sealed class DirectorTests
{
    private static readonly string[] Workers = ["a", "b", "c"];

    [Fact]
    public async Task Director_Restarted_ItsClientsGoOnWithAllWorkers()
    {
        await using var cluster = await RoutingCluster.StartAsync(Workers, RoutingCluster.Outsider);
        for (var restart = 0; restart < 3; restart++)
        {
            await cluster.Nodes.KillAsync(RoutingCluster.Director);
            Assert.Equal(50, (await cluster.CallAsync(RoutingCluster.Outsider, 50, pause: TimeSpan.FromMilliseconds(20))).Count);
            await cluster.Nodes.StartAsync(RoutingCluster.Director);
            var answers = await cluster.CallAsync(RoutingCluster.Outsider, 500, pause: TimeSpan.FromMilliseconds(20));
            Assert.Equal(Workers, answers.Distinct().Order());
        }
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Director_CutOffFromTheWorkers_ItsClientsGoOn()
    {
        await using var cluster = await RoutingCluster.StartAsync(Workers, RoutingCluster.Outsider);
        await cluster.Nodes.PartitionAsync([RoutingCluster.Director], Workers);

        // Longer than unused connections are kept, so that a client that rarely calls is covered too.
        Assert.Equal(200, (await cluster.CallAsync(RoutingCluster.Outsider, 200, pause: TimeSpan.FromMilliseconds(100))).Count);
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromMinutes(8));
        Assert.Equal(20, (await cluster.CallAsync(RoutingCluster.Outsider, 20, pause: TimeSpan.FromMilliseconds(100))).Count);

        // Cut off and restarted: it has never heard of them.
        await cluster.Nodes.KillAsync(RoutingCluster.Director);
        await cluster.Nodes.StartAsync(RoutingCluster.Director);
        Assert.Equal(100, (await cluster.CallAsync(RoutingCluster.Outsider, 100, pause: TimeSpan.FromMilliseconds(100))).Count);
    }

    [Fact]
    public async Task Director_ThatNeverAnswers_IsLoggedEveryHalfMinute()
    {
        using var log = new LogRecorder();
        await using var nodes = new RpcTestCluster();
        nodes.Add(RoutingCluster.Outsider, builder =>
        {
            builder.Logging.AddProvider(log);
            builder.Services.AddRpcClient<IJobs>("director:127.0.0.99:61000,127.0.0.98:61000?role=worker");
        });
        await nodes.StartAsync();
        using var stop = new CancellationTokenSource();
        var jobs = nodes[RoutingCluster.Outsider].Services.GetRequiredService<IJobs>().WithCallOptions(new RpcCallOptions { WaitForReady = true });
        var call = nodes.RunAsync(() => jobs.RunAsync(1, stop.Token).AsTask());

        await nodes.AdvanceAsync(TimeSpan.FromSeconds(100));

        Assert.InRange(log.Lines.Count(static line => line.Id == 4005), 3, 4);
        Assert.All(log.Lines.Where(static line => line.Id == 4005), static line => Assert.Matches("remain in use: .*127.0.0.99.*127.0.0.98", line.Text));
        await stop.CancelAsync();
        await nodes.AdvanceUntilAsync(() => call.IsCompleted, TimeSpan.FromSeconds(5));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    [Fact]
    public async Task Director_NamesAWorkerNoMore_ItGetsNoCalls()
    {
        await using var cluster = await RoutingCluster.StartAsync(Workers, RoutingCluster.Outsider);

        // One leaves, one dies, and one serves on and is no worker any more.
        await cluster.Nodes.StopAsync("a");
        Assert.DoesNotContain("a", await cluster.CallAsync(RoutingCluster.Outsider, 50, pause: TimeSpan.FromMilliseconds(20)));
        await cluster.Nodes.KillAsync("b");
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.All(await cluster.CallAsync(RoutingCluster.Outsider, 50), static a => Assert.Equal("c", a));
        await cluster.RunAsync(async () =>
        {
            await cluster.Nodes["c"].Services.GetRequiredService<IClusterMembership>().SetTagAsync("role", "idle");
            return true;
        });
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromSeconds(5));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => cluster.CallAsync(RoutingCluster.Outsider, 1));
        Assert.Equal(RpcStatusCode.Unavailable, fault.Status);
    }

    [Fact]
    public async Task Client_ItsStrategyAndAffinityKey_Count()
    {
        await using var cluster = await RoutingCluster.StartAsync(
            Workers, RoutingCluster.Outsider, new Dictionary<string, string?> { ["RpcNet:Clients:IJobs:Balancing:Strategy"] = "ConsistentHash" });
        var owners = new HashSet<string>();

        // The workers' shares of the keys depend on when they started. With so many keys, each worker has some.
        for (var key = 0; key < 50; key++)
        {
            var answers = await cluster.CallAsync(RoutingCluster.Outsider, 3, new RpcCallOptions { AffinityKey = $"key-{key}" });
            owners.Add(Assert.Single(answers.Distinct()));
        }

        Assert.Equal(Workers, owners.Order());
    }

    [Fact]
    public async Task Client_ItsEjectionSettings_Count()
    {
        await using var cluster = await RoutingCluster.StartAsync(
            Workers, RoutingCluster.Outsider, new Dictionary<string, string?> { ["RpcNet:Clients:IJobs:Balancing:FailuresBeforeEjection"] = "0" });
        cluster.Scripts["a"].Handler = static (_, _) => throw new RpcFaultException(RpcStatusCode.Internal, "broken");
        var jobs = cluster.Client<IJobs>(RoutingCluster.Outsider);

        await cluster.RunAsync(async () =>
        {
            for (var i = 0; i < 200; i++)
            {
                try
                {
                    await jobs.ChangeAsync(i);
                }
                catch (RpcFaultException)
                {
                    // Expected of the broken worker.
                }
            }

            return true;
        });

        Assert.InRange(cluster.Scripts["a"].Jobs.Count, 30, 110);
    }

    [Fact]
    public async Task Director_LoadsChangeAllTheTime_SendsTheListOnceASecond()
    {
        await using var cluster = await RoutingCluster.StartAsync(Workers, RoutingCluster.Outsider);
        foreach (var script in cluster.Scripts.Values)
        {
            script.Handler = (_, token) => new ValueTask(Task.Delay(TimeSpan.FromMilliseconds(70), cluster.Nodes.Time, token));
        }

        var service = cluster.Nodes[RoutingCluster.Director].CreateClient<IDirectorService>();
        var views = 0;
        using var stop = new CancellationTokenSource();
        var watching = cluster.Nodes.RunAsync(async () =>
        {
            await foreach (var _ in service.WatchAsync(new DirectorRequest { Tags = "role=worker", MaxWorkers = 100, SubsetKey = "" }, stop.Token))
            {
                views++;
            }
        });
        var jobs = cluster.Client<IJobs>(RoutingCluster.Outsider);
        var calling = cluster.Nodes.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 3).Select(async i =>
        {
            while (!stop.IsCancellationRequested)
            {
                await jobs.RunAsync(i);
                await Task.Delay(TimeSpan.FromMilliseconds(30 * i), cluster.Nodes.Time);
            }
        })));
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromSeconds(1));
        views = 0;
        await cluster.Nodes.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.InRange(views, 9, 12);
        await stop.CancelAsync();
        await cluster.Nodes.AdvanceUntilAsync(() => watching.IsCompleted && calling.IsCompleted, TimeSpan.FromSeconds(5));
    }

    [Fact]
    public async Task Director_WithAsManyClientsAsItTakes_RefusesOthersUntilOneLeaves()
    {
        await using var nodes = new RpcTestCluster();
        nodes.Add(RoutingCluster.Director, static builder => builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet"))
            .AddCluster().AddDirector(static o => o.MaxClients = 4));
        await nodes.StartAsync();
        var service = nodes[RoutingCluster.Director].CreateClient<IDirectorService>();
        var request = new DirectorRequest { Tags = "", MaxWorkers = 100, SubsetKey = "" };

        // Half of the limit for one address.
        var first = service.WatchAsync(request).GetAsyncEnumerator();
        var second = service.WatchAsync(request).GetAsyncEnumerator();
        Assert.True(await nodes.RunAsync(() => first.MoveNextAsync().AsTask()));
        Assert.True(await nodes.RunAsync(() => second.MoveNextAsync().AsTask()));
        Assert.Equal(RpcStatusCode.ResourceExhausted, (await Fault(request)).Status);

        await nodes.RunAsync(() => first.DisposeAsync().AsTask());
        await nodes.AdvanceAsync(TimeSpan.FromSeconds(1));
        var third = service.WatchAsync(request).GetAsyncEnumerator();
        Assert.True(await nodes.RunAsync(() => third.MoveNextAsync().AsTask()));
        await nodes.RunAsync(() => second.DisposeAsync().AsTask());
        await nodes.RunAsync(() => third.DisposeAsync().AsTask());

        Assert.Equal(RpcStatusCode.InvalidArgument, (await Fault(request with { Tags = string.Join(',', Enumerable.Range(0, 33)) })).Status);
        Assert.Equal(RpcStatusCode.InvalidArgument, (await Fault(request with { Tags = new string('a', 5000) })).Status);

        Task<RpcFaultException> Fault(DirectorRequest refused) => nodes.RunAsync(() => Assert.ThrowsAsync<RpcFaultException>(async () =>
        {
            await foreach (var _ in service.WatchAsync(refused))
            {
            }
        }));
    }
}
