using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cli.Commands;

namespace RpcNet.Cli.Tests.Services;

/// <summary>Which servers the tool reaches besides those of its own user and address.</summary>
public sealed class TargetTests(ValuesServer server) : IClassFixture<ValuesServer>, IDisposable
{
    private const string Search = "tests.v1.Values/Search";

    private readonly Tool _tool = new();

    public void Dispose() => _tool.Dispose();

    [Fact(Timeout = 60_000)]
    public async Task Cluster_IsAskedForItsMembers()
    {
        var call = await Tool.RunAsync("call", "cluster:role=worker", Search, "--cluster", server.Address, "--explain");
        Assert.Equal((0, "\"all\""), (call.Code, call.Output.TrimEnd()));
        Assert.StartsWith($"server    values at {server.Address}, the only one of cluster:role=worker", call.Errors, StringComparison.Ordinal);
        Assert.Contains($"--cluster {server.Address}", (await Tool.RunAsync("describe", "cluster:", Search, "--cluster", server.Address)).Output, StringComparison.Ordinal);
        Assert.Contains("No member matches 'role=db'", (await Tool.RunAsync("bench", "cluster:role=db", Search, "--cluster", server.Address)).Errors, StringComparison.Ordinal);
        Assert.Contains("Which cluster?", (await Tool.RunAsync("call", "cluster:role=worker", Search)).Errors, StringComparison.Ordinal);
    }

    /// <summary>A client may not see the admin service, but it may ask a director.</summary>
    [Fact(Timeout = 60_000)]
    public async Task Cluster_InProduction_IsReachedByOperatorsAndClients()
    {
        await _tool.CertsAsync("init");
        await _tool.CertsAsync("issue", "a", "-o", _tool.PathOf("a"));
        await using var member = await ServerHost.StartAsync(
            static s => s.AddRpcNet().AddService<IValues, ValuesService>().AddCluster().AddDirector(), _tool.PathOf("a"), ("Cluster:Tags:role", "worker"));
        foreach (var kind in new[] { "operator", "client" })
        {
            await _tool.CertsAsync("issue", kind, $"--{kind}", "-o", _tool.PathOf(kind));
            var result = await Tool.RunAsync("call", "cluster:role=worker", Search, "--cluster", member.Address, "--certs", _tool.PathOf(kind));
            Assert.Equal((0, "\"all\"", ""), (result.Code, result.Output.TrimEnd(), result.Errors));
        }
    }

    [Theory(Timeout = 60_000)]
    [InlineData("Auto")]
    [InlineData("Tcp")]
    public async Task DevelopmentServer_OfAnotherUser_IsReachedWithInsecure(string engine)
    {
        await using var other = await ServerHost.StartAsync(
            static s => s.AddRpcNet().AddService<IValues, ValuesService>(), null, ("Certificates:DevelopmentDirectory", _tool.Folder), ("Transport:Engine", engine));
        Assert.Equal(ExitCodes.Of(RpcStatusCode.Unavailable), (await Tool.RunAsync("call", other.Address, Search)).Code);
        var result = await Tool.RunAsync("call", other.Address, Search, "--insecure");
        Assert.True(result.Code == 0 && result.Output.TrimEnd() == "\"all\"", result.ToString());
    }
}
