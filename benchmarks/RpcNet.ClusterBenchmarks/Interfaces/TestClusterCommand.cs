using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Testing;

namespace RpcNet.ClusterBenchmarks.Interfaces;

/// <summary>The real time that a test with <see cref="RpcTestCluster"/> takes.</summary>
internal static class TestClusterCommand
{
    public static async Task<int> RunAsync()
    {
        // The first run compiles the code.
        await MeasureAsync(members: 8);
        Console.WriteLine("Members   start   a minute with a crash    stop   total in s");
        foreach (var members in (int[])[8, 24, 80])
        {
            var (start, run, stop) = await MeasureAsync(members);
            Console.WriteLine($"{members,7} {start,7:0.00} {run,23:0.00} {stop,7:0.00} {start + run + stop,12:0.00}");
        }

        return 0;
    }

    private static async Task<(double Start, double Run, double Stop)> MeasureAsync(int members)
    {
        var watch = Stopwatch.StartNew();
        var cluster = new RpcTestCluster();
        for (var i = 0; i < members; i++)
        {
            cluster.Add($"member-{i}", static builder =>
            {
                builder.Logging.ClearProviders();
                builder.Services.AddRpcNet().AddService<IShipments, Shipments>().AddCluster();
            });
        }

        await cluster.StartAsync();
        var started = watch.Elapsed.TotalSeconds;
        await cluster.KillAsync("member-1");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        var advanced = watch.Elapsed.TotalSeconds;
        await cluster.DisposeAsync();
        return (started, advanced - started, watch.Elapsed.TotalSeconds - advanced);
    }
}
