using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;

namespace RpcNet.Cli.Tests;

/// <summary>How commands find certificates, and what they say when one side doesn't trust the other.</summary>
public sealed class ConnectionTests : IDisposable
{
    private readonly Tool _tool = new();

    public void Dispose() => _tool.Dispose();

    [Fact]
    public async Task Server_UnderDevelopment_NeedsNoOptions()
    {
        await using var server = await ServerHost.StartAsync(static s => s.AddRpcNet().AddHealthService());
        Assert.Equal((0, "SERVING", ""), await CheckAsync(server.Address));
        Assert.Equal((0, "SERVING", ""), await CheckAsync($"localhost:{server.Port}"));
    }

    [Fact]
    public async Task Server_InProduction_NeedsTheFolderOfItsAuthority()
    {
        Assert.Equal(0, (await _tool.CertsAsync("init")).Code);
        Assert.Equal(0, (await _tool.CertsAsync("issue", "a", "-o", _tool.PathOf("a"))).Code);
        Assert.Equal(0, (await _tool.CertsAsync("issue", "me", "--client", "-o", _tool.PathOf("me"))).Code);
        await using var server = await ServerHost.StartAsync(static s => s.AddRpcNet().AddHealthService(), _tool.PathOf("a"));

        Assert.Equal((0, "SERVING", ""), await CheckAsync(server.Address, "--certs", _tool.PathOf("me")));
        Assert.Equal((0, "SERVING", ""), await CheckAsync(server.Address, "--certs", _tool.PathOf("me"), "--ca", _tool.PathOf("a/ca.crt")));
        var (code, _, errors) = await CheckAsync(server.Address);
        Assert.Equal(ExitCodes.Of(RpcStatusCode.Unavailable), code);
        Assert.Contains("isn't trusted", errors);
        (code, var output, errors) = await CheckAsync(server.Address, "--certs", _tool.PathOf("me"), "--insecure", "--server-name", "other.example");
        Assert.Equal((0, "SERVING"), (code, output));
        Assert.StartsWith("rpcnet: --insecure", errors);
        Assert.Contains("other.example", (await CheckAsync(server.Address, "--certs", _tool.PathOf("me"), "--server-name", "other.example")).Errors);
    }

    [Fact]
    public async Task Server_UnderDevelopment_IsReachedFromAFolderWithOtherCertificates()
    {
        Assert.Equal(0, (await _tool.CertsAsync("init")).Code);
        Assert.Equal(0, (await _tool.CertsAsync("issue", "me", "--client", "-o", _tool.PathOf("certs"))).Code);
        await using var server = await ServerHost.StartAsync(static s => s.AddRpcNet());
        var console = new ToolConsole { Error = TextWriter.Null };
        var found = new ConnectionSettings { Certificates = _tool.PathOf("certs"), IsDefaultFolder = true };
        await using var connection = await ServerConnection.OpenAsync(server.Address, found, console, TestContext.Current.CancellationToken);
        Assert.True(connection.Channel.IsReady);

        var named = found with { IsDefaultFolder = false };
        await Assert.ThrowsAsync<RpcFaultException>(() => ServerConnection.OpenAsync(server.Address, named, console, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Help_HasASentenceForEachCommand()
    {
        var help = (await Tool.RunAsync("--help")).Output;
        Assert.Contains("Calls a method again and again, and measures it.", help);
        Assert.DoesNotContain("The calls really happen", help);
        Assert.Contains("The calls really happen", (await Tool.RunAsync("bench", "--help")).Output);
    }

    [Fact]
    public async Task Mistakes_AreExplainedInOneLine()
    {
        foreach (var (message, arguments) in new (string, string[])[]
        {
            ("must be an address such as", ["nowhere"]),
            ($"{Path.GetFullPath("/no/such")} doesn't exist", ["127.0.0.1:1", "--certs", "/no/such"]),
            ("has neither tls.crt nor ca.crt", ["127.0.0.1:1", "--certs", _tool.Folder]),
            ("doesn't exist", ["127.0.0.1:1", "--ca", _tool.PathOf("no.crt")]),
        })
        {
            var (code, _, errors) = await CheckAsync(arguments);
            Assert.Equal(ExitCodes.Usage, code);
            Assert.Contains(message, errors);
            Assert.Single(errors.TrimEnd().Split('\n'));
        }
    }

    /// <summary>Runs a command that asks a server for its health.</summary>
    private static async Task<(int Code, string Output, string Errors)> CheckAsync(params string[] arguments)
    {
        var options = new ConnectionOptions();
        var target = ConnectionOptions.CreateTarget();
        var command = new RootCommand { target };
        options.AddTo(command);
        command.RunsAsync(async (result, console, token) =>
        {
            await using var server = await options.ConnectAsync(result, result.GetValue(target)!, console, token);
            await console.Output.WriteAsync(await server.Channel.CallAsync<string, string>(BuiltInServices.HealthCheck, "", cancellationToken: token));
            return ExitCodes.Ok;
        });
        var (output, errors) = (new StringWriter(), new StringWriter());
        var code = await command.Parse(arguments).InvokeAsync(new ToolConsole { Output = output, Error = errors }, TestContext.Current.CancellationToken);
        return (code, output.ToString(), errors.ToString());
    }
}
