using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RpcNet.SmallContainer;

/// <summary>The server's process, with default settings. It has a web server only if a load needs one.</summary>
internal static class Server
{
    public static async Task RunAsync(Workload workload, string port, string webPort)
    {
        using var host = workload.Loads.Any(static load => load.Kind.StartsWith("web-", StringComparison.Ordinal))
            ? CreateWebHost(port, webPort)
            : AddService(Host.CreateApplicationBuilder(), port).Build();
        await host.StartAsync();
        var cache = Enumerable.Range(0, workload.CacheMiB * 1024).Select(static _ => Transfers.CreateData(1000)).ToList();
        Console.WriteLine("Started");

        // The input ends with the process that has started this one.
        await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        GC.KeepAlive(cache);
    }

    private static WebApplication CreateWebHost(string port, string webPort)
    {
        var app = AddService(WebApplication.CreateBuilder(), port).Build();
        app.Urls.Add($"http://127.0.0.1:{webPort}");
        app.MapRpcService<ITransfers>();
        return app;
    }

    private static T AddService<T>(T builder, string port)
        where T : IHostApplicationBuilder
    {
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddConsole(static o => o.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddRpcNet(o => o.Listen.Address = $"127.0.0.1:{port}").AddService<ITransfers, Transfers>();
        return builder;
    }
}
