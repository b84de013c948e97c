using System.Diagnostics;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.AI.Worker;
using RpcNet.Cluster;
using RpcNet.Hosting;

namespace RpcNet.ClusterBenchmarks.Models;

/// <summary>The time to a model's first word.</summary>
internal static class ModelsCommand
{
    public static async Task<int> RunAsync()
    {
        // Measures the time to the first word of an answer: from a worker in another process, and from the same model here.
        const int Rounds = 1000;

        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Services.AddRpcNet().AddCluster();
        builder.Services.AddRpcChatClient("cluster:model=count");
        using var host = builder.Build();
        await host.StartAsync();

        using var worker = Process.Start("dotnet",
        [
            typeof(CountingModel).Assembly.Location,
            "--environment=Development",
            "--Pace=0",
            "--Logging:LogLevel:Default=Warning",
            "--RpcNet:Listen:Address=127.0.0.1:0",
            $"--RpcNet:Cluster:Seeds:0={host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}",
        ]);
        try
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            await host.Services.GetRequiredService<IClusterMembership>().WaitForAsync(
                static members => members.Any(static m => m.HasTag("model", "count") && m.GetTag("starting") is null),
                limit.Token);

            var client = host.Services.GetRequiredService<IChatClient>();
            using var model = new CountingModel("here", TimeProvider.System) { Pace = TimeSpan.Zero };
            List<double> remote = [];
            List<double> local = [];
            for (var i = 0; i < Rounds; i++)
            {
                remote.Add(await MeasureAsync(client));
                local.Add(await MeasureAsync(model));
            }

            Report("another process", remote);
            Report("the same process", local);
            await host.StopAsync();
        }
        finally
        {
            worker.Kill();
        }

        return 0;

        static async Task<double> MeasureAsync(IChatClient client)
        {
            var started = Stopwatch.GetTimestamp();
            await foreach (var _ in client.GetStreamingResponseAsync("3"))
            {
                return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
            }

            throw new InvalidOperationException("The answer was empty.");
        }

        static void Report(string name, List<double> times)
        {
            times.Sort();
            Console.WriteLine($"{name,-17} median {times[Rounds / 2]:0.000} ms, 99th percentile {times[Rounds * 99 / 100]:0.000} ms");
        }
    }
}
