using System.Diagnostics;
using RpcNet.Hosting;

namespace RpcNet.Hosts.Node;

/// <summary>How long the first two calls take, each over a connection of its own, in a program that hasn't called this server before.</summary>
internal sealed record FirstCalls(double Milliseconds, double NextMilliseconds)
{
    public static async Task<FirstCalls> MeasureAsync(string server)
    {
        // A host of its own: what this process knows about the network stays unknown to it.
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddRpcClients();
        using var host = builder.Build();
        await host.StartAsync();
        var channels = host.Services.GetRequiredService<IRpcChannelFactory>();
        var result = new FirstCalls(await MeasureAsync(channels, server), await MeasureAsync(channels, server));
        await host.StopAsync();
        return result;
    }

    private static async Task<double> MeasureAsync(IRpcChannelFactory channels, string server)
    {
        await using var channel = channels.Create(server);
        var start = Stopwatch.GetTimestamp();
        await channel.CreateClient<IOrders>().GetAsync("1");
        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }
}
