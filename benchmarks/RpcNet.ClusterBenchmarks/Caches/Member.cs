using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using ZiggyCreatures.Caching.Fusion;

namespace RpcNet.ClusterBenchmarks.Caches;

/// <summary>Removes a key from the cache that each line of its input names, and at the end prints when the others' removals arrived.</summary>
internal static class Member
{
    public static string[] Backplanes { get; } = ["RpcNet", "Redis"];

    public static async Task RunAsync(string[] settings)
    {
        var builder = Host.CreateApplicationBuilder(settings);
        builder.Logging.ClearProviders();
        builder.Services.AddFusionCache("RpcNet").WithRpcNetBackplane();

        // In the foreground, Redis gets the message without a detour over the thread pool.
        builder.Services.AddFusionCache("Redis").WithStackExchangeRedisBackplane(o => o.Configuration = builder.Configuration["Redis"])
            .WithDefaultEntryOptions(static o => o.AllowBackgroundBackplaneOperations = false);
        builder.Services.ConfigureAll<FusionCacheOptions>(static o => (o.EnableSyncEventHandlersExecution, o.WaitForInitialBackplaneSubscribe) = (true, true));
        using var host = builder.Build();
        await host.StartAsync();

        // The key is the time of its removal. All processes of a machine have the same monotonic clock.
        var (arrivals, own) = (new ConcurrentQueue<(string Backplane, string Key, long At)>(), $"{Environment.ProcessId} ");
        var caches = Backplanes.ToDictionary(static name => name, host.Services.GetRequiredService<IFusionCacheProvider>().GetCache);
        foreach (var (name, cache) in caches)
        {
            cache.Events.Memory.Remove += (_, e) => arrivals.Enqueue((name, e.Key, Stopwatch.GetTimestamp()));
        }

        await host.Services.GetRequiredService<IClusterMembership>().WaitForAsync(static members => members.Length == 3);
        Console.WriteLine("ready");
        while (Console.ReadLine() is { } name)
        {
            await caches[name].RemoveAsync(own + Stopwatch.GetTimestamp().ToString(CultureInfo.InvariantCulture));
        }

        await Task.Delay(500);
        Console.Write(string.Concat(arrivals.Where(a => !a.Key.StartsWith(own, StringComparison.Ordinal)).Select(static a => $"{a.Backplane} {a.Key.Split(' ')[1]} {a.At}\n")));
        await host.StopAsync();
    }
}
