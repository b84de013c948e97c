using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Lifetime;
using RpcNet.Server;

namespace RpcNet.ClusterBenchmarks.Watching;

[RpcService("benchmarks.Counter")]
public interface ICounter
{
    ValueTask<int> NextAsync(int value);
}

/// <summary>What the counts and lists for operators add to the smallest call. Short rounds with and without them take turns.</summary>
internal static class WatchingCommand
{
    private const int WarmUpRounds = 60;
    private const int Rounds = 300;
    private const int CallsPerRound = 1600;

    public static async Task<int> RunAsync()
    {
        var builder = Host.CreateApplicationBuilder(["--environment=Development", "--RpcNet:Listen:Address=127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.Services.AddRpcNet().AddService<ICounter, Counter>().AddCluster(static o => o.Tags["role"] = "counter");
        builder.Services.AddRpcClient<ICounter>("cluster:role=counter");
        using var host = builder.Build();
        await host.StartAsync();
        var counter = host.Services.GetRequiredService<ICounter>();
        var dispatcher = host.Services.GetRequiredService<RpcServer>().Dispatcher;
        var local = host.Services.GetRequiredService<LocalHost>();
        var (monitor, openCalls) = (dispatcher.Monitor, local.OpenCalls);

        Console.WriteLine("In flight   processor time of both sides   added");
        foreach (var callers in (int[])[1, 64])
        {
            List<(double Without, double With)> rounds = [];
            for (var round = -WarmUpRounds; round < Rounds; round++)
            {
                var isWatchedFirst = round % 2 == 0;
                var first = await MeasureAsync(callers, isWatchedFirst);
                var second = await MeasureAsync(callers, !isWatchedFirst);
                rounds.Add(isWatchedFirst ? (second, first) : (first, second));
            }

            rounds.RemoveRange(0, WarmUpRounds);
            var plain = rounds.Select(static r => r.Without).Order().ElementAt(Rounds / 2);
            var ratio = rounds.Select(static r => r.With / r.Without).Order().ElementAt(Rounds / 2);
            Console.WriteLine($"{callers,9} {plain,27:0.0} µs {100 * (ratio - 1),5:0.0} %");
        }

        await host.StopAsync();
        return 0;

        async Task<double> MeasureAsync(int callers, bool isWatched)
        {
            dispatcher.Monitor = isWatched ? monitor : null;
            local.OpenCalls = isWatched ? openCalls : null;
            var calls = callers == 1 ? CallsPerRound / 2 : 4 * CallsPerRound;
            var before = Environment.CpuUsage.TotalTime;
            await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
            {
                for (var i = 0; i < calls / callers; i++)
                {
                    await counter.NextAsync(i);
                }
            }));
            return (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / calls;
        }
    }

    internal sealed class Counter : ICounter
    {
        public ValueTask<int> NextAsync(int value) => new(value + 1);
    }
}
