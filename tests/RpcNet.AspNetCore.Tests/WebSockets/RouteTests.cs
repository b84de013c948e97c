using System.Net;
using System.Net.WebSockets;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;

namespace RpcNet.AspNetCore.Tests.WebSockets;

public sealed class RouteTests : WebSocketTest
{
    [Theory]
    [InlineData(HttpProtocols.Http1)]
    [InlineData(HttpProtocols.Http2)]
    public async Task Handler_RequestHasUser_SeesOnlyTheInnerCaller(HttpProtocols protocols)
    {
        var server = await ServeAsync(
            static app =>
            {
                app.Use(static (context, next) =>
                {
                    context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Role, "admin")], "cookie"));
                    return next(context);
                });
                app.MapGroup("/api").MapRpcNetWebSocket("/rpc");
            },
            builder => builder.WebHost.ConfigureKestrel(k => k.ConfigureEndpointDefaults(port => port.Protocols = protocols)));
        var client = await ConnectAsync(UrlOf(server, "/api/rpc"));

        Assert.Equal("certificate: True, admin: False, request: False", await client.CallerAsync());
        var misled = await ConnectAsync(UrlOf(server));
        Assert.Contains("status 404", (await Assert.ThrowsAsync<RpcFaultException>(() => misled.CallerAsync().AsTask())).Message);
    }

    [Fact]
    public async Task Map_AfterSettingsWereRead_ServesAndIsHealthyWithoutPort()
    {
        var server = await ServeAsync(
            static app =>
            {
                app.Services.GetRequiredService<IRpcChannelFactory>();
                app.MapRpcService<IFront>();
                app.UseWebSockets();
                app.MapRpcNetWebSocket("/rpc");
            },
            static builder => builder.Services.AddHealthChecks().AddRpcNet());
        var health = server.Services.GetRequiredService<HealthCheckService>();

        await (await ConnectAsync(UrlOf(server))).CallerAsync();
        Assert.Null(server.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint);
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync(Token)).Status);
        await server.StopAsync(Token);
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync(Token)).Status);
    }

    [Fact]
    public async Task Map_WhileTheHostStarts_Serves()
    {
        var port = Ports.Find();
        var host = Own(new HostBuilder().UseEnvironment(Environments.Development).ConfigureWebHost(web => web
            .UseKestrel(k => k.Listen(IPAddress.Loopback, port))
            .ConfigureServices(services => AddServer(services.AddRouting()))
            .Configure(static app => app.UseRouting().UseEndpoints(static routes => routes.MapRpcNetWebSocket("/rpc")))).Build());
        await host.StartAsync(Token);

        Assert.NotEmpty(await (await ConnectAsync($" WS://localhost:{port}/rpc")).CallerAsync());
    }

    [Fact]
    public async Task Start_NeitherRouteNorPort_NamesBoth()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => ServeAsync(static _ => { }));

        Assert.Matches("RpcNet:Listen:Address = '': must be set.*MapRpcNetWebSocket", e.Message);
    }

    [Fact]
    public void Map_OnlyNamedServerOrWrongAge_Throws()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddRpcNet("other").AddService<IFront, Front>();
        var app = Own(builder.Build());

        Assert.Contains("nothing to serve", Assert.Throws<InvalidOperationException>(() => app.MapRpcNetWebSocket("/rpc")).Message);
        Assert.Throws<ArgumentOutOfRangeException>(() => app.MapRpcNetWebSocket("/rpc", TimeSpan.Zero));
        Assert.Throws<ArgumentOutOfRangeException>(() => app.MapRpcNetWebSocket("/rpc", TimeSpan.MaxValue));
    }

    [Theory]
    [InlineData("https://other.example", "rpcnet", HttpStatusCode.Forbidden)]
    [InlineData("null", "rpcnet", HttpStatusCode.Forbidden)]
    [InlineData(null, "chat", HttpStatusCode.BadRequest)]
    public async Task Upgrade_OfPageOrOtherProtocol_IsRefused(string? origin, string protocol, HttpStatusCode expected)
    {
        using var socket = await OpenAsync(await ServeAsync(), origin, protocol);

        Assert.Equal(expected, socket.HttpStatusCode);
    }

    [Theory]
    [InlineData(WebSocketMessageType.Text)]
    [InlineData(WebSocketMessageType.Binary)]
    public async Task Message_NotTls_EndsOnlyItsConnection(WebSocketMessageType type)
    {
        var server = await ServeAsync();
        using var socket = await OpenAsync(server);

        await socket.SendAsync("this is no handshake"u8.ToArray(), type, endOfMessage: true, Token);

        await Assert.ThrowsAsync<WebSocketException>(() => Eventually.Soon(socket.ReceiveAsync(new byte[100], Token)));
        await (await ConnectAsync(UrlOf(server))).CallerAsync();
    }

    [Fact]
    public async Task Connect_AboveMaxConnections_IsRefused()
    {
        var server = await ServeAsync(configure: static builder => builder.Configuration["RpcNet:Server:MaxConnections"] = "2");
        await (await ConnectAsync(UrlOf(server))).CallerAsync();
        var second = await ConnectAsync(UrlOf(server));

        Assert.Contains("limit", (await Assert.ThrowsAsync<RpcFaultException>(() => second.CallerAsync().AsTask())).Message);
    }

    [Fact]
    public async Task Stop_WithCallAndIdleSockets_FinishesTheCallAndClosesTheRest()
    {
        var server = await ServeAsync();
        await Own(server.Services.GetRequiredService<IRpcChannelFactory>().Create(UrlOf(server))).CreateClient<IFront>().CallerAsync();
        using var silent = await OpenAsync(server);
        var call = (await ConnectAsync(UrlOf(server))).HoldAsync(Token).AsTask();
        await Eventually.Soon(Hold.Entered.Task);

        var stopping = server.StopAsync(Token);
        using var late = await OpenAsync(server);
        Hold.Released.SetResult("done");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, late.HttpStatusCode);
        Assert.Equal("done", await Eventually.Soon(call));
        await Eventually.Soon(stopping);
    }

    [Fact]
    public async Task Connection_ReachesMaxAge_NewCallsMoveAndOldOnesFinish()
    {
        var server = await ServeAsync(static app => app.MapRpcNetWebSocket("/rpc", TimeSpan.FromSeconds(2)));
        var client = await ConnectAsync(UrlOf(server));
        var call = client.HoldAsync(Token).AsTask();
        await Eventually.Soon(Hold.Entered.Task);

        await CallAcrossConnectionsAsync(client, 2);
        var stopping = server.StopAsync(Token);
        Hold.Released.SetResult("done");

        Assert.Equal("done", await Eventually.Soon(call));
        await Eventually.Soon(stopping);
    }

    [Fact]
    public async Task Connection_CutOff_KeepsItsCall()
    {
        Action? cut = null;
        var server = await ServeAsync(app =>
        {
            app.Use((context, next) =>
            {
                cut = context.Abort;
                return next(context);
            });
            app.MapRpcNetWebSocket("/rpc");
        });
        var client = await ConnectAsync(UrlOf(server));
        var call = client.HoldAsync(Token).AsTask();
        await Eventually.Soon(Hold.Entered.Task);

        cut!();
        Hold.Released.SetResult("kept");

        Assert.Equal("kept", await Eventually.Soon(call));
        await client.CallerAsync();
    }

    private static async Task<ClientWebSocket> OpenAsync(WebApplication server, string? origin = null, string protocol = "rpcnet")
    {
        var socket = new ClientWebSocket();
        socket.Options.CollectHttpResponseDetails = true;
        socket.Options.AddSubProtocol(protocol);
        if (origin is not null)
        {
            socket.Options.SetRequestHeader("Origin", origin);
        }

        await Task.WhenAny(socket.ConnectAsync(new Uri(UrlOf(server)), Token));
        return socket;
    }
}
