using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Lifecycle;

/// <summary>However a host ends, it leaves its cluster and closes its ports, and RpcNet logs no error.</summary>
public sealed class EndOfHostTests
{
    public enum Ending
    {
        Stop,
        StopTwiceAtOnce,
        StopWithoutTime,
        DisposeOnly,
        FailedStart,
        FailedStartThenStop,
        StopDuringStart,
        FailedStop,
    }

    public static MatrixTheoryData<Ending, bool, bool> Endings => new(Enum.GetValues<Ending>(), [false, true], [false, true]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory(Timeout = 120_000)]
    [MemberData(nameof(Endings))]
    public async Task Member_Leaves(Ending ending, bool isServiceFirst, bool isConcurrent)
    {
        await using var seed = await StartWorkerAsync();
        var log = new LogCollector();
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Logging.AddProvider(log).AddFilter("Microsoft", LogLevel.None);
        builder.Services.Configure<HostOptions>(o => o.ServicesStartConcurrently = o.ServicesStopConcurrently = isConcurrent);
        HookedService.Add(builder.Services, isServiceFirst, () => builder.Services.AddRpcNet().AddCluster(), async (p, phase, token) =>
        {
            switch (ending, phase)
            {
                case (_, Phase.Start):
                    await p.GetRequiredService<IClusterMembership>().JoinAsync([], token);
                    break;
                case (Ending.FailedStart or Ending.FailedStartThenStop, Phase.Started) or (Ending.FailedStop, Phase.Stop):
                    throw new InvalidDataException();
                case (Ending.StopDuringStart, Phase.Started):
                    await p.GetRequiredService<IHost>().StopAsync(Token);
                    break;
            }
        });
        seed.Join(builder.Services);
        var host = builder.Build();
        var endpoint = host.Services.GetRequiredService<IRpcNetEndpoint>();
        var end = seed.Services.GetRequiredService<IClusterMembership>().SubscribeAsync(Token).FirstAsync(static e => e is NodeLeft or NodeFailed, Token);

        var startError = await Record.ExceptionAsync(() => host.StartAsync(Token));
        var stopError = await Record.ExceptionAsync(() => ending switch
        {
            Ending.DisposeOnly or Ending.FailedStart => Task.CompletedTask,
            Ending.StopTwiceAtOnce => Task.WhenAll(host.StopAsync(Token), host.StopAsync(Token)),
            _ => host.StopAsync(new CancellationToken(ending == Ending.StopWithoutTime)),
        });
        await ((IAsyncDisposable)host).DisposeAsync();

        Assert.True((startError ?? stopError) is null or InvalidDataException, $"{startError} {stopError}");
        Assert.IsType<NodeLeft>(await end);
        Assert.Null(endpoint.LocalEndPoint);
        Assert.DoesNotContain(log.Entries, static e => e.Level >= LogLevel.Error);
    }

    [Theory(Timeout = 120_000)]
    [InlineData("Auto")]
    [InlineData("Tcp")]
    public async Task Host_OnSockets_CallsItselfAndIsDisposedWithoutAStop(string engine)
    {
        var log = new LogCollector();
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Logging.AddProvider(log);
        builder.Configuration["RpcNet:Transport:Engine"] = engine;
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Services.AddSingleton<IRpcCertificates, Testing.Hosting.TestRpcCertificates>();
        string? answer = null;
        HookedService.Add(
            builder.Services,
            isFirst: true,
            () => AddWorker(builder.Services, "own").AddRpcClient<IAnswers>("cluster:service=own"),
            async (p, _, _) => answer ??= await p.GetRequiredService<IAnswers>().AskAsync());

        using (var host = builder.Build())
        {
            await host.StartAsync(Token);
        }

        Assert.Equal("own", answer);
        Assert.DoesNotContain(log.Entries, static e => e.Level >= LogLevel.Error);
    }

    [Theory(Timeout = 120_000)]
    [InlineData("worker")]
    [InlineData("web")]
    public async Task HttpRequest_InFlightAtSigterm_CanStillCall(string callee)
    {
        await using var worker = await StartWorkerAsync();
        var log = new LogCollector();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(log);
        builder.Configuration["urls"] = "http://127.0.0.1:0";
        AddWorker(builder.Services, "web").AddRpcClient<IAnswers>($"cluster:service={callee}");
        worker.Join(builder.Services);
        await using var app = builder.Build();
        app.MapGet("/", async (IAnswers answers) =>
        {
            app.Lifetime.StopApplication();
            await Eventually.True(() => log.Has(2003), "the server has drained");
            return await answers.AskAsync();
        });
        await app.StartAsync(Token);
        var stopped = app.WaitForShutdownAsync(Token);

        using var http = new HttpClient();
        Assert.Equal(callee, await http.GetStringAsync(app.Urls.Single(), Token));
        await stopped;
    }

    [Fact]
    public async Task LongDrain_OfAFrontEndWithOnlyClients_ExtendsTheShutdownTimeout()
    {
        await using var cluster = new RpcTestCluster();
        var front = cluster.Add("front", static builder =>
        {
            builder.Configuration["RpcNet:Server:DrainTimeout"] = "00:02:00";
            builder.Services.AddRpcClients();
        });

        await cluster.StartAsync();

        Assert.Equal(TimeSpan.FromSeconds(140), front.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout);
    }

    [Theory]
    [InlineData(null, 140, true)]
    [InlineData(30, 30, false)]
    [InlineData(125, 125, true)]
    public async Task LongDrain_ExtendsTheShutdownTimeoutUnlessItIsSet(int? set, int expected, bool finishes)
    {
        await using var app = new Application(TargetKind.Address);
        app.Add("caller", "worker");
        var worker = app.Add(
            "worker",
            answer: async _ =>
            {
                await app.DelayAsync(28);
                return "done";
            },
            configure: builder =>
            {
                builder.Configuration["RpcNet:Server:DrainTimeout"] = "00:02:00";
                builder.Configuration["shutdownTimeoutSeconds"] = $"{set}";
            });
        await app.StartAsync("worker", "caller");
        Assert.Equal(TimeSpan.FromSeconds(expected), worker.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout);
        var call = app.Cluster.RunAsync(() => app.ClientOf("caller").AskAsync());
        await app.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);

        await app.Cluster.StopAsync("worker");

        Assert.Equal(finishes, await Record.ExceptionAsync(() => app.FinishAsync(call)) is null);
        Assert.NotEqual(finishes, app.Log.Has(2028));
    }

    [Theory]
    [InlineData(null, null, 25, true)]
    [InlineData(null, null, 27, false)]
    [InlineData(120, null, 114, true)]
    [InlineData(10, null, 10, false)]
    [InlineData(120, "10s", 12, false)]
    public async Task Drain_WithoutATimeout_HasMostOfTheShutdownTimeout(int? shutdown, string? drain, int seconds, bool finishes)
    {
        await using var app = new Application(TargetKind.Address);
        app.Add("caller", "worker");
        app.Add(
            "worker",
            answer: async _ =>
            {
                await app.DelayAsync(seconds);
                return "done";
            },
            configure: builder =>
            {
                builder.Configuration["RpcNet:Server:DrainTimeout"] = drain;
                builder.Configuration["shutdownTimeoutSeconds"] = $"{shutdown}";
            });
        await app.StartAsync("worker", "caller");
        var call = app.Cluster.RunAsync(() => app.ClientOf("caller").AskAsync());
        await app.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);

        await app.Cluster.StopAsync("worker");

        Assert.Equal(finishes, await Record.ExceptionAsync(() => app.FinishAsync(call)) is null);
        Assert.False(app.Log.Has(2028));
    }

    [Fact]
    public async Task Handler_ThatWaitsForApplicationStopping_EndsInTheDrain()
    {
        await using var app = new Application(TargetKind.Address);
        var stopping = new TaskCompletionSource<string>();
        app.Add("caller", "worker");
        var worker = app.Add("worker", answer: _ => stopping.Task);
        await app.StartAsync("worker", "caller");
        worker.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() => stopping.SetResult("bye"));
        var call = app.Cluster.RunAsync(() => app.ClientOf("caller").AskAsync());
        await app.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);

        await app.Cluster.StopAsync("worker");

        Assert.Equal("bye", await app.FinishAsync(call));
    }

    private static Task<RpcTestHost> StartWorkerAsync() => RpcTestHost.StartAsync(static b => AddWorker(b.Services, "worker"), cancellationToken: Token);

    private static IServiceCollection AddWorker(IServiceCollection services, string name) =>
        services.AddRpcNet().AddService<IAnswers>(new Answers(name)).AddCluster(o => o.Tags["service"] = name).Services;
}
