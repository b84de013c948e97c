using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Which health checks make a member unhealthy, and when.</summary>
public sealed class HealthCheckTests
{
    private const int Period = 30;

    [Fact]
    public async Task Checks_OfManyKinds_OnlyTheApplicationsSelectedFailuresCount()
    {
        await using var cluster = await StartAsync(static checks => checks
            .AddRpcNet(requireWorkers: true)
            .AddCheck("degraded", static () => HealthCheckResult.Degraded())
            .AddCheck("excluded", static () => HealthCheckResult.Unhealthy())
            .AddCheck("tagged", static () => HealthCheckResult.Unhealthy(), tags: ["rpcnet"])
            .AddCheck("throws", static () => throw new IOException())
            .AddAsyncCheck("hangs", static () => new TaskCompletionSource<HealthCheckResult>().Task)
            .Add(new("constructor", static _ => throw new IOException(), failureStatus: null, tags: null))
            .Add(new("optional", static _ => throw new IOException(), HealthStatus.Degraded, tags: null))
            .Add(new("late", static _ => throw new IOException(), failureStatus: null, tags: null) { Delay = TimeSpan.FromSeconds(20) })
            .Services.Configure<HealthCheckPublisherOptions>(static o => o.Predicate = static check => check.Name != "excluded"));

        Assert.Equal("constructor, tagged, throws", await ReadAfterAsync(cluster, 6));
        Assert.Equal("constructor, late, tagged, throws", await ReadAfterAsync(cluster, 2 * Period));
    }

    [Theory]
    [InlineData("..xx...x..", "..xx...x..")]
    [InlineData("x.x.x..x....", "x.xxxxxxxx..")]
    public async Task Check_WithTheseResults_CountsAsFailingUntilItsSteady(string results, string expected)
    {
        var runs = 0;
        await using var cluster = await StartAsync(checks => checks.AddCheck(
            "x", () => results[runs++] == 'x' ? HealthCheckResult.Unhealthy() : HealthCheckResult.Healthy()));

        var seen = "";
        while (seen.Length < results.Length)
        {
            seen += await ReadAfterAsync(cluster, Period) ?? ".";
        }

        Assert.Equal(expected, seen);
    }

    [Theory]
    [InlineData(2, null)]
    [InlineData(100, "db")]
    public async Task Check_HangsAfterAFailure_KeepsItsResult_WithFewRunsAtATime(int hangs, string? expected)
    {
        var runs = 0;
        await using var cluster = await StartAsync(checks => checks.AddAsyncCheck("db", () => runs++ switch
        {
            0 => Task.FromResult(HealthCheckResult.Unhealthy()),
            var run when run <= hangs => new TaskCompletionSource<HealthCheckResult>().Task,
            _ => Task.FromResult(HealthCheckResult.Healthy()),
        }));

        Assert.Equal("db", await ReadAfterAsync(cluster, 3 * Period));
        Assert.Equal(expected, await ReadAfterAsync(cluster, 4 * Period));
        Assert.Equal(expected is null ? 7 : 4, runs);
    }

    [Fact]
    public async Task Checks_WithLongNames_AreListedAsFarAsTheTagsHaveRoom()
    {
        await using var cluster = await StartAsync(static checks => checks
            .AddCheck("a", static () => HealthCheckResult.Unhealthy())
            .AddCheck(new string('b', 9000), static () => HealthCheckResult.Unhealthy()));

        Assert.Equal("a, ...", await ReadAfterAsync(cluster, Period));
    }

    [Fact]
    public async Task Checks_WithoutTheSetting_DoNotRun()
    {
        var runs = 0;
        await using var cluster = await StartAsync(
            checks => checks.AddCheck("db", () => HealthCheckResult.Unhealthy($"{++runs}")), follows: false);

        Assert.Null(await ReadAfterAsync(cluster, 2 * Period));
        Assert.Equal(0, runs);
        Assert.Empty(cluster["member"].Services.GetServices<IHealthCheckPublisher>());
    }

    [Theory]
    [InlineData("nobody", HealthStatus.Healthy)]
    [InlineData("address", HealthStatus.Healthy)]
    [InlineData("channel to itself", HealthStatus.Healthy)]
    [InlineData("client", HealthStatus.Degraded)]
    [InlineData("agents", HealthStatus.Degraded)]
    [InlineData("registry", HealthStatus.Degraded)]
    [InlineData("director", HealthStatus.Degraded)]
    [InlineData("required", HealthStatus.Unhealthy)]
    public async Task Member_WithoutWorkers_MissesThemOnlyIfItCallsThem(string calls, HealthStatus expected)
    {
        await using var cluster = await StartAsync(checks =>
        {
            checks.AddRpcNet(requireWorkers: calls == "required");
            _ = calls switch
            {
                "address" => checks.Services.AddRpcClient<IJobs>("jobs.example:61000"),
                "client" => checks.Services.AddRpcClient<IJobs>("cluster:role=jobs"),
                "agents" => checks.Services.AddRpcClient<IJobs>("agents:role=jobs"),
                "director" => checks.Services.AddRpcNet().AddDirector(),
                _ => (object?)null,
            };
        });
        var services = cluster["member"].Services;
        await using var channel = services.GetRequiredService<IRpcChannelFactory>()
            .Create(calls == "channel to itself" ? "cluster:role=basket" : "other.example:61000");
        if (calls == "registry")
        {
            services.GetRequiredService<WorkerRegistry>().TrySelect(null, out _);
        }

        var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        Assert.Equal(expected, report.Status);
    }

    private static async Task<RpcTestCluster> StartAsync(Action<IHealthChecksBuilder> addChecks, bool follows = true)
    {
        var cluster = new RpcTestCluster();
        cluster.Add("member", builder =>
        {
            builder.Services.AddRpcNet(o => o.Server.FollowHealthChecks = follows).AddCluster(static o => o.Tags["role"] = "basket");
            addChecks(builder.Services.AddHealthChecks());
        });
        await cluster.StartAsync();
        return cluster;
    }

    private static async Task<string?> ReadAfterAsync(RpcTestCluster cluster, int seconds)
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        return cluster["member"].Services.GetRequiredService<IClusterMembership>().Local.GetTag("rpcnet.unhealthy");
    }
}
