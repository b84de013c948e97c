using ClusterTutorial;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Testing.Tests.Support;

namespace RpcNet.Testing.Tests.Cluster;

/// <summary>The tutorial's story, with the sample's own roles, in virtual time. docs/test/testing.md shows this code.</summary>
public sealed class TutorialFailoverTests
{
    [Fact]
    public Task Client_ItsWorkerIsKilled_GoesOnWithTheOther() => PlayAsync();

    /// <summary>The same again and again while two threads keep the machine busy: what the cluster sees must not depend on it.</summary>
    [Fact]
    [Tier(Tier.CI)]
    public async Task Story_PlayedOftenOnABusyMachine_IsTheSameEachTime()
    {
        using var load = new BusyThreads(2);
        var runs = TestRun.IsNightly ? 500 : 10;
        for (var run = 0; run < runs; run++)
        {
            await PlayAsync();
        }
    }

    [Fact]
    public async Task Client_EveryWorkerFailsAtOnce_PausesBetweenAttempts()
    {
        var log = new LogLines();
        await using var cluster = new RpcTestCluster();
        var failing = new RpcTestNodeOptions
        {
            ConfigureServices = static services => services.AddRpcNet()
                .AddFilter(static (_, _) => throw new RpcFaultException(RpcStatusCode.Internal, "Broken.")),
        };
        cluster.Add("director", Role(Director.Configure, log));
        cluster.Add("worker-a", Role(Worker.Configure, log), failing);
        cluster.Add("worker-b", Role(Worker.Configure, log), failing);
        cluster.Add("client", Role(ClusterTutorial.Client.Configure, log), new RpcTestNodeOptions { Settings = { ["DIRECTOR_ADDR"] = "director:61000" } });
        await cluster.StartAsync();

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.InRange(log.Count("❌ Task"), 2, 20);
    }

    [Fact]
    public async Task Client_Restarted_HasItsTasksProcessed()
    {
        var log = new LogLines();
        await using var cluster = new RpcTestCluster();
        cluster.Add("director", Role(Director.Configure, log));
        cluster.Add("worker-a", Role(Worker.Configure, log));
        cluster.Add("client", Role(ClusterTutorial.Client.Configure, log), new RpcTestNodeOptions { Settings = { ["DIRECTOR_ADDR"] = "director:61000" } });
        await cluster.StartAsync();
        await cluster.AdvanceUntilAsync(() => log.Has("Task task-1 completed"), TimeSpan.FromSeconds(10));

        await cluster.KillAsync("client");
        await cluster.StartAsync("client");
        await cluster.AdvanceUntilAsync(() => log.Count("Task task-1 completed") == 2, TimeSpan.FromSeconds(10));

        Assert.Equal(2, log.Count("Processing task: task-1"));
    }

    // snippet: failover
    private static async Task PlayAsync()
    {
        var log = new LogLines();
        await using var cluster = new RpcTestCluster();
        cluster.Add("director", Role(Director.Configure, log));
        cluster.Add("worker-a", Role(Worker.Configure, log));
        cluster.Add("worker-b", Role(Worker.Configure, log));
        cluster.Add("client", Role(ClusterTutorial.Client.Configure, log), new RpcTestNodeOptions
        {
            Settings = { ["DIRECTOR_ADDR"] = "director:61000" },
        });
        await cluster.StartAsync();

        // SIGKILL in the middle of a task: the other worker does that task, and the director reports the failure.
        await cluster.AdvanceUntilAsync(() => log.Has("Processing task: task-1"), TimeSpan.FromSeconds(10));
        var (first, second) = log.Has("[worker-a] Processing") ? ("worker-a", "worker-b") : ("worker-b", "worker-a");
        await cluster.KillAsync(first);
        await cluster.AdvanceUntilAsync(() => log.Has($"task-1 completed by worker: {second}"), TimeSpan.FromSeconds(3));
        await cluster.AdvanceUntilAsync(() => log.Has($"Node {first} failed"), TimeSpan.FromSeconds(5));

        // Restarted, the worker joins again, and takes over when the other worker leaves.
        await cluster.StartAsync(first);
        await cluster.AdvanceUntilAsync(() => log.Last("Worker pool status").Contains("2 workers"), TimeSpan.FromSeconds(5));
        await cluster.StopAsync(second);
        await cluster.AdvanceUntilAsync(() => log.Has($"completed by worker: {first}"), TimeSpan.FromSeconds(5));

        // No task was lost, none was done twice.
        var done = log.Count("completed by worker: ");
        Assert.Equal(Enumerable.Range(1, done), log.Numbers(@"Task task-(\d+) completed"));
    }

    private static Action<HostApplicationBuilder> Role(Action<HostApplicationBuilder> configure, LogLines log) => builder =>
    {
        builder.Configuration["RpcNet:Cluster:Tags:label"] = builder.Environment.ApplicationName;
        builder.Logging.AddProvider(log);
        configure(builder);
    };

    // end snippet
}
