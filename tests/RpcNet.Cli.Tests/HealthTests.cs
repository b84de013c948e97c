using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RpcNet.Cli.Tests;

public sealed class HealthTests
{
    private const string Failing = "is unhealthy (failing health checks: redis)";

    private volatile bool _isBroken;

    [Fact]
    public async Task Commands_MemberUnhealthy_NameTheCheck()
    {
        await using var healthy = await ServerHost.StartAsync(
            static services => services.AddRpcNet().AddCluster(), certificates: null, ("Cluster:Tags:role", "basket"));
        await using var member = await ServerHost.StartAsync(
            services => AddCheck(services).AddRpcNet().AddCluster(static o => o.NodeId = "basket-2"),
            certificates: null,
            ("Cluster:Tags:role", "basket"),
            ("Cluster:Seeds:0", healthy.Address),
            ("Server:FollowHealthChecks", "true"));
        await WaitForAsync("basket 2 of 2", "members", "--cluster", healthy.Address);

        _isBroken = true;

        var members = await WaitForAsync($"PROBLEM  basket-2 {Failing}", "members", "--cluster", healthy.Address);
        Assert.Matches("basket-2 +unhealthy", members.Output);
        Assert.Contains("basket 1 of 2", members.Output);
        await WaitForAsync($"basket-2 {Failing}", "events", "--cluster", healthy.Address);

        _isBroken = false;

        await WaitForAsync("basket-2 is healthy again", "events", "--cluster", healthy.Address);
    }

    [Theory]
    [InlineData(true, true, Failing, 1)]
    [InlineData(true, false, "reports no failing health check", 0)]
    [InlineData(false, true, "answers NOT_SERVING, but still gets calls", 0)]
    public async Task Doctor_ServerWithACheck_TellsItsHealth(bool follows, bool isBroken, string expected, int exitCode)
    {
        _isBroken = isBroken;
        await using var server = await ServerHost.StartAsync(
            services => AddCheck(services).AddRpcNet().AddHealthService(), certificates: null, ("Server:FollowHealthChecks", $"{follows}"));

        var result = await WaitForAsync($"{server.Address} {expected}", "doctor", server.Address);

        Assert.Equal(exitCode, result.Code);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Doctor_CheckHangs_GivesUpEarly()
    {
        await using var server = await ServerHost.StartAsync(
            static services =>
            {
                services.AddRpcNet().AddHealthService();
                services.AddHealthChecks().AddAsyncCheck("redis", static async token =>
                {
                    await Task.Delay(TimeSpan.FromSeconds(8), token);
                    return HealthCheckResult.Healthy();
                });
            },
            certificates: null,
            ("Server:FollowHealthChecks", "false"));

        var result = await Tool.RunAsync("doctor", server.Address);

        Assert.Contains("doesn't tell its health: DeadlineExceeded", result.Output);
        Assert.Equal(0, result.Code);
    }

    private static async Task<ToolResult> WaitForAsync(string text, params string[] arguments)
    {
        ToolResult result = default;
        await Eventually.True(async () => (result = await Tool.RunAsync(arguments)).Output.Contains(text), () => $"{text} in {result}");
        return result;
    }

    private IServiceCollection AddCheck(IServiceCollection services) => services
        .Configure<HealthCheckPublisherOptions>(static o => (o.Delay, o.Period) = (TimeSpan.Zero, TimeSpan.FromSeconds(1)))
        .AddHealthChecks().AddCheck("redis", () => _isBroken ? HealthCheckResult.Unhealthy() : HealthCheckResult.Healthy()).Services;
}
