using RpcNet;
using RpcNet.Hosting;

namespace ExistingApp;

/// <summary>A web application that gets its addresses, targets and certificates only from its deployment.</summary>
public sealed class Program
{
    public static void Main(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        AppContext.SetSwitch("RpcNet.StartInTools", builder.Configuration.GetValue<bool>("StartsInTools"));
        if (builder.Configuration["SettingsServer"] is { } server)
        {
            builder.Configuration["Catalog"] = FetchSettingAsync(server).GetAwaiter().GetResult();
        }

        builder.Services.AddOpenApi().AddHttpContextAccessor().AddHostedService<Announcer>().AddHostedService<Preparation>();
        builder.Services.AddRpcNet().AddService<IBasket, Basket>().AddCluster(static o => o.Tags["role"] = "basket")
            .AddService<IWarmUp, WarmUp>().AddClusterTopic<string>("news");
        builder.Services.AddRpcClient<IBasket>("cluster:role=basket");
        builder.Services.AddRpcClient<IWarmUp>("cluster:role=basket");
        builder.Services.AddRpcClient<ICatalog>();
        if (builder.Configuration.GetValue<bool>("HasJob"))
        {
            builder.Services.AddRpcNet().AddClusterSingleton<Job>().AddPostgreSqlLeases(builder.Configuration.GetConnectionString("Leases"));
        }

        var app = builder.Build();
        app.MapGet("/basket", static async (IBasket basket) => await basket.DescribeAsync());
        app.MapGroup("/api/basket").MapRpcService<IBasket>();
        app.MapGroup("/api/catalog").MapRpcService<ICatalog>();
        app.MapRpcNetDashboard("/dashboard");
        app.MapRpcNetWebSocket("/rpc");
        app.Run();
    }

    /// <summary>The setting is optional, so the application also starts without that server.</summary>
    private static async Task<string?> FetchSettingAsync(string server)
    {
        try
        {
            await using var channel = await RpcClient.ConnectAsync(server);
            return await channel.CreateClient<ICatalog>().GetNameAsync();
        }
        catch (Exception e) when (e is ArgumentException or RpcFaultException)
        {
            return null;
        }
    }

    private sealed class Job : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
