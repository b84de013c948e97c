using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Transports;

namespace RpcNet.AspNetCore.Tests.WebSockets;

/// <summary>Addresses that don't work and upgrades that take long, in real time with the default limits.</summary>
[Tier(Tier.CI)]
public sealed class UrlConnectingTests : WebSocketTest
{
    private static readonly IPAddress Other = IPAddress.Parse("127.0.0.2");

    /// <summary>Longer than the default ConnectTimeout.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(6);

    [Theory]
    [InlineData("drops packets")]
    [InlineData("accepts and is silent")]
    [InlineData("answers 503")]
    public async Task Call_FirstAddressFails_UsesTheSecond(string failure)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems refuse a connection when the backlog is full, or lack 127.0.0.2.");
        var port = PortOf(await ServeAsync());
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var filler = new TcpClient();
        if (failure == "answers 503")
        {
            await ServeAsync(
                static app =>
                {
                    app.Map("/rpc", static () => Results.StatusCode(503));
                    app.MapRpcNetWebSocket("/unused");
                },
                builder => builder.WebHost.UseUrls($"http://{Other}:{port}"));
        }
        else
        {
            listener.Bind(new IPEndPoint(Other, port));
            listener.Listen(0);
        }

        if (failure == "drops packets")
        {
            await filler.ConnectAsync(Other, port, Token);
        }

        // A client that waits for the first address's timeout fails the test.
        var services = await StartClientAsync(s => s
            .AddSingleton<ITransport>(new Names(TimeSpan.Zero, Other, IPAddress.Loopback))
            .AddRpcClient<IFront>($"ws://localhost:{port}/rpc")
            .Configure(static options => options.ConnectTimeout = TimeSpan.FromMinutes(5)));

        await Eventually.Soon(services.GetRequiredService<IFront>().CallerAsync().AsTask());
    }

    [Fact]
    public async Task Call_WhoseDnsQueryIsRepeated_IsAnswered()
    {
        var port = PortOf(await ServeAsync());
        var services = await StartClientAsync(s => s
            .AddSingleton<ITransport>(new Names(StartTime, IPAddress.Loopback))
            .AddRpcClient<IFront>($"ws://localhost:{port}/rpc"));

        await Eventually.Soon(services.GetRequiredService<IFront>().CallerAsync().AsTask());
    }

    [Fact]
    public async Task CallAndAgent_IngressHoldsTheUpgradeAndRefusesFurtherOnes_Connect()
    {
        var paths = new HashSet<string>();
        var server = await ServeAsync(
            app =>
            {
                app.Use(async (context, next) =>
                {
                    if (!IsFirst(context.Request.QueryString.Value!))
                    {
                        context.Response.StatusCode = 429;
                        return;
                    }

                    await Task.Delay(StartTime, context.RequestAborted);
                    await next(context);
                });
                app.MapRpcNetWebSocket("/rpc");
            },
            static builder =>
            {
                builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
                builder.Services.AddRpcNet().AcceptAgents();
            });
        var agent = await StartClientAsync(s => s.AddRpcNet().AddAgent(UrlOf(server, "/rpc?agent")).Services.AddHealthChecks().AddRpcNet());
        var client = await ConnectAsync(UrlOf(server, "/rpc?client"));

        await client.WithTimeout(Eventually.Limit).CallerAsync();

        var health = agent.GetRequiredService<HealthCheckService>();
        await Eventually.True(
            async () => (await health.CheckHealthAsync(Token)).Status == HealthStatus.Healthy, static () => "the agent has no member");

        bool IsFirst(string query)
        {
            lock (paths)
            {
                return paths.Add(query);
            }
        }
    }

    [Fact]
    public async Task Call_FirstUpgradeWentToAFrozenInstance_DialsAgainAndClosesTheFirst()
    {
        var requests = 0;
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var server = await ServeAsync(app =>
        {
            app.Use((context, next) =>
            {
                if (Interlocked.Increment(ref requests) > 1)
                {
                    return next(context);
                }

                context.RequestAborted.Register(closed.SetResult);
                return closed.Task;
            });
            app.MapRpcNetWebSocket("/rpc");
        });

        await (await ConnectAsync(UrlOf(server))).WithTimeout(Eventually.Limit).CallerAsync();

        await Eventually.Soon(closed.Task);
    }

    private sealed class Names(TimeSpan delay, params IPAddress[] addresses) : ITransport
    {
        public string Name => "Names";

        public async ValueTask<IReadOnlyList<IPAddress>> ResolveAsync(DnsEndPoint name, CancellationToken cancellationToken)
        {
            await Task.Delay(delay, cancellationToken);
            return addresses;
        }

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }
}
