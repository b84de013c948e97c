using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.AspNetCore.Tests.WebSockets;

public sealed class ConfigureUpgradeTests : WebSocketTest
{
    private const string Secret = "hunter2";

    private readonly ConcurrentQueue<string> _received = [];

    [Fact]
    public async Task Client_FirstTokenIsRefused_ConnectsWithTheNextOne()
    {
        var url = UrlOf(await ServeIngressAsync(accepted: $"Bearer {Secret}-2"));
        var issued = 0;
        var services = await StartClientAsync(s => s.AddScoped<Hold>().AddRpcClient<IFront>(url).Configure(
            options => options.ConfigureUpgrade((upgrade, _) =>
            {
                upgrade.Services.GetRequiredService<Hold>();
                upgrade.Headers["Authorization"] = $"Bearer {Secret}-{Interlocked.Increment(ref issued)}";
                return default;
            })));
        var client = services.GetRequiredService<IFront>();

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => client.CallerAsync().AsTask());
        await Eventually.Soon(client.WithCallOptions(new() { WaitForReady = true }).CallerAsync().AsTask());

        Assert.Contains("status 401. It didn't accept the headers", fault.Message);
        Assert.DoesNotContain(Secret, fault.ToString());
    }

    [Fact]
    public async Task Clients_SameUrlWithOtherHeaders_DoNotShareAConnection()
    {
        var url = UrlOf(await ServeIngressAsync(accepted: Secret));
        var services = await StartClientAsync(s =>
        {
            s.AddRpcClient<IFront>(url).Configure(static options => options.ConfigureUpgrade(Set("Authorization", Secret)));
            s.AddRpcClient<IBack>(url);
        });

        await services.GetRequiredService<IFront>().CallerAsync();
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => services.GetRequiredService<IBack>().PingAsync().AsTask());

        Assert.Contains("status 401", fault.Message);
    }

    [Fact]
    public async Task Agent_SeveralUrls_SendsTheHeadersOfEach()
    {
        var server = await ServeIngressAsync(accepted: "nobody");

        await StartClientAsync(s => s.AddRpcNet().AddAgent(
            $"{UrlOf(server, "/a")}, {UrlOf(server, "/b")}",
            static agent => agent.ConfigureUpgrade(static (upgrade, _) =>
            {
                upgrade.Headers["Authorization"] = $"for {upgrade.Url.AbsolutePath}";
                return default;
            })));

        await Eventually.True(() => _received.Contains("/a: for /a") && _received.Contains("/b: for /b"));
    }

    [Fact]
    public async Task Channel_Redirected_DoesNotSendTheHeadersOn()
    {
        var other = UrlOf(await ServeIngressAsync(accepted: Secret)).Replace("ws:", "http:");
        var server = await ServeAsync(app =>
        {
            app.Map("/rpc", () => Results.Redirect(other, preserveMethod: true));
            app.MapRpcNetWebSocket("/unused");
        });

        var fault = await FailAsync(UrlOf(server), Set("X-Key", Secret));

        Assert.Contains("status 307", fault.Message);
        Assert.Empty(_received);
    }

    [Theory]
    [InlineData("Authorization", $"{Secret}\r\nX-Other: 1", "'Authorization' to null or to text")]
    [InlineData("Authorization", $"{Secret}é", "'Authorization' to null or to text")]
    [InlineData("Authorization", null, "'Authorization' to null or to text")]
    [InlineData($"Authorization: {Secret}", "", "HTTP doesn't allow")]
    [InlineData("sec-websocket-protocol", Secret, "reserved")]
    [InlineData("Proxy-Authorization", Secret, "reserved")]
    public async Task Channel_HeaderCannotBeSent_SaysWhyWithoutTheValue(string name, string? value, string reason) =>
        Assert.Contains(reason, (await FailAsync(UrlOf(await ServeAsync()), Set(name, value!))).Message);

    [Theory]
    [InlineData("The token service is down.", true)]
    [InlineData($"The token {Secret} has expired.", false)]
    public async Task Channel_CallbackThrows_NamesItAndKeepsAnExceptionWithoutValues(string message, bool isKept)
    {
        var fault = await FailAsync(UrlOf(await ServeAsync()), (upgrade, _) =>
        {
            upgrade.Headers["Authorization"] = $"Bearer {Secret}";
            throw new OperationCanceledException(message);
        });

        Assert.Contains("ConfigureUpgrade callback threw OperationCanceledException", fault.Message);
        Assert.DoesNotContain(message, fault.Message);
        Assert.Equal(isKept, fault.GetBaseException().Message == message);
    }

    [Fact]
    public async Task Channel_CallbackBlocks_FailsAndCancelsIt()
    {
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var fault = await FailAsync(UrlOf(await ServeIngressAsync(accepted: Secret)), Block, TimeSpan.FromMilliseconds(50));

        Assert.Contains("ConfigureUpgrade callback didn't return within 0.05 s", fault.Message);
        await Eventually.Soon(cancelled.Task);
        Assert.Empty(_received);

        ValueTask Block(WebSocketUpgradeContext upgrade, CancellationToken token)
        {
            token.WaitHandle.WaitOne();
            cancelled.TrySetResult();
            return default;
        }
    }

    private static Func<WebSocketUpgradeContext, CancellationToken, ValueTask> Set(string name, string value) => (upgrade, _) =>
    {
        upgrade.Headers[name] = value;
        return default;
    };

    private async Task<RpcFaultException> FailAsync(
        string url, Func<WebSocketUpgradeContext, CancellationToken, ValueTask> configure, TimeSpan? connectTimeout = null)
    {
        var channel = Own(new RpcChannel(new TcpTransport(), new RpcChannelOptions
        {
            Target = url,
            Tls = new TlsClientOptions { ValidateServer = TestCertificates.Shared.Trust },
            ConnectTimeout = connectTimeout ?? Eventually.Limit,
            ConfigureUpgrade = configure,
        }));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => channel.CreateClient<IFront>().CallerAsync().AsTask());
        Assert.Equal(RpcStatusCode.Unavailable, fault.Status);
        Assert.DoesNotContain(Secret, fault.ToString());
        return fault;
    }

    private Task<WebApplication> ServeIngressAsync(string accepted) => ServeAsync(app =>
    {
        app.Use((context, next) =>
        {
            _received.Enqueue($"{context.Request.Path}: {context.Request.Headers.Authorization}");
            return context.Request.Headers.Authorization == accepted ? next(context) : Results.StatusCode(401).ExecuteAsync(context);
        });
        app.MapRpcNetWebSocket("/rpc");
    });
}

[RpcService("test.Back")]
public interface IBack
{
    ValueTask PingAsync();
}
