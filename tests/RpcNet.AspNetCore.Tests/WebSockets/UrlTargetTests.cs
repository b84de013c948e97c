using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Hosting;

namespace RpcNet.AspNetCore.Tests.WebSockets;

public sealed class UrlTargetTests : WebSocketTest
{
    [Theory]
    [InlineData(101, "isn't RpcNet's")]
    [InlineData(200, "Upgrade and Connection")]
    [InlineData(307, "doesn't follow redirects")]
    [InlineData(400, "Upgrade and Connection")]
    [InlineData(401, "anonymous HTTP requests")]
    [InlineData(404, "MapRpcNetWebSocket")]
    [InlineData(502, "may be down")]
    public async Task Call_WebServerAnswersOtherwise_SaysWhyWithoutTheQuery(int status, string advice)
    {
        var server = await ServeAsync(app =>
        {
            app.UseWebSockets();
            app.MapRpcNetWebSocket("/rpc");
            app.Map("/other", context =>
            {
                Assert.Equal("?k=hunter2", context.Request.QueryString.Value);
                context.Response.Headers.Location = "/rpc";
                return status == 101 ? context.WebSockets.AcceptWebSocketAsync() : Results.StatusCode(status).ExecuteAsync(context);
            });
        });
        var client = await ConnectAsync(UrlOf(server, "/other?k=hunter2"));

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => client.CallerAsync().AsTask());

        Assert.Matches($"{UrlOf(server, "/other")}: .*status {status}.*{advice}", fault.Message);
        Assert.DoesNotMatch(@"hunter2|0\.0\.0\.0", fault.ToString());
    }

    [Theory]
    [InlineData("https://localhost/rpc?k=hunter2", "\"wss://\"")]
    [InlineData("http://localhost:5000/rpc", "\"ws://\"")]
    [InlineData("wss://alice:hunter2@localhost/rpc", "without a user")]
    [InlineData("wss://hunter2@localhost/rpc?k=hunter2", "without a user")]
    [InlineData("wss://localhost/rpc#hunter2", "without '#'")]
    [InlineData("wss://localhost:99999/rpc?k='hunter2", "must be a URL")]
    [InlineData("wss:localhost/rpc?k=hunter2", "must be a URL")]
    [InlineData("wss://", "must be a URL")]
    [InlineData("wss://localhost/a,wss://localhost/b", "not a list")]
    public async Task Target_Malformed_IsRefusedEverywhereWithoutItsSecret(string target, string advice)
    {
        var channels = (await StartClientAsync(static services => services.AddRpcClients())).GetRequiredService<IRpcChannelFactory>();

        Exception[] errors =
        [
            Assert.Throws<FormatException>(() => RpcTarget.Parse(target)),
            Assert.Throws<ArgumentException>(() => channels.Create(target)),
            await Assert.ThrowsAsync<RpcNetStartupException>(() => ConnectAsync(target)),
        ];

        Assert.All(errors, e => Assert.Contains(advice, e.Message));
        Assert.All(errors, static e => Assert.DoesNotContain("hunter2", e.ToString()));
    }

    [Theory]
    [InlineData("ws:61000", "ws:61000")]
    [InlineData("\"WSS://Shop.example:443/rpc?k=hunter2\"", "wss://shop.example/rpc")]
    [InlineData("ws://[::1]:5000", "ws://[::1]:5000/")]
    public void Parse_ValidText_NamesTheTarget(string text, string name) => Assert.Equal(name, RpcTarget.Parse(text).Name);

    [Fact]
    public async Task Target_ApplicationProvidesTheScheme_ProviderWins()
    {
        var provider = new Provider(UrlOf(await ServeAsync()));

        var services = await StartClientAsync(s => s.AddSingleton<IRpcTargetProvider>(provider).AddRpcClient<IFront>("wss://localhost:0"));

        Assert.NotEmpty(await services.GetRequiredService<IFront>().CallerAsync());
    }

    private sealed class Provider(string url) : IRpcTargetProvider
    {
        public string Scheme => "WSS";

        public RpcTarget Create(string value) => url;
    }
}
