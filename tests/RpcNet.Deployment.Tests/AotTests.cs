using System.Diagnostics;
using RpcNet.Cluster.Tests.Coordination.Stores;

namespace RpcNet.Deployment.Tests;

/// <summary>The programs of eng/aot-check.sh publish without a warning, and pass their checks.</summary>
[Tier(Tier.CI)]
public sealed class AotTests
{
    [Fact]
    public Task Hosts_PublishedWithAot_Work() => CheckAsync(
        ["hosted", "-c", Repository.Configuration, "--no-restore", "-p:BuildProjectReferences=false"]);

    [Fact]
    [Tier(Tier.Nightly)]
    public Task ProgramWithoutAHost_Published_Works()
    {
        Engine.Require();
        return CheckAsync(["core"]);
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("packages")]
    [InlineData("trimmed")]
    public async Task OptionalPackages_Published_Work(string program)
    {
        Engine.Require();
        await using var server = new PostgreSqlServer();
        var database = await server.CreateDatabaseAsync();

        await CheckAsync([program], PostgreSqlServer.ConnectTo(server.Address, database));

        Assert.Equal("native", await server.QueryAsync<string>(database, "SELECT holder FROM rpcnet_leases"));
    }

    private static async Task CheckAsync(string[] arguments, string? database = null)
    {
        Needs.Scripts();
        Needs.Linker();
        var start = new ProcessStartInfo(Path.Combine(Repository.Root, "eng", "aot-check.sh"), arguments);
        start.Environment["RPCNET_AOT_DATABASE"] = database;
        var output = await Shell.RunAsync(start, cancellationToken: TestContext.Current.CancellationToken);
        Assert.EndsWith("aot-check: passed", output.TrimEnd());
    }
}
