using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RpcNet.AspNetCore.Tests.WebSockets;

/// <summary>Starts applications with the defaults of Development, and without a port for RpcNet.</summary>
public abstract class WebSocketTest : IAsyncDisposable
{
    private readonly Stack<IAsyncDisposable> _owned = new();

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    private protected Hold Hold { get; } = new();

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
        {
            await Eventually.Soon(owned.DisposeAsync());
        }

        GC.SuppressFinalize(this);
    }

    protected static int PortOf(WebApplication server) => new Uri(server.Urls.Single()).Port;

    protected static string UrlOf(WebApplication server, string path = "/rpc") => $"ws://127.0.0.1:{PortOf(server)}{path}";

    protected T Own<T>(T disposable)
    {
        _owned.Push((IAsyncDisposable)disposable!);
        return disposable;
    }

    protected void AddServer(IServiceCollection services)
    {
        services.AddSingleton(Hold).AddHttpContextAccessor().AddRpcNet().AddService<IFront, Front>();
        services.Configure<HostOptions>(static host => host.ShutdownTimeout = TimeSpan.FromHours(1));
    }

    protected async Task<WebApplication> ServeAsync(Action<WebApplication>? map = null, Action<WebApplicationBuilder>? configure = null)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.Configuration.Sources.Clear();
        builder.Configuration.AddInMemoryCollection([new("RpcNet:Transport:Engine", "Tcp")]);
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        AddServer(builder.Services);
        configure?.Invoke(builder);
        var application = Own(builder.Build());
        (map ?? (static app => app.MapRpcNetWebSocket("/rpc")))(application);
        await application.StartAsync(Token);
        return application;
    }

    protected async Task<IServiceProvider> StartClientAsync(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Configuration.AddInMemoryCollection([new("RpcNet:Transport:Engine", "Tcp")]);
        add(builder.Services);
        var host = Own(builder.Build());
        await host.StartAsync(Token);
        return host.Services;
    }

    protected async Task<IFront> ConnectAsync(string target) =>
        (await StartClientAsync(services => services.AddRpcClient<IFront>(target))).GetRequiredService<IFront>();

    /// <summary>Makes calls, none of which may fail, until they have used a number of connections.</summary>
    protected static Task CallAcrossConnectionsAsync(IFront client, int count) => Task.WhenAll(Enumerable.Range(0, 4).Select(_ =>
    {
        HashSet<string> seen = [];
        return Eventually.True(
            async () =>
            {
                seen.Add(await client.ConnectionAsync());
                return seen.Count >= count;
            },
            () => $"only {seen.Count} connections");
    }));
}
