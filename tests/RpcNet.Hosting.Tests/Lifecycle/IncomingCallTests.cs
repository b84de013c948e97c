using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Lifecycle;

/// <summary>Calls from other hosts run only between the application's start and its stop.</summary>
[Tier(Tier.CI)]
public sealed class IncomingCallTests
{
    public static MatrixTheoryData<TargetKind, bool, bool> Balanced =>
        new([TargetKind.Service, TargetKind.Cluster, TargetKind.Director], [false, true], [false, true]);

    public static MatrixTheoryData<TargetKind, Phase> SlowStarts => new(Enum.GetValues<TargetKind>(), [Phase.Starting, Phase.Start, Phase.Started]);

    public static TheoryData<TargetKind> Kinds => [.. Enum.GetValues<TargetKind>()];

    [Theory]
    [OneStartForEachTarget]
    [MemberData(nameof(Balanced))]
    public async Task Worker_ThatStartsAndStopsSlowly_GetsCallsOnlyInBetween(TargetKind kind, bool isServiceFirst, bool isConcurrent)
    {
        await using var app = new Application(kind) { IsServiceFirst = isServiceFirst, IsConcurrent = isConcurrent };
        var (isUp, isDone, served) = (false, false, 0);
        app.Add("worker1");
        app.Add(
            "worker2",
            hook: async (_, phase, _) =>
            {
                isUp &= phase != Phase.Stop;
                await app.DelayAsync(2);
                isUp |= phase == Phase.Started;
            },
            answer: async _ =>
            {
                var wasUp = isUp;
                Interlocked.Increment(ref served);
                await app.DelayAsync(0.3);
                return wasUp && isUp ? "worker2" : "without its database";
            });
        app.Add("caller", "worker");
        await app.StartAsync("worker1", "caller");
        var load = app.Cluster.RunAsync(async () =>
        {
            var calls = new List<Task<string>>();
            while (!isDone)
            {
                calls.Add(app.ClientOf("caller").AskAsync());
                await app.DelayAsync(0.1);
            }

            return await Task.WhenAll(calls);
        });

        await app.StartAsync("worker2");
        await app.Cluster.AdvanceUntilAsync(() => served > 3, Application.Limit, TestContext.Current.CancellationToken);
        await app.Cluster.StopAsync("worker2");
        isDone = true;

        Assert.Equal(["worker1", "worker2"], (await app.FinishAsync(load)).Distinct().Order());
        Assert.Empty(app.Errors);
    }

    [Theory]
    [MemberData(nameof(SlowStarts))]
    public async Task OnlyServer_StillStarting_AnswersWhenItHasStarted(TargetKind kind, Phase slow)
    {
        await using var app = new Application(kind);
        var state = "migrating";
        Task<string>? call = null;
        app.Add("caller", "worker");
        app.Add("worker", answer: _ => Task.FromResult(state), hook: async (_, phase, _) =>
        {
            if (phase == slow)
            {
                await app.DelayAsync(1);
                call = app.ClientOf("caller").AskAsync();
                await app.DelayAsync(3);
                state = "migrated";
            }
        });

        await app.StartAsync("caller", "worker");

        Assert.Equal("migrated", await app.FinishAsync(call!));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task OnlyServer_AfterCallsFailedDuringALongStart_AnswersAfterTheShortestBackoff(TargetKind kind)
    {
        await using var app = new Application(kind);
        var faults = new List<RpcFaultException>();
        app.Add("caller", "worker");
        app.Add("worker", hook: async (_, phase, _) =>
        {
            while (phase == Phase.Start && faults.Count < 10)
            {
                await app.DelayAsync(1);
                faults.Add(await Assert.ThrowsAsync<RpcFaultException>(() => app.ClientOf("caller").AskAsync()));

                // The shortest backoff is 100 ms ± 20 %.
                await app.DelayAsync(0.125);
            }
        });
        await app.StartAsync("caller");

        await app.Cluster.StartAsync("worker");

        Assert.Equal("worker", await app.FinishAsync(app.Cluster.RunAsync(() => app.ClientOf("caller").AskAsync())));
        Assert.All(faults, static fault => Assert.True(!fault.MayHaveExecuted && fault.Message.Contains("starting", StringComparison.Ordinal), fault.Message));
    }

    [Theory(Timeout = 120_000)]
    [InlineData(Phase.Execute, false)]
    [InlineData(Phase.Start, true)]
    public async Task Members_ThatCallEachOtherWhileStarting_BothStart(Phase phaseOfOne, bool oneServesEarly)
    {
        var token = TestContext.Current.CancellationToken;
        await using var seed = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().AddCluster(), cancellationToken: token);
        var answers = new ConcurrentQueue<string>();

        var starting = StartAsync("one", "other", phaseOfOne, oneServesEarly);
        await using var other = await StartAsync("other", "one", Phase.Start, servesEarly: false);
        await using var one = await starting;

        await Eventually.True(() => answers.Count == 2, "both calls are answered");
        Assert.Equal(["one", "other"], answers);

        Task<RpcTestHost> StartAsync(string name, string callee, Phase calling, bool servesEarly) => RpcTestHost.StartAsync(
            builder => HookedService.Add(
                builder.Services.AddRpcClient<IAnswers>($"cluster:service={callee}").Services,
                isFirst: true,
                () => builder.Services.AddRpcNet(o => o.Server.ServeWhileStarting = servesEarly)
                    .AddService<IAnswers>(new Answers(name)).AddCluster(o => o.Tags["service"] = name),
                async (p, phase, _) =>
                {
                    if (phase == calling)
                    {
                        answers.Enqueue(await p.GetRequiredService<IAnswers>().WithCallOptions(new RpcCallOptions { WaitForReady = true }).AskAsync());
                    }
                }),
            new() { Join = seed },
            token);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Start_ThatNeedsACallFromAnotherHost_FailsUnlessItServesWhileStarting(TargetKind kind)
    {
        Assert.Equal("app", await StartAsync(serves: true));
        Assert.Equal(RpcStatusCode.Unavailable, (await Assert.ThrowsAsync<RpcFaultException>(() => StartAsync(serves: false))).Status);

        async Task<string?> StartAsync(bool serves)
        {
            await using var app = new Application(kind);
            string? answer = null;
            app.Add("other", "app", answer: _ => app.ClientOf("other").AskAsync());
            app.Add("app", "other", configure: b => b.Configuration["RpcNet:Server:ServeWhileStarting"] = $"{serves}", hook: async (p, phase, _) =>
            {
                if (phase == Phase.Start)
                {
                    await app.DelayAsync(1);
                    answer = await p.GetRequiredService<IAnswers>().AskAsync();
                }
            });
            await app.StartAsync("other", "app");
            return answer;
        }
    }

    [Theory]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.NamedServer)]
    [InlineData(TargetKind.Cluster)]
    public async Task Health_IsGoodOnlyWhileOthersCanCall(TargetKind kind)
    {
        await using var app = new Application(kind);
        var healthy = new List<Phase>();
        app.Add("app", hook: async (p, phase, _) =>
        {
            if (phase is not (Phase.Execute or Phase.Dispose)
                && await p.GetRequiredService<HealthCheckService>().CheckHealthAsync(CancellationToken.None) is { Status: not HealthStatus.Unhealthy })
            {
                healthy.Add(phase);
            }
        });
        await app.StartAsync("app");
        await app.Cluster.StopAsync("app");
        Assert.Equal([Phase.Stopping], healthy);
    }

    [Fact]
    public async Task WorkersHealth_CountsTheMembersThatClientsCall()
    {
        await using var app = new Application(TargetKind.Cluster);
        var web = app.Add("web", "orders", configure: RemoveRole);
        app.Add("orders", configure: RemoveRole);
        await app.StartAsync("web");
        Assert.Equal(HealthStatus.Degraded, await CheckAsync());
        await app.StartAsync("orders");
        Assert.Equal(HealthStatus.Healthy, await CheckAsync());

        static void RemoveRole(HostApplicationBuilder builder) => builder.Services.AddRpcNet(static o => o.Cluster.Tags.Remove("role"));

        async Task<HealthStatus> CheckAsync() =>
            (await web.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(TestContext.Current.CancellationToken)).Entries["rpcnet-workers"].Status;
    }

    [Theory]
    [InlineData("zone", 1, "host", null)]
    [InlineData("starting", 1, "x", "x")]
    [InlineData("large", 495, null, null)]
    public async Task Tags_ReplacedDuringTheStart_AreKeptBesideTheHosts(string key, int length, string? during, string? after)
    {
        await using var app = new Application(TargetKind.Cluster);
        var value = new string('x', length);
        ClusterMember? seen = null;
        app.Add("app", hook: async (p, phase, token) =>
        {
            if (phase == Phase.Start)
            {
                await p.GetRequiredService<IClusterMembership>().UpdateTagsAsync(new Dictionary<string, string> { [key] = value }, token);
                await app.DelayAsync(1);
                seen = Find();
            }
        });

        await app.StartAsync("app");

        Assert.Equal((during, after, value), (seen!.GetTag("starting"), Find().GetTag("starting"), Find().GetTag(key)));

        ClusterMember Find() => app.Cluster["director"].Services.GetRequiredService<IClusterMembership>().Find(new NodeId("app"))!;
    }
}
