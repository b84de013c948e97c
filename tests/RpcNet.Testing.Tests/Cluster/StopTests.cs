using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Cluster;
using RpcNet.Testing.Tests.Support;

namespace RpcNet.Testing.Tests.Cluster;

[RpcService("tests.Handover")]
public interface IHandover
{
    Task<string> WaitAsync();
}

/// <summary>No wait of RpcNet holds up a host's stop, and a test learns which service does.</summary>
public sealed class StopTests
{
    private static readonly Dictionary<string, Work> Waits = new()
    {
        ["events"] = static async (p, _) => await Member(p).SubscribeAsync().CountAsync(),
        ["topic"] = static async (p, _) => await Topic(p).SubscribeAsync().CountAsync(),
        ["condition"] = static (p, _) =>
            Assert.ThrowsAsync<ObjectDisposedException>(() => Member(p).WaitForAsync(static _ => false).AsTask()),
        ["join"] = static (p, _) => Assert.ThrowsAsync<ObjectDisposedException>(() => Member(p).JoinAsync([]).AsTask()),
    };

    private static readonly Work Forever = static (_, _) => new TaskCompletionSource().Task;

    private delegate Task Work(IServiceProvider services, CancellationToken stopping);

    /// <summary>A member that hasn't joined runs no singleton.</summary>
    public static TheoryData<string, string> Cases =>
    [
        .. from wait in Waits.Keys
           from kind in (string[])["background", "concurrent", "singleton", "plain", "transient"]
           where (wait, kind) is not ("join", "singleton")
           select (wait, kind),
    ];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Wait_WithoutAToken_EndsWhenItHoldsUpTheStop(string wait, string kind)
    {
        Task? waiting = null;
        await using var cluster = new RpcTestCluster();
        var options = wait == "join" ? new RpcTestNodeOptions { Settings = { ["RpcNet:Cluster:Seeds:0"] = "missing:1" } } : null;
        cluster.Add("a", Application(kind, (p, token) => waiting = Waits[wait](p, token)), options);
        await cluster.StartAsync();
        await cluster.AdvanceUntilAsync(() => waiting is not null, TimeSpan.FromMinutes(1));
        Assert.False(waiting!.IsCompleted);

        var began = cluster.Time.GetTimestamp();
        await cluster.StopAsync("a");
        await waiting;
        Assert.Equal(kind is "plain" or "transient" ? 10 : 1, (int)cluster.Time.GetElapsedTime(began).TotalSeconds);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Wait_InABackgroundServiceWithOtherFields_EndsLaterWithAWarning()
    {
        if (!ChangedLibraries.AreLoaded)
        {
            await new ChangedLibraries().ChangeLiteral("RpcNet.Hosting", "_stoppingCts")
                .RunAsync($"*.{nameof(Wait_InABackgroundServiceWithOtherFields_EndsLaterWithAWarning)}");
            return;
        }

        var log = new LogLines();
        await using var cluster = new RpcTestCluster();
        cluster.Add("a", Application("background", Waits["events"]) + (builder => builder.Logging.AddProvider(log)));
        await cluster.StartAsync();
        Assert.Equal(1, log.Count("can't tell when a BackgroundService"));

        var began = cluster.Time.GetTimestamp();
        await cluster.StopAsync("a");
        Assert.Equal(10, (int)cluster.Time.GetElapsedTime(began).TotalSeconds);
    }

    [Theory]
    [InlineData("background", true, true)]
    [InlineData("background", false, false)]
    [InlineData("singleton", false, false)]
    [InlineData("plain", true, false)]
    public async Task Subscription_ThatAStoppingServiceNeeds_GoesOn(string kind, bool beginsEarly, bool hasToken)
    {
        string? received = null;
        using var own = new CancellationTokenSource();
        await using var cluster = new RpcTestCluster();
        cluster.Add("a", Application(kind, async (p, stopping) =>
        {
            var messages = Topic(p).SubscribeAsync(hasToken ? own.Token : default);
            var first = beginsEarly ? messages.FirstAsync().AsTask() : null;
            await Task.Delay(Timeout.Infinite, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            first ??= messages.FirstAsync().AsTask();
            await Task.Delay(TimeSpan.FromSeconds(5), cluster.Time);
            await Topic(p).PublishAsync("handed over");
            received = (await first).Message;
        }));
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        await cluster.StopAsync("a");
        Assert.Equal("handed over", received);
    }

    [Fact]
    public async Task Subscription_OfARunningCall_OutlivesASlowSingleton()
    {
        await using var cluster = new RpcTestCluster();
        var application = Application("singleton", async (p, stopping) =>
        {
            await Task.Delay(Timeout.Infinite, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TimeSpan.FromSeconds(3), cluster.Time);
            await Topic(p).PublishAsync("handed over");
        });
        var node = cluster.Add("a", application + (static builder => builder.Services.AddRpcNet().AddService<IHandover, Handover>()));
        await cluster.StartAsync();
        var call = node.CreateClient<IHandover>().WaitAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        await cluster.StopAsync("a");
        Assert.Equal("handed over", await call);
    }

    [Theory]
    [InlineData("background", nameof(Background))]
    [InlineData("concurrent", nameof(Background))]
    [InlineData("transient", nameof(Background))]
    [InlineData("singleton", nameof(Background))]
    [InlineData("plain", nameof(Plain))]
    public async Task Cluster_AServiceNeverStops_EndsAllNodesAndNamesIt(string kind, string name)
    {
        var cluster = new RpcTestCluster();
        cluster.Add("other", static _ => { });
        cluster.Add("a", Application(kind, Forever), new RpcTestNodeOptions { Settings = { ["RpcNet:Cluster:Seeds:0"] = "a:61000" } });
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        var failure = await Assert.ThrowsAsync<TimeoutException>(() => cluster.DisposeAsync().AsTask());
        Assert.StartsWith($"The node 'a' didn't stop, and was ended: it waited for {typeof(StopTests)}+{name}.", failure.Message);
        Assert.DoesNotContain(cluster.Nodes, static node => node.IsRunning);
    }

    [Theory]
    [InlineData("background", "Background didn't stop within the host's ShutdownTimeout")]
    [InlineData("plain", "+Plain. Pass")]
    public async Task TestHost_AServiceNeverStops_EndsOnItsClockAndNamesIt(string kind, string text)
    {
        var log = new LogLines();
        await using var clock = new RpcTestCluster();
        var run = clock.RunAsync(async () =>
        {
            var application = Application(kind, Forever) + (builder => builder.Logging.AddProvider(log));
            var host = await RpcTestHost.StartAsync(application, new RpcTestHostOptions { Network = clock.Network });
            await Task.Delay(TimeSpan.FromSeconds(1), clock.Time);
            return await Record.ExceptionAsync(() => host.DisposeAsync().AsTask());
        });

        await clock.AdvanceUntilAsync(run, TimeSpan.FromMinutes(11));
        Assert.Contains(text, (await run)?.Message ?? log.Last("ShutdownTimeout"));
    }

    [Fact(Timeout = 120_000)]
    public async Task TestHost_ItsClockStandsStill_EndsASubscriptionWithoutAToken()
    {
        var subscribed = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        var application = Application("background", (p, token) =>
        {
            subscribed.SetResult(Waits["events"](p, token));
            return subscribed.Task.Unwrap();
        });
        await using var host = await RpcTestHost.StartAsync(application, new RpcTestHostOptions
        {
            Time = new FakeTimeProvider(DateTimeOffset.UtcNow),
            ConfigureServices = static s => s.Configure<HostOptions>(static o => o.ShutdownTimeout = Timeout.InfiniteTimeSpan),
        });
        var reading = await subscribed.Task;

        await host.StopAsync();
        Assert.True(reading.IsCompletedSuccessfully);
    }

    private static IClusterMembership Member(IServiceProvider services) => services.GetRequiredService<IClusterMembership>();

    private static IClusterTopic<string> Topic(IServiceProvider services) => services.GetRequiredService<IClusterTopic<string>>();

    private static Action<HostApplicationBuilder> Application(string kind, Work work) => builder =>
    {
        var services = builder.Services.AddSingleton(work).AddSingleton<IHostedService, Bystander>();
        services.Configure<HostOptions>(options =>
        {
            // The host's own timer for it uses real time.
            options.ShutdownTimeout = TimeSpan.FromMinutes(10);
            options.ServicesStopConcurrently = kind == "concurrent";
        });
        _ = kind switch
        {
            "singleton" => services.AddRpcNet().AddClusterSingleton<Background>().Services,
            "plain" => services.AddHostedService<Plain>(),
            "transient" => services.AddTransient<IHostedService, Background>(),
            _ => services.AddHostedService<Background>(),
        };
        services.AddSingleton<IHostedService, Bystander>().AddRpcNet().AddClusterTopic<string>();
    };

    private sealed class Background(Work work, IServiceProvider services) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work(services, stoppingToken);
    }

    private sealed class Handover(IClusterTopic<string> topic) : IHandover
    {
        public async Task<string> WaitAsync() => (await topic.SubscribeAsync().FirstAsync()).Message;
    }

    private sealed class Bystander : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(Timeout.Infinite, stoppingToken);
    }

    private sealed class Plain(Work work, IServiceProvider services, IHostApplicationLifetime lifetime) : IHostedService
    {
        private Task _running = Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            _running = work(services, lifetime.ApplicationStopping);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => _running;
    }
}
