using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Testing;

namespace RpcNet.AspNetCore.Tests.WebSockets;

/// <summary>The system's proxy and authorities belong to a process, so the rpcnet tool is the client where they matter.</summary>
[Tier(Tier.CI)]
public sealed class RealProxyTests : WebSocketTest
{
    private const string Method = "test.Front/Caller";

    private Proxies Proxies => field ??= Own(new Proxies());

    [Fact]
    public async Task Call_ThroughForwardProxyAndNginxThatEndsTls_KeepsItsIdentity()
    {
        var nginx = await Proxies.StartNginxAsync(endsTls: true, [PortOf(await ServeAsync())]);
        var proxy = await Proxies.StartTinyproxyAsync(nginx);

        var output = await RunAsync($"call wss://localhost:{nginx}/rpc {Method}", $"HTTPS_PROXY=http://alice:hunter2@127.0.0.1:{proxy}");

        Assert.Contains("certificate: True", output);
        await Proxies.Last.ExpectAsync($"CONNECT localhost:{nginx}", Eventually.Limit);
    }

    [Theory]
    [InlineData(true)]
    [TierData(Tier.Nightly, false)] // On a busy machine, the replacement comes too late.
    public async Task Calls_RollingRestartBehindNginx_NoneFails(bool overlaps)
    {
        int[] ports = [Ports.Find(), Ports.Find()];
        var old = await StartAsync(ports[0]);
        var client = await ConnectAsync($"ws://127.0.0.1:{await Proxies.StartNginxAsync(endsTls: false, ports)}/rpc");
        await client.ConnectionAsync();
        using var done = new CancellationTokenSource();
        var calls = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => CallAsync()));

        for (var round = 1; round <= 3; round++)
        {
            var next = overlaps ? await StartAsync(ports[round % 2]) : null;
            await Eventually.Soon(old.StopAsync(Token));
            old = next ?? await StartAsync(ports[round % 2]);
            await client.ConnectionAsync();
        }

        await done.CancelAsync();
        await Eventually.Soon(calls);

        Task<WebApplication> StartAsync(int port) => ServeAsync(configure: b => b.WebHost.UseUrls($"http://127.0.0.1:{port}"));

        async Task CallAsync()
        {
            while (!done.IsCancellationRequested && !Token.IsCancellationRequested)
            {
                await client.ConnectionAsync();
            }
        }
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Connection_IdleForLongerThanNginxAllows_StaysOpen()
    {
        var server = await ServeAsync(static app =>
        {
            app.MapRpcNetWebSocket("/rpc");
            app.Map("/rpc/silent", static context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        });
        var nginx = await Proxies.StartNginxAsync(endsTls: false, [PortOf(server)], "proxy_read_timeout 3s;");
        var client = await ConnectAsync($"ws://127.0.0.1:{nginx}/rpc");
        var connection = await client.ConnectionAsync();

        using var http = new HttpClient();
        using var cutOff = await http.GetAsync($"http://127.0.0.1:{nginx}/rpc/silent", Token);

        Assert.Equal(504, (int)cutOff.StatusCode);
        Assert.Equal(connection, await client.ConnectionAsync());
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("ws", "HTTP_PROXY=http://alice:hunter3@PROXY", "proxy refused the tunnel with status 40[17]")]
    [InlineData("wss", "HTTPS_PROXY=http://PROXY", "status 407.*through the proxy 127.0.0.1")]
    [InlineData("wss", "HTTPS_PROXY=http://alice:hunter2@PROXY", "proxy refused the tunnel with status 403")]
    [InlineData("wss", "HTTPS_PROXY=http://PROXY NO_PROXY=localhost", "certificate: True")]
    [InlineData("wss", "SSL_CERT_FILE=", "must trust the web server's certificate")]
    public async Task Call_SettingsOfTheSystem_AreFollowed(string scheme, string variables, string expected)
    {
        var nginx = await Proxies.StartNginxAsync(endsTls: scheme == "wss", [PortOf(await ServeAsync())]);
        var proxy = await Proxies.StartTinyproxyAsync(allowedPort: 1);

        var output = await RunAsync(
            $"call {scheme}://localhost:{nginx}/rpc?k=hunter2 {Method}",
            variables.Replace("@PROXY", $"@127.0.0.1:{proxy}").Replace("/PROXY", $"/127.0.0.1:{proxy}").Split(' '));

        Assert.Matches(expected, output);
        Assert.DoesNotMatch("hunter|doctor", output);
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("describe URL", "test.Front")]
    [InlineData($"call URL {Method} --explain", "certificate: True")]
    [InlineData($"bench URL {Method} --seconds 1", "latency")]
    [InlineData("members --cluster URL", "front-1")]
    public async Task Tool_KestrelHasOnlyHttp2WithTls_Works(string command, string expected)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only OpenSSL takes its authorities from a variable.");
        var server = await ServeAsync(configure: static builder =>
        {
            builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
            builder.Configuration["RpcNet:Cluster:NodeId"] = "front-1";
            builder.Services.AddRpcNet().AddCluster();
            builder.WebHost.ConfigureKestrel(static k => k.ConfigureEndpointDefaults(static port =>
            {
                port.Protocols = HttpProtocols.Http2;
                port.UseHttps(TestCertificates.Shared.Server.Certificate);
            }));
        });

        var output = await RunAsync(command.Replace("URL", $"wss://localhost:{PortOf(server)}/rpc?k=hunter2"));

        Assert.Contains(expected, output);
        Assert.DoesNotMatch(@"hunter|0\.0\.0\.0", output);
    }

    private async Task<string> RunAsync(string command, params string[] variables)
    {
        var tool = Path.Combine(Repository.Binaries("src", "RpcNet.Cli"), "rpcnet.dll");
        var start = new ProcessStartInfo("dotnet", [tool, .. command.Split(' ')]);
        foreach (var name in start.Environment.Keys.Where(static n => n.EndsWith("_PROXY", StringComparison.OrdinalIgnoreCase)).ToList())
        {
            start.Environment.Remove(name);
        }

        foreach (var parts in variables.Prepend($"SSL_CERT_FILE={Proxies.Authority}").Select(static v => v.Split('=', 2)))
        {
            start.Environment[parts[0]] = parts[1];
        }

        var output = (await Shell.TryAsync(start, Eventually.Limit, cancellationToken: Token)).Output;
        TestContext.Current.TestOutputHelper!.WriteLine(output);
        return output;
    }
}
